//go:build e2e && linux

package boltdb

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// On a full disk, writes fail with ErrFull and leave nothing behind. The filler of 17 MiB is larger than the test's
// disk.
func TestFullDisk(t *testing.T) {
	dir := storagetest.SmallDisk(t)
	s := open(t, dir)
	filler := filepath.Join(dir, "filler")
	must(t, storagetest.Put(t.Context(), s, "kept", "1"))
	if os.WriteFile(filler, make([]byte, 17<<20), 0o600) == nil {
		t.Fatal("the disk is not full")
	}

	// The second Update's error rests on the first one's write. That write is never committed, so both must report ErrFull.
	for _, err := range updateInOneGroup(t, s, 1,
		func(tx storage.Tx) error { return tx.Put("revoked", make([]byte, 1<<20)) },
		func(storage.Tx) error { return errors.New("revoked already") },
	) {
		if !errors.Is(err, storage.ErrFull) {
			t.Errorf("Update on a full disk: got %v, want ErrFull", err)
		}
	}

	must(t, s.Close())
	s = open(t, dir)
	if err := storagetest.Put(t.Context(), s, "revoked", strings.Repeat("x", 1<<20)); !errors.Is(err, storage.ErrFull) {
		t.Errorf("Update after a restart: got %v, want ErrFull", err)
	}
	if _, err := storagetest.Get(t.Context(), s, "revoked"); !errors.Is(err, storage.ErrNotFound) {
		t.Errorf("Get of the refused row: got %v, want ErrNotFound", err)
	}

	// With room again, the store works, and has lost nothing.
	must(t, os.Remove(filler))
	must(t, storagetest.Put(t.Context(), s, "revoked", strings.Repeat("x", 1<<20)))
	_, err := storagetest.Get(t.Context(), s, "kept")
	must(t, err)
}

// The test starts itself as a child process, which writes keys and prints each one once it is acknowledged.
func TestAcknowledgedWritesSurviveKill(t *testing.T) {
	if dir := os.Getenv("BOLTDB_TEST_WRITER"); dir != "" {
		s := open(t, dir)
		for client := range 8 {
			go func() {
				for i := 0; ; i++ {
					if key := fmt.Sprint(client, "-", i); storagetest.Put(t.Context(), s, key, key) == nil {
						fmt.Println(key)
					}
				}
			}()
		}
		select {}
	}

	// The parent kills the child after 200 writes.
	dir := t.TempDir()
	cmd := exec.Command(os.Args[0], "-test.run=^TestAcknowledgedWritesSurviveKill$")
	cmd.Env = append(os.Environ(), "BOLTDB_TEST_WRITER="+dir)
	writer := proc.Start(t, cmd)
	must(t, writer.Await(t.Context(), testkit.Condition("200 keys", func() bool { return strings.Count(writer.Log(), "\n") >= 200 })))
	if writer.Stop(os.Kill) != -1 {
		t.Fatal("the writer ended by itself")
	}

	// Every printed key is in the store.
	s := open(t, dir)
	keys := strings.Split(writer.Log(), "\n")
	for _, key := range keys[:len(keys)-1] { // the last line is empty or cut off
		if value, err := storagetest.Get(t.Context(), s, key); err != nil || value != key {
			t.Fatalf("acknowledged key %s: got %q, %v; want the key as its value", key, value, err)
		}
	}
}
