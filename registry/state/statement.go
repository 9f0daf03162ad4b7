package state

import (
	"errors"
	"slices"
	"sort"

	"github.com/dcann/dcann/registry"
)

// knownStatement returns the first result of a statement that was accepted before, and nil otherwise.
// Statements about an erased record are not known any more.
func knownStatement(r reader, name registry.OpID) (*Result, error) {
	var row knownRow
	found, err := r.view(statementKey(name), func(v []byte) error { return decodeRow(v, &row) })
	if err != nil || !found {
		return nil, err
	}
	rec, err := loadRecord(r, row.ID.id())
	if err != nil || rec == nil || rec.lineage.Status == registry.Erased { // the purge removes the row later
		return nil, err
	}
	return &Result{Known: true, ID: row.ID.id(), Op: name, Seq: row.Seq, Position: row.Position}, nil
}

// addStatement appends the journal entry e for an accepted statement about a record. It stores the statement
// at key, and its result under its name, to return it if the statement is sent again. The key must be new: it
// ends in the number of statements before.
func (a *applier) addStatement(s *registry.Statement, about ref, key []byte, e entrySpec) (Result, error) {
	e.message = s.Message()
	position, now := a.appendEntry(e)
	res := Result{ID: about.id(), Op: s.Name, Seq: e.seq, Position: position}
	if err := a.w.addRow(key, &statementRow{Message: messageParts(e.message), Position: position, Time: now}); err != nil {
		return res, err
	}
	return res, a.w.setRow(statementKey(s.Name), &knownRow{ID: about, Seq: e.seq, Position: position})
}

// unused returns the first number from count on whose key has no row. The numbers in use have no gaps, so a
// few reads find their end.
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

// spaceOfEntry returns the key space of the statements whose journal entries have type t.
func spaceOfEntry(t registry.EntryType) (space byte, ok bool) {
	for i := range commands {
		if slices.Contains(commands[i].entries, t) {
			return commands[i].space, true
		}
	}
	return 0, false
}

// erasedSpaces returns the key spaces from which the erasure of a record removes rows, in that order. The
// order decides the running hash, so a change of it is a changed rule.
func erasedSpaces() []byte {
	spaces := []byte{spaceDisclosure, spaceStrand}
	for i := range commands {
		if commands[i].space != 0 {
			spaces = append(spaces, commands[i].space)
		}
	}
	return append(spaces, spaceOperation, spaceVersion, spaceSalt, spaceMove)
}
