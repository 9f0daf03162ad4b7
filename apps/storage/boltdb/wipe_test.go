package boltdb

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/storagetest"
)

// bbolt leaves deleted rows in the free pages of its file. WipeDeletedValues overwrites these pages, but first waits for readers
// that may still use them.
func TestWipeErasesDeletedRowsAfterReadersFinish(t *testing.T) {
	path := filepath.Join(t.TempDir(), "rows")
	ctx := t.Context()
	s, err := Open(path)
	storagetest.Must(t, err)
	defer s.Close()

	// Write n "secret" rows, which will be deleted, and n "kept" rows.
	const n = 3000 // more than wipePages
	value := func(kind string) []byte { return bytes.Repeat([]byte(kind), 400) }
	change := func(kind string, fn func(tx storage.Tx, key string) error) {
		storagetest.Must(t, s.Update(ctx, func(tx storage.Tx) (err error) {
			for i := range n {
				err = errors.Join(err, fn(tx, fmt.Sprint(i, kind)))
			}
			return err
		}))
	}

	checkRows := func(r storage.Reader, kind string) error {
		for i := range n {
			if got, err := r.Get(fmt.Sprint(i, kind)); !bytes.Equal(got, value(kind)) {
				return fmt.Errorf("row %d%s has changed: %v", i, kind, err)
			}
		}
		return nil
	}

	for _, kind := range []string{"secret", "kept"} {
		change(kind, func(tx storage.Tx, key string) error { return tx.Put(key, value(kind)) })
	}

	// A View that began before the deletion must see the secret rows intact until it returns.
	var reader sync.WaitGroup
	began := make(chan struct{})
	reader.Go(func() {
		err := s.View(ctx, func(r storage.Reader) error {
			close(began)
			for s.views.TryRLock() { // TryRLock fails once WipeDeletedValues is waiting for this View
				s.views.RUnlock()
				if err := checkRows(r, "secret"); err != nil {
					return err
				}
			}
			return checkRows(r, "secret")
		})

		if err != nil {
			t.Errorf("View during Wipe: %v", err)
		}
	})
	<-began

	// Delete the rows, and wipe the free pages.
	change("secret", func(tx storage.Tx, key string) error { return tx.Delete(key) })
	hasSecret := func() bool {
		file, err := os.ReadFile(path)
		storagetest.Must(t, err)
		return bytes.Contains(file, []byte("secret"))
	}

	before := hasSecret()
	storagetest.Must(t, s.WipeDeletedValues(ctx))
	reader.Wait()
	if !before || hasSecret() {
		t.Errorf("deleted rows in the file before Wipe: %t, after it: %t; want only before", before, hasSecret())
	}
	storagetest.Must(t, s.View(ctx, func(r storage.Reader) error { return checkRows(r, "kept") }))
}
