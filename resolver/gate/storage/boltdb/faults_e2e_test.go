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

func TestFullDisk(t *testing.T) {
	dir := storagetest.SmallDisk(t)
	s, filler := open(t, dir), filepath.Join(dir, "filler")
	must(t, storagetest.Put(t.Context(), s, "kept", "1"))
	if os.WriteFile(filler, make([]byte, 17<<20), 0o600) == nil {
		t.Fatal("the disk is not full")
	}
	// The second Update fails for what the first wrote. That is never stored, so its error must not be believed.
	for _, err := range updateInOneGroup(t, s, 1,
		func(tx storage.Tx) error { return tx.Put("revoked", make([]byte, 1<<20)) },
		func(storage.Tx) error { return errors.New("revoked already") },
	) {
		if !errors.Is(err, storage.ErrFull) {
			t.Errorf("Update on a full disk: %v", err)
		}
	}
	must(t, s.Close())
	s = open(t, dir)
	if err := storagetest.Put(t.Context(), s, "revoked", strings.Repeat("x", 1<<20)); !errors.Is(err, storage.ErrFull) {
		t.Errorf("Update after a restart: %v", err)
	}
	if _, err := storagetest.Get(t.Context(), s, "revoked"); !errors.Is(err, storage.ErrNotFound) {
		t.Errorf("the refused row: %v", err)
	}
	must(t, os.Remove(filler))
	must(t, storagetest.Put(t.Context(), s, "revoked", strings.Repeat("x", 1<<20)))
	_, err := storagetest.Get(t.Context(), s, "kept")
	must(t, err)
}

// TestAcknowledgedWritesSurviveKill starts itself as a writer that prints each key once it is acknowledged.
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
	dir, cmd := t.TempDir(), exec.Command(os.Args[0], "-test.run=^TestAcknowledgedWritesSurviveKill$")
	cmd.Env = append(os.Environ(), "BOLTDB_TEST_WRITER="+dir)
	writer := proc.Start(t, cmd)
	must(t, writer.Await(t.Context(), testkit.Condition("200 keys", func() bool { return strings.Count(writer.Log(), "\n") >= 200 })))
	if writer.Stop(os.Kill) != -1 {
		t.Fatal("the writer ended by itself")
	}
	s, keys := open(t, dir), strings.Split(writer.Log(), "\n")
	for _, key := range keys[:len(keys)-1] { // the last line is empty or cut off
		if value, err := storagetest.Get(t.Context(), s, key); err != nil || value != key {
			t.Fatalf("%s was acknowledged, and is %q, %v", key, value, err)
		}
	}
}
