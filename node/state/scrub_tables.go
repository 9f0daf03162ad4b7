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

// This file selects, compacts and deletes the SSTables in a pass of the erasure scrub.

// maxSelectiveRows is the queue length up to which a pass compacts only the tables that cover queued keys. Keys are random, so a
// longer queue touches most tables anyway.
const maxSelectiveRows = 4096

// seekTable finds the next key at which to compact, stores it in pass.position, and reports whether there is one. The key lies in
// a table above the last level that still holds writes from before pass.Fence. If the queue is short (maxSelectiveRows), only
// queued keys are considered.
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
	if table.Largest.IsExclusiveSentinel() { // the exclusive end of a range deletion
		return order <= 0
	}
	return order < 0
}

// shareBefore returns the fraction of all table bytes that lies in tables ending before key.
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

// compactRange compacts the tables that overlap a range, level by level. If the range is a single key, each compaction is small:
// it reads one table, plus the tables that overlap it in the next level. Pebble splits its tables so that the overlapping tables
// total about ten times the size of the upper table.
func (s *Store) compactRange(ctx context.Context, start, end []byte) error {
	s.scrub.events.counting.Store(true)
	defer s.scrub.events.counting.Store(false)
	return s.db.Compact(ctx, start, end, false)
}

// deletionPoll is the initial interval at which awaitDeletions lists the directory.
const deletionPoll = 10 * time.Millisecond

// awaitDeletions waits until all currently obsolete tables are deleted. It does not wait for tables that become obsolete later.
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

// unlistedTables returns the names of the table files that are in the directory but are not part of the database. Each is either
// obsolete or still being written.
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

// tableEvents collects Pebble's table deletion and compaction events. It is safe for concurrent use.
type tableEvents struct {
	undeleted sync.Map    // the paths of the obsolete tables that could not be deleted
	counting  atomic.Bool // true while a scrub is compacting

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
	if !e.counting.Load() || info.Reason == "move" { // a move only reassigns a table to another level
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
