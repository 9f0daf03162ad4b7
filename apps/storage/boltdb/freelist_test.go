package boltdb

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/apps/storage"
)

func putPages(t *testing.T, s *Store, pages int) {
	value := make([]byte, pages*s.db.Info().PageSize)
	must(t, s.Update(t.Context(), func(tx storage.Tx) error { return tx.Put("large", value) }))
}

func TestFreelistIsWrittenWhenSnapshotEnds(t *testing.T) {
	for _, laterCommits := range []int{0, 1} {
		dir := t.TempDir()
		s := open(t, dir)
		must(t, s.Snapshot(t.Context(), func(storage.Reader) error {
			for _, pages := range []int{1100, 0, 0} {
				putPages(t, s, pages)
			}
			return nil
		}))
		pagesWritten(t, s, laterCommits)
		lastCommit := s.committing.Load().id
		must(t, s.db.Close()) // simulates a crash

		// With its default options, bbolt makes an extra commit if the freelist is missing.
		db, err := bolt.Open(filepath.Join(dir, "gate.db"), 0o600, nil)
		must(t, err)
		must(t, db.View(func(tx *bolt.Tx) error {
			if tx.ID() != lastCommit {
				t.Errorf("%d commits after a Snapshot, the file lacks its freelist", laterCommits)
			}
			return nil
		}))
		must(t, db.Close())
	}
}

// damagedFile returns the path of a store whose single leaf page is corrupt.
func damagedFile(t *testing.T, lacksFreelist bool) string {
	dir := t.TempDir()
	path := filepath.Join(dir, "gate.db")
	s := open(t, dir)
	putPages(t, s, 1)

	var leafOffset int64
	s.db.NoFreelistSync = lacksFreelist
	must(t, s.db.Update(func(tx *bolt.Tx) error {
		leafOffset = int64(tx.Bucket(rowsBucket).Root()) * int64(s.db.Info().PageSize)
		return nil
	}))
	must(t, s.db.Close())

	content, err := os.ReadFile(path)
	must(t, err)
	clear(content[leafOffset:][:512])
	must(t, os.WriteFile(path, content, 0o600))
	return path
}

// The file has a damaged page, so preloadWithoutFreelist would fail if it read the rows.
func TestStoreLargerThanMemoryIsNotPreloaded(t *testing.T) {
	for _, lacksFreelist := range []bool{false, true} {
		const cacheBytes = 4096
		var log strings.Builder
		got, err := preloadWithoutFreelist(damagedFile(t, lacksFreelist), cacheBytes, slog.New(slog.NewTextHandler(&log, nil)))
		must(t, err)

		warned := strings.Contains(log.String(), "this start is slow")
		if got != lacksFreelist || warned != lacksFreelist {
			t.Errorf("freelist missing: %t, warning: %t, want both to be %t", got, warned, lacksFreelist)
		}
	}
}

// Open reads the rows only if the freelist is missing. In that case a damaged page must cause an error, not a panic.
func TestOpenReportsDamagedPageWithoutPanic(t *testing.T) {
	for _, lacksFreelist := range []bool{false, true} {
		s, err := Open(damagedFile(t, lacksFreelist))
		if !lacksFreelist {
			must(t, err)
			must(t, s.Close())
		} else if err == nil || !strings.Contains(err.Error(), "restore a backup") {
			t.Errorf("got %v, want the advice to restore a backup", err)
		}
	}
}
