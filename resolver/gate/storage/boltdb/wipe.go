package boltdb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/dcann/dcann/resolver/gate/storage"
)

// wipePages is the number of pages that Wipe checks in one step, during which it blocks Updates.
const wipePages = 1024

// Wipe implements storage.Wiper. bbolt never changes a page in place, so deleted values remain in its free pages. Wipe
// overwrites these pages with zeros. It waits for running Snapshots.
func (s *Store) Wipe(ctx context.Context) error {
	f, err := os.OpenFile(s.db.Path(), os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("cannot wipe the database's free pages: %w", err)
	}

	for first := 0; err == nil; first += wipePages {
		err = s.wipeFrom(ctx, f, first)
	}
	if err == io.EOF {
		err = f.Sync()
	}

	closeErr := f.Close()
	if err := errors.Join(err, closeErr); err != nil {
		return fmt.Errorf("cannot wipe the database's free pages: %w", err)
	}
	return nil
}

// wipeFrom wipes the free pages among the wipePages pages from first on. It returns io.EOF at the end of the file.
func (s *Store) wipeFrom(ctx context.Context, f *os.File, first int) error {
	s.snapshots.Lock() // taken before the Update, so that other Updates do not wait for a backup
	defer s.snapshots.Unlock()

	return s.Update(ctx, func(storage.Tx) error {
		// Wait for running Views: one that began before the last commit may still read a free page. Later Views cannot.
		s.views.Lock()
		size := s.db.Info().PageSize
		s.views.Unlock()

		page := make([]byte, size)
		zeros := make([]byte, size)
		for id := first; id < first+wipePages; id++ {
			info, err := s.open.tx.Page(id) // nil beyond the last page in use, where a failed commit may have written
			if err != nil {
				return err
			}
			if info != nil && info.Type != "free" {
				continue
			}

			at := int64(id) * int64(size)
			if _, err := f.ReadAt(page, at); err != nil {
				return err
			}
			if bytes.Equal(page, zeros) {
				continue
			}
			_, err = f.WriteAt(zeros, at)
			if err != nil {
				return err
			}
		}
		return nil
	})
}
