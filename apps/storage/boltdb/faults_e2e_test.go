//go:build e2e && linux

package boltdb

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// The filler file of 17 MiB is larger than the test's disk, so writing it uses up all free space.
func TestWritesOnFullDiskFailWithErrFull(t *testing.T) {
	dir := storagetest.MountSmallDisk(t)
	s := open(t, dir)
	filler := filepath.Join(dir, "filler")
	must(t, storagetest.PutRow(t.Context(), s, "kept", "1"))
	if os.WriteFile(filler, make([]byte, 17<<20), 0o600) == nil {
		t.Fatal("the disk is not full")
	}

	// The two Updates share a commit, which fails. The second Update's own error, "revoked already", would hold only if the first
	// Update's write had been committed. Both Updates must therefore report ErrFull.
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
	if err := storagetest.PutRow(t.Context(), s, "revoked", strings.Repeat("x", 1<<20)); !errors.Is(err, storage.ErrFull) {
		t.Errorf("Update after a restart: got %v, want ErrFull", err)
	}
	if _, err := storagetest.GetRow(t.Context(), s, "revoked"); !errors.Is(err, storage.ErrNotFound) {
		t.Errorf("Get of the refused row: got %v, want ErrNotFound", err)
	}

	// Once space is freed, the store works again, and has lost nothing.
	must(t, os.Remove(filler))
	must(t, storagetest.PutRow(t.Context(), s, "revoked", strings.Repeat("x", 1<<20)))
	_, err := storagetest.GetRow(t.Context(), s, "kept")
	must(t, err)
}

// The free pages are scattered, so writing the freelist would require growing the file. The commits must omit the freelist, and
// succeed.
func TestFullDiskAcceptsWritesThatFitInFreePages(t *testing.T) {
	dir := storagetest.MountSmallDisk(t)
	s := open(t, dir)
	const leaves = 2400
	const rowsPerLeaf = 2
	value := make([]byte, s.db.Info().PageSize/3)
	key := func(row int) string { return fmt.Sprintf("%05d", row) }

	must(t, s.Update(t.Context(), func(tx storage.Tx) error {
		for row := range leaves * rowsPerLeaf {
			must(t, tx.Put(key(row), value))
		}
		return nil
	}))

	// Rewrite every second leaf page during a Snapshot, and fill the disk before the Snapshot ends.
	filler := filepath.Join(dir, "filler")
	must(t, s.Snapshot(t.Context(), func(storage.Reader) error {
		must(t, s.Update(t.Context(), func(tx storage.Tx) error {
			for leaf := 0; leaf < leaves; leaf += 2 {
				must(t, tx.Put(key(leaf*rowsPerLeaf), value))
			}
			return nil
		}))
		if os.WriteFile(filler, make([]byte, 17<<20), 0o600) == nil {
			t.Fatal("the disk is not full")
		}
		return nil
	}))

	for i := range 20 {
		must(t, storagetest.PutRow(t.Context(), s, key(i*100), "revoked"))
	}
	if !s.lacksFreelist.Load() {
		t.Error("a long freelist was written on a full disk")
	}

	// Once the disk has space again, the next commit writes the freelist.
	must(t, syscall.Mount("", dir, "", syscall.MS_REMOUNT, "size=32m"))
	must(t, storagetest.PutRow(t.Context(), s, key(0), "again"))
	if s.lacksFreelist.Load() {
		t.Error("the freelist is still left out, although the disk has room")
	}
}

// The test starts itself as a child process, which writes keys and prints each one once it is acknowledged.
func TestAcknowledgedWritesSurviveKill(t *testing.T) {
	if dir := os.Getenv("BOLTDB_TEST_WRITER"); dir != "" {
		s := open(t, dir)
		for client := range 8 {
			go func() {
				for i := 0; ; i++ {
					if key := fmt.Sprint(client, "-", i); storagetest.PutRow(t.Context(), s, key, key) == nil {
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
	must(t, writer.AwaitCondition(t.Context(), testkit.ConditionAsErrorFunc("200 keys", func() bool { return strings.Count(writer.CapturedOutput(), "\n") >= 200 })))
	if writer.SignalAndWait(os.Kill) != -1 {
		t.Fatal("the writer ended by itself")
	}

	// Every printed key is in the store.
	s := open(t, dir)
	keys := strings.Split(writer.CapturedOutput(), "\n")
	for _, key := range keys[:len(keys)-1] { // skip the last line, which is empty or cut off
		if value, err := storagetest.GetRow(t.Context(), s, key); err != nil || value != key {
			t.Fatalf("acknowledged key %s: got %q, %v; want the key as its value", key, value, err)
		}
	}
}
