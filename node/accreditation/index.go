package accreditation

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
)

// LookAlikeIndex finds organisations with a similar name or the same LEI. It is immutable.
type LookAlikeIndex struct {
	listed   keyTable
	newer    keyTable             // the entries passed to WithOverrides
	replaced map[registry.ID]bool // the organisations that have an entry in the "newer" table
}

// NewLookAlikeIndex indexes the entries. A search returns established organisations before applicants, so that a flood of
// applicants cannot push the organisation that they imitate out of the results.
func NewLookAlikeIndex(entries []*Entry) LookAlikeIndex {
	return LookAlikeIndex{listed: newKeyTable(entries)}
}

// WithOverrides returns a copy of x that also has the entries in "newer". Each of these replaces any original entry for the same
// organisation. The overrides of any earlier call are discarded. The cost does not depend on the size of x.
func (x LookAlikeIndex) WithOverrides(newer []*Entry) LookAlikeIndex {
	x.newer = newKeyTable(newer)
	x.replaced = make(map[registry.ID]bool, len(newer))
	for _, e := range newer {
		x.replaced[e.ID] = true
	}
	return x
}

// FindLookAlikes returns up to maxAlike look-alikes of e, with applicants last.
func (x LookAlikeIndex) FindLookAlikes(e *Entry) (found []LookAlike) {
	keys := keysOf(e)
	matches := make([][]*Entry, len(keys))
	for i, key := range keys {
		matches[i] = append(x.newer.find(key, nil), x.listed.find(key, x.replaced)...)
	}

	for _, examined := range []bool{true, false} {
		for i, key := range keys {
			for _, other := range matches[i] {
				if other.ID == e.ID || examined == IsApplicant(other.Accreditation) {
					continue
				}
				if len(found) < maxAlike && !slices.ContainsFunc(found, func(a LookAlike) bool { return a.ID == other.ID }) {
					by, _, _ := strings.Cut(key, ":")
					found = append(found, LookAlike{other.ID, other.Name, other.Accreditation.Status, by})
				}
			}
		}
	}
	return found
}

// keyTable looks up entries by the keys from keysOf. A name has about as many keys as letters, so the table stores only the keys'
// hashes. The seed is random, so nobody can choose names whose hashes collide.
type keyTable struct {
	seed    maphash.Seed
	entries []*Entry // with applicants last
	rows    []keyRow // sorted by hash, and then by entry
}

type keyRow struct {
	hash  uint64
	entry int // index in keyTable.entries
}

func compareKeyRows(a, b keyRow) int {
	if a.hash != b.hash {
		return cmp.Compare(a.hash, b.hash)
	}
	return cmp.Compare(a.entry, b.entry)
}

func newKeyTable(all []*Entry) keyTable {
	t := keyTable{seed: maphash.MakeSeed()}
	for _, applicants := range []bool{false, true} {
		for _, e := range all {
			if IsApplicant(e.Accreditation) == applicants {
				t.entries = append(t.entries, e)
			}
		}
	}

	for i, e := range t.entries {
		for _, key := range keysOf(e) {
			t.rows = append(t.rows, keyRow{maphash.String(t.seed, key), i})
		}
	}

	slices.SortFunc(t.rows, compareKeyRows)
	t.rows = slices.Compact(t.rows) // a double letter produces the same key twice
	return t
}

// find returns the first entries that have the given key, except those in "skip". It returns up to maxAlike+1 entries, because
// the results may include the entry that is being looked up.
func (t keyTable) find(key string, skip map[registry.ID]bool) (found []*Entry) {
	if len(t.rows) == 0 {
		return nil
	}

	hash := maphash.String(t.seed, key)
	first, _ := slices.BinarySearchFunc(t.rows, keyRow{hash: hash}, compareKeyRows)
	for _, row := range t.rows[first:] {
		if row.hash != hash || len(found) > maxAlike {
			break
		}
		if e := t.entries[row.entry]; !skip[e.ID] {
			found = append(found, e)
		}
	}
	return found
}
