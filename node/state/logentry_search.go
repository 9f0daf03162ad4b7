package state

import (
	"fmt"
	"sort"

	"github.com/dcann/dcann/registry"
)

// LogEntriesAfter returns up to limit log entries that were written after registryTime, oldest first. The second result is the
// total number of such entries, regardless of limit. Registry time is the leader's clock as recorded in each Raft entry.
func (s *Store) LogEntriesAfter(registryTime registry.Millis, limit int) (entries []LogEntry, total uint64, err error) {
	end := s.NextLogPosition()

	// Registry time never decreases along the log, so a binary search finds the first entry.
	first := uint64(sort.Search(int(end), func(position int) bool {
		if err != nil {
			return true
		}
		var at registry.Millis
		at, err = s.writtenAt(uint64(position))
		return at > registryTime
	}))
	if err != nil || first >= end {
		return nil, 0, err
	}

	entries, err = s.LogEntries(first, limit)
	return entries, end - first, err
}

// writtenAt returns the registry time of a log entry.
func (s *Store) writtenAt(position uint64) (at registry.Millis, err error) {
	found, err := committed{s.db}.view(logEntryKey(position), func(v []byte) error {
		row, err := decodeLogEntry(position, v)
		at = row.entry.Time
		return err
	})

	if err == nil && !found {
		err = fmt.Errorf("the database is inconsistent: a row is missing")
	}
	if err != nil {
		return 0, fmt.Errorf("log entry %d: %w", position, err)
	}
	return at, nil
}
