package connector

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/backups/frames"
)

// newRows returns a temporary store with these rows.
func newRows(t *testing.T, content map[string]string) storage.Rows {
	rows, err := boltdb.Open(filepath.Join(t.TempDir(), "rows"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { rows.Close() })

	if err := rows.Update(t.Context(), func(tx storage.Tx) (err error) {
		for key, value := range content {
			err = errors.Join(err, tx.Put(key, []byte(value)))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return rows
}

// contentOf returns all rows of a store, except for its timeline ID.
func contentOf(t *testing.T, rows storage.Rows) map[string]string {
	all := map[string]string{}
	if err := rows.View(t.Context(), func(r storage.Reader) error {
		return r.Scan("", "", func(key string, value []byte) bool {
			all[key] = string(value)
			return true
		})
	}); err != nil {
		t.Fatal(err)
	}
	delete(all, keyTimeline) // differs between stores
	return all
}

// backupOf returns a backup with the given number of customers, and the rows that a restore must produce.
func backupOf(t *testing.T, customers int) ([]byte, map[string]string) {
	content := map[string]string{keyFormat: "{}", "about/1": "true", leases + "news": "{}"}
	for i := range customers {
		content[fmt.Sprint("customer/", customers, "/", i)] = fmt.Sprint(i)
	}
	var backup bytes.Buffer
	const company = "did:dcann:xz:bciqd5lspvuwjfzknd5ye6wotcnxbiyqv3upf3szih35g36u5km5ripy"
	if err := WriteBackup(t.Context(), &backup, newRows(t, content), company); err != nil {
		t.Fatal(err)
	}

	// Leases are not restored.
	delete(content, leases+"news")
	return backup.Bytes(), content
}

func TestVerifyBackupDetectsTruncationAndBitFlips(t *testing.T) {
	backup, content := backupOf(t, 2)
	if got, err := VerifyBackup(bytes.NewReader(backup)); err != nil || got.Rows != len(content) || got.Customers != 2 {
		t.Fatalf("VerifyBackup = %+v, %v, want %d rows and 2 customers", got, err, len(content))
	}

	for i := range backup {
		flipped := bytes.Clone(backup)
		flipped[i] ^= 1
		for _, damaged := range [][]byte{backup[:i], flipped} {
			if _, err := VerifyBackup(bytes.NewReader(damaged)); err == nil {
				t.Errorf("VerifyBackup accepts a backup that is damaged at byte %d, want an error", i)
			}
		}
	}
}

// Restore commits in batches of rows, so a truncated backup leaves a half-filled store. Opening that store must fail, and a
// second restore into it must succeed.
func TestFailedRestoreCanBeRetried(t *testing.T) {
	large, _ := backupOf(t, 2*batch+1)
	to := newRows(t, nil)
	if _, err := Restore(t.Context(), bytes.NewReader(large[:len(large)-1]), to); err == nil || len(contentOf(t, to)) <= batch {
		t.Fatalf("Restore of a truncated backup: got %v, want an error after more than one batch of rows", err)
	}
	if _, err := Open(t.Context(), Config{Rows: to}); err == nil || !strings.Contains(err.Error(), "restore again") {
		t.Fatalf("Open of a half-restored store: got %v, want the advice to restore again", err)
	}

	backup, content := backupOf(t, batch+1)
	if _, err := Restore(t.Context(), bytes.NewReader(backup), to); err != nil || !maps.Equal(contentOf(t, to), content) {
		t.Fatalf("second Restore: got %v, want success and only the rows of the second backup", err)
	}

	// Restore never overwrites a fully restored store, or another program's store.
	for _, used := range []storage.Rows{to, newRows(t, map[string]string{"gate": "x"})} {
		before := contentOf(t, used)
		if _, err := Restore(t.Context(), bytes.NewReader(large), used); err == nil || !maps.Equal(contentOf(t, used), before) {
			t.Errorf("Restore into a store in use: got %v, want a refusal that changes nothing", err)
		}
	}
}

func TestRestoredStoreGetsNewTimelineID(t *testing.T) {
	timelineOf := func(rows storage.Rows) string {
		timeline, err := LoadOrCreateTimeline(t.Context(), rows)
		if err != nil {
			t.Fatal(err)
		}
		return timeline.ID
	}

	original := newRows(t, map[string]string{keyFormat: "{}"})
	first := timelineOf(original)
	var backup bytes.Buffer
	if err := WriteBackup(t.Context(), &backup, original, "did:dcann:xz:company"); err != nil {
		t.Fatal(err)
	}

	restored := newRows(t, nil)
	if _, err := LoadOrCreateTimeline(t.Context(), restored); err == nil {
		t.Error("a store that has lost its rows gets a timeline: expected that it stays empty")
	}
	if _, err := Restore(t.Context(), &backup, restored); err != nil {
		t.Fatal(err)
	}
	if timelineOf(original) != first || timelineOf(restored) == first {
		t.Errorf("the original has %s, and its copy %s, want %s for the original alone", timelineOf(original), timelineOf(restored), first)
	}
}

// Backups from before 0.21.0 contain the login keys, which may have been replaced since.
func TestLoginKeysAreNeitherBackedUpNorRestored(t *testing.T) {
	const keyRow = "login/key/000600"
	var earlier, current bytes.Buffer
	out := frames.NewWriter(&earlier, backupMagic)
	out.WriteFrame(frameHeader, "", []byte("{}"))
	out.WriteFrame(frameRow, keyFormat, []byte("{}"))
	out.WriteFrame(frameRow, keyRow, []byte("leaked"))

	to := newRows(t, nil)
	err := out.WriteEndFrame()
	if err == nil {
		_, err = Restore(t.Context(), &earlier, to)
	}
	if _, restored := contentOf(t, to)[keyRow]; restored || err != nil {
		t.Errorf("Restore: got %v and the rows %v, want no login key", err, contentOf(t, to))
	}

	err = WriteBackup(t.Context(), &current, newRows(t, map[string]string{keyFormat: "{}", keyRow: "secret"}), "")
	if err != nil || strings.Contains(current.String(), "secret") {
		t.Errorf("WriteBackup: got %v and %q, want no login key", err, &current)
	}
}
