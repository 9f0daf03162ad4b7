package boltdb

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"runtime/debug"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/internal/disk"
)

// This file decides which commits write bbolt's freelist, and speeds up opening a file that lacks the freelist.
//
// A commit writes the whole freelist, at 8 bytes per free page. If the freelist is missing after a crash or a failed commit,
// bbolt rebuilds it by walking all pages in use.

const (
	// maxFreelist is the largest number of free pages for which a commit writes the freelist. At this limit, a small commit
	// writes about four times as many bytes as usual. Only Close writes a longer freelist.
	maxFreelist = 8192

	// shortFreelist replaces maxFreelist during a Snapshot and on a full disk. During a Snapshot, bbolt cannot reuse the pages of
	// earlier freelists, so a long freelist would make the file grow exponentially. On a full disk, the file may lack enough
	// contiguous free pages to store a long freelist.
	shortFreelist = 1024

	// minFreeBytes is the free space below which the disk is treated as full. It leaves a margin for other writers.
	minFreeBytes = 4 << 20

	// fullDiskTime is how long the disk is treated as full after a failed commit. Checking the free space is not enough, because
	// it does not reflect per-user quotas.
	fullDiskTime = 10 * time.Minute
)

// wantsFreelist reports whether the next commit should write the freelist. The caller holds mu.
func (s *Store) wantsFreelist() bool {
	if s.closing {
		return true
	}

	stats := s.db.Stats()
	pages := stats.FreePageN + stats.PendingPageN
	if pages <= shortFreelist {
		return true
	}
	return pages <= maxFreelist && s.snapshotCount.Load() == 0 && s.canGrow()
}

// canGrow reports whether the disk seems to have room for a long freelist at the end of the file. The caller holds mu.
func (s *Store) canGrow() bool {
	if time.Since(s.failedAt) < fullDiskTime {
		return false
	}

	file, err := os.Open(s.db.Path())
	if err != nil {
		return false
	}
	defer file.Close()

	free, total := disk.FreeAndTotalBytes(file)
	return total == 0 || free >= minFreeBytes
}

// writeMissingFreelist makes an empty commit, which writes the freelist. It does so only if the file lacks a freelist and
// wantsFreelist returns true. A failure is ignored, because it only makes the next Open slower.
func (s *Store) writeMissingFreelist() {
	_ = s.Update(context.Background(), func(storage.Tx) error {
		if s.lacksFreelist.Load() && s.wantsFreelist() {
			s.open.written = true
		}
		return nil
	})
}

// preloadWithoutFreelist reports whether a file lacks its freelist. If so, it reads the file sequentially into the page cache.
// bbolt turns readahead off, so without this preload it would wait for the disk at each page. An error means that the file is
// damaged.
//
// A file larger than cacheBytes would not stay in the cache, so it is neither preloaded nor checked. If cacheBytes is 0, there is
// no limit.
func preloadWithoutFreelist(path string, cacheBytes int64, log *slog.Logger) (lacksFreelist bool, _ error) {
	// Errors from opening the file are ignored, because the file may be new or in use. Open will report any real failure.
	file, err := os.Open(path)
	if err != nil {
		return false, nil
	}
	defer file.Close()

	db, err := bolt.Open(path, 0, &bolt.Options{Timeout: time.Second, ReadOnly: true}) // a read-only open does not load the freelist
	if err != nil {
		return false, nil
	}
	defer db.Close()

	err = db.View(func(tx *bolt.Tx) error {
		lacksFreelist = isFreelistMissing(file, tx)
		if !lacksFreelist {
			return nil
		}

		if cacheBytes > 0 && tx.Size() > cacheBytes {
			log.Warn("this start is slow, because the store must be read whole and does not fit in memory: "+
				"let it finish, then add memory or move to PostgreSQL", "path", path, "store_bytes", tx.Size(), "memory_bytes", cacheBytes)
			return nil
		}

		buffer := make([]byte, 1<<20)
		for offset := int64(0); offset < tx.Size(); offset += int64(len(buffer)) {
			_, _ = file.ReadAt(buffer, offset) // an unreadable page matters only if it is in use
		}
		return checkPages(tx)
	})
	return lacksFreelist, err
}

// isFreelistMissing reads the freelist's page number from a transaction's meta page, because bbolt does not export it.
func isFreelistMissing(file *os.File, tx *bolt.Tx) bool {
	// The freelist field follows the page header, magic number, version, page size, flags and root bucket.
	const freelistOffset = 48
	metaPage := tx.ID() % 2

	var number [8]byte
	_, err := file.ReadAt(number[:], int64(metaPage*tx.DB().Info().PageSize+freelistOffset))
	return err == nil && binary.NativeEndian.Uint64(number[:]) == math.MaxUint64
}

// checkPages visits all keys, and returns an error if a page is damaged. Without this check, bbolt would panic on that page while
// rebuilding the freelist. The rebuild runs in a separate goroutine, so the caller could not recover from the panic.
func checkPages(tx *bolt.Tx) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
	}()

	return tx.ForEach(func(_ []byte, bucket *bolt.Bucket) error {
		var previous []byte
		return bucket.ForEach(func(key, _ []byte) error {
			if bytes.Compare(previous, key) >= 0 {
				return errors.New("its keys are out of order")
			}
			previous = key
			return nil
		})
	})
}
