package damage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// rowsPerWorker sets the integrity check's page size: a page has this many rows for each worker.
const rowsPerWorker = 100

// IntegrityCheck reads the content of all stored files, and records each corrupt or missing file in a damage row. It also
// backfills what earlier releases did not store: file digests (SHA-256) and row checksums.
//
// A pass visits the rows in key order, one page at a time. An IntegrityCheck is not safe for concurrent use.
type IntegrityCheck struct {
	*Tracker
	pace    checkPace
	buffers chan []byte  // one copy buffer for each idle worker
	checked atomic.Int64 // the number of files checked
}

// NewIntegrityCheck returns an integrity check that runs without throttling.
func NewIntegrityCheck(d *Tracker) *IntegrityCheck {
	return &IntegrityCheck{Tracker: d, pace: checkPace{workers: 1}}
}

// CheckAllFiles checks every file once. It continues after an error, and returns the first error.
func (s *IntegrityCheck) CheckAllFiles(ctx context.Context) (failure error) {
	for after := ""; ; {
		next, err := s.page(ctx, after)
		failure = cmp.Or(failure, err)
		if next == "" || next == after { // finished, or stuck
			recountErr := s.RecountDamagedFiles(ctx)
			return errors.Join(failure, recountErr)
		}
		after = next
	}
}

// The "page" method checks the next batch of rows after the given key. It returns the key of the last row checked, or "" if no
// row was left. If a row's check fails, the batch ends at that row. The row still counts as checked, so that one file cannot
// block the pass.
func (s *IntegrityCheck) page(ctx context.Context, after string) (string, error) {
	// The prefixes must be listed in key order.
	for _, prefix := range []string{rows.PrefixAccount, rows.PrefixFile, rows.PrefixGrant, rows.PrefixTrash} {
		// Skip the prefixes that the pass has finished. Resume in the middle of the current prefix, and scan each later prefix
		// from its start.
		from, within := strings.CutPrefix(after, prefix)
		if !within && after > prefix {
			continue
		} else if !within {
			from = ""
		}

		batch, err := rows.ReadPage[rows.RawValue](ctx, s.Store, prefix, from, rowsPerWorker*s.pace.workers)
		if err != nil {
			return after, err
		}

		if len(batch) == 0 {
			continue
		}

		last, err := s.checkRows(ctx, prefix, batch)
		if ctx.Err() != nil {
			return after, ctx.Err()
		}
		if err != nil {
			return last, fmt.Errorf("integrity check: %w", err)
		}
		return last, s.pause(ctx, checkPause)
	}
	return "", nil
}

// checkRows checks rows in parallel until one check fails. It returns the key of the last row whose check was started.
func (s *IntegrityCheck) checkRows(ctx context.Context, prefix string, rows []rows.KeyValue[rows.RawValue]) (last string, _ error) {
	if cap(s.buffers) != s.pace.workers {
		s.buffers = make(chan []byte, s.pace.workers)
		for range s.pace.workers {
			s.buffers <- make([]byte, CopyBufferSize)
		}
	}

	var workers errgroup.Group
	var failed atomic.Bool
	for _, e := range rows {
		buffer := <-s.buffers
		if failed.Load() {
			s.buffers <- buffer
			break
		}

		last = prefix + e.Key
		workers.Go(func() error {
			err := s.checkRow(ctx, prefix+e.Key, e.Value, buffer)
			if err != nil {
				failed.Store(true)
			}
			s.buffers <- buffer
			return err
		})
	}
	return last, workers.Wait()
}

func (s *IntegrityCheck) checkRow(ctx context.Context, key string, value, buffer []byte) error {
	if v, ok := DecodeFileVersion(key, value); ok {
		s.checked.Add(1)
		return s.checkFile(ctx, v, buffer)
	}
	if id, ok := strings.CutPrefix(key, rows.PrefixAccount); ok {
		return addChecksum(ctx, s, key, value, func(*rows.Account) registry.ID { return registry.ID(id) })
	}
	if name, ok := strings.CutPrefix(key, rows.PrefixGrant); ok && !strings.Contains(name, "/") { // keys with a slash are access rows
		return addChecksum(ctx, s, key, value, func(row *rows.Grant) registry.ID { return row.Content.Iss })
	}
	return nil
}

// addChecksum adds a checksum to a row that lacks one, by rewriting the row. If the row is damaged, addChecksum only logs the
// damage. The "lock" callback returns the name of the lock that guards the row.
func addChecksum[V any](ctx context.Context, s *IntegrityCheck, key string, value []byte, lock func(*V) registry.ID) error {
	var row V
	if err := rows.DecodeRow(key, value, &row); err != nil {
		s.Store.LogDamagedRow(key, err)
		return nil
	}

	if rows.HasChecksum(value) {
		return nil
	}

	err := s.Store.Update(ctx, lock(&row), func(t *rows.Txn) error {
		if current, _ := t.GetBytes(key); string(current) == string(value) {
			t.Put(key, &row)
		}
		return nil
	})
	pauseErr := s.pause(ctx, checkPause)
	return cmp.Or(err, pauseErr)
}

// checkFile reads a file, adds or removes its damage row, and stores its digest if that is missing.
func (s *IntegrityCheck) checkFile(ctx context.Context, v FileVersion, buffer []byte) error {
	if s.Blobs == nil { // the gate has switched to an upstream
		return nil
	}
	if err := s.pause(ctx, checkPause); err != nil {
		return err
	}

	paced := WriterFunc(func(b []byte) (int, error) {
		return len(b), s.pause(ctx, time.Duration(len(b))*time.Second/checkRate)
	})
	sum, err := s.CopyBlob(ctx, paced, v.File, buffer)
	if why, ok := errors.AsType[Kind](err); ok {
		s.RecordDamage(ctx, v.key, v.File.Blob, why)
		return nil
	} else if err != nil {
		return err
	}

	if v.File.SHA256 == nil {
		if err := s.addDigest(ctx, v, sum); err != nil {
			return err
		}
	}

	// The file is intact, so remove its damage row if it has one.
	if marked, err := s.Store.Read(ctx, rows.PrefixDamage+v.key, new(rows.RawValue)); !marked {
		return err
	}
	return s.deleteRow(ctx, v.key)
}

// addDigest stores the SHA-256 of a file, unless the file was replaced meanwhile.
func (s *IntegrityCheck) addDigest(ctx context.Context, v FileVersion, sum []byte) error {
	holder, err := rows.Query(ctx, s.Store, func(t *rows.Txn) registry.ID {
		_, holder, _ := readVersion(t, v.key, v.File.Blob)
		return holder
	})
	if err != nil {
		return err
	}

	return s.Store.Update(ctx, holder, func(t *rows.Txn) error {
		latest, _, ok := readVersion(t, v.key, v.File.Blob)
		if !ok {
			return nil
		}

		latest.File.SHA256 = sum
		if strings.HasPrefix(v.key, rows.PrefixFile) {
			t.Put(v.key, latest.File)
		} else {
			t.Put(v.key, latest.TrashItem)
		}
		return nil
	})
}

// The method pause sleeps for d multiplied by checkPace.pauses, and then returns ctx's error.
func (s *IntegrityCheck) pause(ctx context.Context, d time.Duration) error {
	if s.pace.pauses > 0 {
		timeutil.Sleep(ctx, time.Duration(float64(d)*s.pace.pauses))
	}
	return ctx.Err()
}
