package boltdb

import (
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	berrors "go.etcd.io/bbolt/errors"

	"github.com/dcann/dcann/apps/storage"
)

func TestUpdatesFailFastAfterFailedCommitIfFreelistIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(filepath.Join(t.TempDir(), "rows"))
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		put := func(size int) error {
			return s.Update(t.Context(), func(tx storage.Tx) error { return tx.Put("k", make([]byte, size)) })
		}

		long := (maxFreelist + 100) * s.db.Info().PageSize
		if err := errors.Join(put(long), put(1), put(1)); err != nil {
			t.Fatal(err)
		}

		s.db.MaxSize = 1 // the file cannot grow
		for _, size := range []int{2 * long, 1} {
			if err := put(size); !errors.Is(err, berrors.ErrMaxSizeReached) {
				t.Fatalf("a write of %d bytes: got %v, want the failure of the first", size, err)
			}
		}

		time.Sleep(failurePause)
		if err := put(1); err != nil {
			t.Errorf("a write after the pause: %v", err)
		}
	})
}
