package gate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
)

// The pace of the background scrub.
const (
	scrubDelay   = 10 * time.Second      // after the gate's start
	scrubRest    = 7 * day               // between two passes
	scrubRecheck = time.Hour             // between two checks of a damaged file, which the provider may have repaired
	scrubPause   = 10 * time.Millisecond // for each file, and for each row that gets its checksum
	scrubRate    = 16 << 20              // bytes per second
	scrubPage    = 100                   // rows between two saves of the position
)

// scrub reads the content of all stored files, to find those that are corrupt or missing. It records each such file in a
// row, its damage mark. It also adds what earlier releases did not store: the SHA-256 of a file, and the checksum of a row.
//
// A pass goes through the rows in the order of their keys, one page at a time. The background pass saves its position after
// each page, so that it survives a restart. A scrub is not safe for concurrent use.
type scrub struct {
	*damageTracker
	slow      bool // throttle, as in the background
	buffer    []byte
	rechecked time.Time // when the damaged files were last checked
}

func newScrub(d *damageTracker, slow bool) *scrub {
	return &scrub{damageTracker: d, slow: slow, buffer: make([]byte, chunkBytes), rechecked: d.now()}
}

// all makes a complete pass. It continues after a failure, and returns the first one.
func (s *scrub) all(ctx context.Context) (failure error) {
	for after := ""; ; {
		next, err := s.page(ctx, after)
		failure = cmp.Or(failure, err)
		if next == "" || next == after { // finished, or stuck
			recountErr := s.recount(ctx)
			return errors.Join(failure, recountErr)
		}
		after = next
	}
}

// resume continues the background pass from its saved position, or begins one if that is due. It returns when the pass ends
// or a check fails.
func (s *scrub) resume(ctx context.Context) error {
	for {
		// Check the files with a damage mark again.
		if s.now().Sub(s.rechecked) > scrubRecheck {
			s.rechecked = s.now()
			if err := s.each(ctx, func(v fileVersion, _ DamagedFile) error { return s.checkFile(ctx, v) }); err != nil {
				return err
			}
		}

		var position scrubRow
		_, err := s.store.read(ctx, keyScrub, &position)
		resting := position.After == "" && s.now().Sub(time.Unix(position.Finished, 0)) < scrubRest
		if err != nil || resting {
			return err
		}

		next, failure := s.page(ctx, position.After)
		if failure != nil && next == position.After {
			return failure
		}

		position.After = next
		if next == "" {
			position.Finished = s.now().Unix()
		}
		err = s.store.update(ctx, keyScrub, func(t *txn) error {
			// Never save the key of a row that was deleted meanwhile: it may identify an erased customer.
			if next == "" || t.get(next, new(rawValue)) {
				t.put(keyScrub, position)
			}
			return nil
		})
		if err = errors.Join(failure, err); err != nil {
			return err
		}
	}
}

// page checks a batch of rows after a key. It returns the key of the last row checked, or "" if none was left. It stops at a
// row whose check fails, and counts that row as done, so that one file cannot block the scrub.
func (s *scrub) page(ctx context.Context, after string) (string, error) {
	for _, prefix := range []string{prefixAccount, prefixFile, prefixGrant, prefixTrash} { // in the order of keys
		// Skip the prefixes that the pass has finished. Resume inside the prefix that it has reached, and begin later ones
		// at their start.
		from, within := strings.CutPrefix(after, prefix)
		if !within && after > prefix {
			continue
		} else if !within {
			from = ""
		}

		var batch []keyValue[rawValue]
		err := s.store.view(ctx, func(t *txn) error {
			batch = scan[rawValue](t, prefix, from, scrubPage)
			return nil
		})
		if err != nil {
			return after, err
		}

		for _, e := range batch {
			err := s.checkRow(ctx, prefix+e.key, e.value)
			if ctx.Err() != nil {
				return after, ctx.Err()
			}
			after = prefix + e.key
			if err != nil {
				return after, fmt.Errorf("scrub: %w", err)
			}
		}
		if len(batch) > 0 {
			return after, s.pause(ctx, scrubPause)
		}
	}
	return "", nil
}

func (s *scrub) checkRow(ctx context.Context, key string, value []byte) error {
	if v, ok := decodeVersion(key, value); ok {
		return s.checkFile(ctx, v)
	}
	if id, ok := strings.CutPrefix(key, prefixAccount); ok {
		return addChecksum(ctx, s, key, value, func(*account) registry.ID { return registry.ID(id) })
	}
	if name, ok := strings.CutPrefix(key, prefixGrant); ok && !strings.Contains(name, "/") { // a slash marks a row of accesses
		return addChecksum(ctx, s, key, value, func(row *grantRow) registry.ID { return row.Content.Iss })
	}
	return nil
}

// addChecksum rewrites a row that has no checksum. It logs a damaged row, and leaves it unchanged. lock returns the name of
// the row's lock.
func addChecksum[V any](ctx context.Context, s *scrub, key string, value []byte, lock func(*V) registry.ID) error {
	var row V
	if err := decodeRow(key, value, &row); err != nil {
		s.store.cache.logDamaged(key, err)
		return nil
	}

	if hasChecksum(value) {
		return nil
	}

	err := s.store.update(ctx, lock(&row), func(t *txn) error {
		if current, _ := t.bytes(key); string(current) == string(value) {
			t.put(key, &row)
		}
		return nil
	})
	pauseErr := s.pause(ctx, scrubPause)
	return cmp.Or(err, pauseErr)
}

// checkFile reads a file, and updates its damage mark and its digest.
func (s *scrub) checkFile(ctx context.Context, v fileVersion) error {
	if s.blobs == nil { // the gate has switched to an upstream
		return nil
	}
	if err := s.pause(ctx, scrubPause); err != nil {
		return err
	}

	paced := writerFunc(func(b []byte) (int, error) {
		return len(b), s.pause(ctx, time.Duration(len(b))*time.Second/scrubRate)
	})
	sum, err := s.copy(ctx, paced, v.File, s.buffer)
	if why, ok := errors.AsType[damageKind](err); ok {
		s.markDamaged(ctx, v.key, v.File.Blob, why)
		return nil
	} else if err != nil {
		return err
	}

	if v.File.SHA256 == nil {
		if err := s.addDigest(ctx, v, sum); err != nil {
			return err
		}
	}

	// The file is intact, so remove its damage mark if it has one.
	if marked, err := s.store.read(ctx, prefixDamage+v.key, new(rawValue)); !marked {
		return err
	}
	return s.unmark(ctx, v.key)
}

// addDigest stores the SHA-256 of a file, unless the file was replaced meanwhile.
func (s *scrub) addDigest(ctx context.Context, v fileVersion, sum []byte) error {
	var holder registry.ID
	err := s.store.view(ctx, func(t *txn) error {
		_, holder, _ = t.version(v.key, v.File.Blob)
		return nil
	})
	if err != nil {
		return err
	}

	return s.store.update(ctx, holder, func(t *txn) error {
		latest, _, ok := t.version(v.key, v.File.Blob)
		if !ok {
			return nil
		}

		latest.File.SHA256 = sum
		if strings.HasPrefix(v.key, prefixFile) {
			t.put(v.key, latest.File)
		} else {
			t.put(v.key, latest.trashItem)
		}
		return nil
	})
}

// pause waits for d if the scrub is throttled. It returns ctx's error.
func (s *scrub) pause(ctx context.Context, d time.Duration) error {
	if s.slow {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
