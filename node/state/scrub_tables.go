package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/timeutil"
)

// This file chooses, compacts and deletes the tables of a scrub's pass.

// maxSelectiveRows is the number of queued rows up to which a pass looks for the tables that have their keys. Keys are random, so
// more of them touch most tables anyway.
const maxSelectiveRows = 4096

// seekTable moves the pass to the first key at which a table above the last level still has writes from before the fence. It
// reports whether there is one.
func (s *Store) seekTable(pass *scrubPass) (found bool, err error) {
	keys, reached, err := s.queuedKeys(pass.Clean, pass.Through, maxSelectiveRows)
	if err != nil {
		return false, err
	}
	selective := reached == pass.Through

	levels, err := s.db.SSTables()
	if err != nil {
		return false, err
	}

	var candidates [][]byte
	for _, table := range slices.Concat(levels[:len(levels)-1]...) {
		if uint64(table.SmallestSeqNum) > pass.Fence {
			continue
		}

		key := table.Smallest.UserKey
		if bytes.Compare(key, pass.position) < 0 {
			key = pass.position
		}
		if selective {
			i, _ := slices.BinarySearchFunc(keys, key, bytes.Compare)
			if i == len(keys) {
				continue
			}
			key = keys[i]
		}
		if !endsBefore(table, key) {
			candidates = append(candidates, key)
		}
	}
	if len(candidates) == 0 {
		return false, nil
	}

	pass.position = slices.MinFunc(candidates, bytes.Compare)
	pass.compacted = shareBefore(levels, pass.position)
	return true, nil
}

// endsBefore reports whether all keys of a table are less than key.
func endsBefore(table pebble.SSTableInfo, key []byte) bool {
	order := bytes.Compare(table.Largest.UserKey, key)
	if table.Largest.IsExclusiveSentinel() { // the end of a deleted range
		return order <= 0
	}
	return order < 0
}

// shareBefore returns the share of all bytes that is in tables which end before key.
func shareBefore(levels [][]pebble.SSTableInfo, key []byte) float64 {
	var before, total uint64
	for _, table := range slices.Concat(levels...) {
		total += table.Size
		if endsBefore(table, key) {
			before += table.Size
		}
	}
	return float64(before) / float64(max(total, 1))
}

// newestWrite returns the highest sequence number in any table.
func newestWrite(levels [][]pebble.SSTableInfo) (newest uint64) {
	for _, table := range slices.Concat(levels...) {
		newest = max(newest, uint64(table.LargestSeqNum))
	}
	return newest
}

func keyAfter(key []byte) []byte { return append(bytes.Clone(key), 0) }

// compactRange pushes the tables that overlap a range down, level by level. For a single key, each compaction has one table and
// what it overlaps in the next level. Pebble cuts its tables so that this is about ten times their size.
func (s *Store) compactRange(ctx context.Context, start, end []byte) error {
	s.scrub.events.counting.Store(true)
	defer s.scrub.events.counting.Store(false)
	return s.db.Compact(ctx, start, end, false)
}

// deletionPoll is how often awaitDeletions looks at the directory.
const deletionPoll = 10 * time.Millisecond

// awaitDeletions waits until the tables that are obsolete now are deleted. It does not wait for those that become obsolete later.
func (s *Store) awaitDeletions(ctx context.Context) error {
	waiting, err := s.unlistedTables()
	if err != nil {
		return err
	}

	for pause := deletionPoll; len(waiting) > 0; pause = min(2*pause, time.Second) {
		if !timeutil.Sleep(ctx, pause) {
			return ctx.Err()
		}

		if err := s.retryDeletions(); err != nil {
			return err
		}
		unlisted, err := s.unlistedTables()
		if err != nil {
			return err
		}
		maps.DeleteFunc(waiting, func(name string, _ bool) bool { return !unlisted[name] })
	}
	return nil
}

// unlistedTables returns the names of the tables in the directory that are no part of the database. Each is obsolete, or is still
// being written.
func (s *Store) unlistedTables() (map[string]bool, error) {
	names, err := s.fs.List(s.dir)
	if err != nil {
		return nil, err
	}
	levels, err := s.db.SSTables()
	if err != nil {
		return nil, err
	}

	unlisted := map[string]bool{}
	for _, name := range names {
		if tableName.MatchString(name) {
			unlisted[name] = true
		}
	}
	for _, table := range slices.Concat(levels...) {
		delete(unlisted, table.BackingSSTNum.String()+".sst")
	}
	return unlisted, nil
}

var tableName = regexp.MustCompile(`^[0-9]+\.sst$`)

// retryDeletions deletes the tables that Pebble has failed to delete. Pebble itself tries again only when it is next opened.
func (s *Store) retryDeletions() error {
	for path := range s.scrub.events.undeleted.Range {
		err := s.fs.Remove(path.(string))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("an old table cannot be deleted: %w", err)
		}
		s.scrub.events.undeleted.Delete(path)
	}
	return nil
}

// tableEvents collects what Pebble reports about its tables. It is safe for concurrent use.
type tableEvents struct {
	undeleted sync.Map    // its keys are the paths of obsolete tables whose deletion has failed
	counting  atomic.Bool // a scrub is compacting

	mu               sync.Mutex
	written, largest uint64
}

func (e *tableEvents) listen(to *pebble.EventListener) {
	to.TableDeleted = e.tableDeleted
	to.CompactionEnd = e.compactionEnded
}

func (e *tableEvents) tableDeleted(info pebble.TableDeleteInfo) {
	if info.Err != nil {
		e.undeleted.Store(info.Path, true)
	}
}

func (e *tableEvents) compactionEnded(info pebble.CompactionInfo) {
	if !e.counting.Load() || info.Reason == "move" { // a move only lists a table in another level
		return
	}

	var read uint64
	for _, level := range info.Input {
		read += tableBytes(level)
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	e.written += tableBytes(info.Output)
	e.largest = max(e.largest, read)
}

func (e *tableEvents) totals() (written, largest uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.written, e.largest
}

func tableBytes(level pebble.LevelInfo) (size uint64) {
	for _, table := range level.Tables {
		size += table.Size
	}
	return size
}
