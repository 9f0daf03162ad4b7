package state

import (
	"errors"
	"slices"
	"sort"

	"github.com/dcann/dcann/registry"
)

// This file has the storage that all statements share. A statement is a signed object about someone else's record: a status
// statement about an organisation, or a provider's acceptance of a passport's strand. A statement's name is its hash. Each
// accepted statement has an entry in the registry's log.

// knownStatement detects a duplicate: it returns the original result if the statement was accepted before, and nil otherwise. It
// also returns nil if the record that the statement is about has been erased.
func knownStatement(r reader, name registry.OpID) (*Result, error) {
	var row knownRow
	found, err := r.view(statementKey(name), func(v []byte) error { return decodeRow(v, &row) })
	if err != nil || !found {
		return nil, err
	}

	rec, err := loadRecord(r, row.ID.id())
	if err != nil || rec == nil || rec.lineage.Status == registry.Erased { // the record may be erased while this row still awaits its purge
		return nil, err
	}
	return &Result{Duplicate: true, ID: row.ID.id(), Op: name, Seq: row.Seq, Position: row.Position}, nil
}

// addStatement stores an accepted statement under the given key, and appends its log entry e. It also stores the result, so that
// knownStatement can return it. The key must not exist yet. Each caller ensures this by including the statement's number in the
// key.
func (a *applier) addStatement(s *registry.Statement, about ref, key []byte, e entrySpec) (Result, error) {
	e.message = s.Message()
	position, now := a.appendEntry(e)
	res := Result{ID: about.id(), Op: s.Name, Seq: e.seq, Position: position}

	if err := a.w.addRow(key, &statementRow{Message: messageParts(e.message), Position: position, Time: now}); err != nil {
		return res, err
	}
	return res, a.w.setRow(statementKey(s.Name), &knownRow{ID: about, Seq: e.seq, Position: position})
}

// firstUnused returns the lowest n >= count for which key(n) has no row. The used numbers have no gaps, so an exponential search
// followed by a binary search finds n in a few reads.
func (a *applier) firstUnused(count uint64, key func(count uint64) []byte) (uint64, error) {
	var failed error
	used := func(i int) bool {
		found, err := a.w.view(key(count+uint64(i)), func([]byte) error { return nil })
		failed = errors.Join(failed, err)
		return found
	}

	end := 0
	for used(end) {
		end = 2*end + 1
	}
	offset := sort.Search(end, func(i int) bool { return !used(i) })
	return count + uint64(offset), failed
}

// spaceOfEntry returns the key space of the statements whose log entries have type t.
func spaceOfEntry(t registry.EntryType) (space byte, ok bool) {
	for i := range commands {
		if slices.Contains(commands[i].entries, t) {
			return commands[i].space, true
		}
	}
	return 0, false
}

// erasedSpaces returns the key spaces (first bytes of keys) that hold an erased record's rows, in the order in which they are
// purged. The state hash covers the order of writes, so changing this order needs a new cluster version.
func erasedSpaces() []byte {
	spaces := []byte{spaceDisclosure, spaceStrand}
	for i := range commands {
		if commands[i].space != 0 {
			spaces = append(spaces, commands[i].space)
		}
	}
	return append(spaces, spaceOperation, spaceVersion, spaceSalt, spaceMove)
}
