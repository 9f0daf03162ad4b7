package boltdb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/dcann/dcann/apps/storage"
)

// wipePages is the number of pages that WipeDeletedValues checks in one step. Updates are blocked during each step.
const wipePages = 1024

// WipeDeletedValues implements storage.DeletedValueWiper. bbolt never changes a page in place, so deleted values, such as an
// erased customer's data, remain in its free pages. This method overwrites those pages with zeros, through a second handle of the
// file. It waits for running Snapshots.
func (s *Store) WipeDeletedValues(ctx context.Context) error {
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

// wipeFrom zeroes the free pages in the range [first, first+wipePages). It returns io.EOF at the end of the file.
func (s *Store) wipeFrom(ctx context.Context, f *os.File, first int) error {
	// Wait for running Snapshots here, and not inside the Update below, where the wait would block all other Updates.
	s.snapshots.Lock()
	defer s.snapshots.Unlock()

	// This Update writes nothing. It only keeps other writers from reusing a free page while that page is overwritten.
	return s.Update(ctx, func(storage.Tx) error {
		// Wait for the running Views, because a View that began before the last commit may still read a page that is now free.
		// Later Views cannot read such a page, so the lock is released at once.
		s.views.Lock()
		size := s.db.Info().PageSize
		s.views.Unlock()

		page := make([]byte, size)
		zeros := make([]byte, size)
		for id := first; id < first+wipePages; id++ {
			// info is nil beyond the last page in use. Wipe those pages too, since a failed commit may have written there.
			info, err := s.open.tx.Page(id)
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
