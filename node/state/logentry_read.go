package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// This file reads the registry's log, and notifies readers of new entries.
//
// Each entry concerns one subject. Passports and their strands are private subjects. Organisations, the policy and the root zone
// are public subjects. The log also has seals. A seal is a periodic entry that holds the root of the Merkle map, and changes no
// record.

// LogEntries returns up to limit entries of the registry's log, beginning at the given position. It returns fewer only at the end
// of the log.
//
// Entries of passports and strands identify their subject only by its hash. Entries of organisations and policies contain the
// signed object, so each of them costs one or two more reads.
//
// The entries and their TimelineNumber come from the same version of the state. Otherwise an entry could be labelled with another
// timeline, which has a different entry at that position.
func (s *Store) LogEntries(firstPosition uint64, limit int) ([]LogEntry, error) {
	cur := s.visible.Load() // load cur before taking the snapshot, so that the snapshot is at least as new
	if firstPosition >= cur.counters.NextPosition {
		return nil, nil
	}

	snap := s.snapshot()
	defer snap.close()
	it, err := snap.NewIter(&pebble.IterOptions{LowerBound: logEntryKey(firstPosition), UpperBound: logEntryKey(cur.counters.NextPosition)})
	if err != nil {
		return nil, fmt.Errorf("cannot read the log's entries: %w", err)
	}

	r := committed{snap.Snapshot}
	var entries []LogEntry
	for ok := it.First(); ok && len(entries) < limit; ok = it.Next() {
		var row logEntryRow
		row, err = decodeLogEntry(binary.BigEndian.Uint64(it.Key()[1:]), it.Value())
		if err != nil {
			break
		}
		if row.object != nil {
			err = row.loadObject(r)
			if err != nil {
				break
			}
		}
		row.entry.TimelineNumber = cur.timelines.Current().Number
		entries = append(entries, row.entry)
	}
	if err := errors.Join(err, pebbledisk.WrapFileError(it.Close())); err != nil {
		return nil, fmt.Errorf("cannot read the log's entries: %w", err)
	}
	return entries, nil
}

// checkLogEnd checks that the given position directly follows the last log entry, so that appending overwrites nothing.
func checkLogEnd(r pebble.Reader, next uint64) error {
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: []byte{spaceLog}, UpperBound: prefixEnd([]byte{spaceLog})})
	if err != nil {
		return fmt.Errorf("cannot read the log's last entry: %w", err)
	}

	var end uint64
	if it.Last() {
		end = binary.BigEndian.Uint64(it.Key()[1:]) + 1
	}
	if err := pebbledisk.WrapFileError(it.Close()); err != nil {
		return fmt.Errorf("cannot read the log's last entry: %w", err)
	}

	if end != next {
		return fmt.Errorf("the database is inconsistent: the log has %d entries, but the state counts %d", end, next)
	}
	return nil
}

// setSubject computes the entry's Subject, and an organisation's ID, from j.object. A row with an objectRef omits both fields.
func (j *logEntryRow) setSubject() {
	switch {
	case j.object == nil:
	case j.entry.Type == registry.EntryPolicy:
		j.entry.Subject = registry.SubjectKey(merkle.PolicyKey(string(j.object.ref[:2])))
	case j.entry.Type == registry.EntryZone:
		j.entry.Subject = registry.SubjectKey(merkle.ZoneKey())
	default:
		j.entry.ID = j.object.ref.id()
		j.entry.Subject = j.entry.ID.Subject()
	}
}

// loadObject completes the entry of an organisation, a policy or the root zone with its subject and its signed object.
// These objects are public.
func (j *logEntryRow) loadObject(r reader) error {
	o := j.object
	j.setSubject()

	if j.entry.Type == registry.EntryPolicy {
		message, err := policyMessage(r, o.seq)
		j.entry.Object = []byte(message.Compact())
		return err
	}
	if j.entry.Type == registry.EntryZone {
		row, err := loadZone(r, o.seq)
		j.entry.Object = []byte(row.Text)
		return err
	}

	if o.statement {
		var row statementRow
		space, found := spaceOfEntry(j.entry.Type)
		if !found {
			return fmt.Errorf("the database is inconsistent: a signed statement's log entry has type %d, "+
				"which is not a type of statement", j.entry.Type)
		}
		found, err := r.view(o.ref.keyIn(space, be64(o.seq)), func(v []byte) error { return decodeRow(v, &row) })
		if err == nil && !found {
			err = fmt.Errorf("the database is inconsistent: statement %d of the record %s is missing", o.seq, j.entry.ID)
		}
		j.entry.Object = []byte(row.Message.message().Compact())
		return err
	}

	rec, err := loadRecord(r, j.entry.ID)
	if err == nil && rec == nil {
		err = fmt.Errorf("the database is inconsistent: the log refers to the record %s, but its row is missing", j.entry.ID)
	}
	if err != nil {
		return err
	}

	row, err := operationAt(r, rec, o.seq)
	if err != nil {
		return err
	}
	j.entry.Object = []byte(row.Message.message().Compact())
	return nil
}

// A notifier wakes readers that wait for new log entries or checkpoints. It signals by closing a channel and replacing it.
type notifier struct {
	mu      sync.Mutex
	entries chan struct{} // closed when there is a new entry other than a seal
	all     chan struct{} // closed when there is any new entry

	published chan struct{} // closed when there is a new checkpoint (signed root of the Merkle log)
}

// notify signals what a commit has added: entries other than seals, a seal, or a checkpoint.
func (n *notifier) notify(grown, sealed, published bool) {
	n.mu.Lock()
	defer n.mu.Unlock()

	if grown {
		renew(&n.entries)
	}
	if grown || sealed {
		renew(&n.all)
	}
	if published {
		renew(&n.published)
	}
}

// renew closes *c and replaces it by an open channel.
func renew(c *chan struct{}) {
	if *c != nil {
		close(*c)
	}
	*c = make(chan struct{})
}

// NextAppendSignal returns a channel that is closed when an entry is appended to the log. Seals are ignored unless includeSeals
// is true, because most readers need not wake up for them. To miss no entry, get the channel first, then read the log, then wait.
func (s *Store) NextAppendSignal(includeSeals bool) <-chan struct{} {
	s.notifier.mu.Lock()
	defer s.notifier.mu.Unlock()
	if includeSeals {
		return s.notifier.all
	}
	return s.notifier.entries
}
