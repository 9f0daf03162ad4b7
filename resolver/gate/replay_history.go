package gate

import (
	"cmp"
	"slices"
)

// fileHistory decides which version of a file is live, when deletes and undeletes are replayed from a journal into a store
// that may have lost some versions. The result must not depend on the order of the journals, so all of its inputs are kept
// in the rows.
//
// The rules are:
//
//   - An entry for a version that the store has changes only that version, and only if it is that version's newest entry.
//   - The version that was most recently stored, deleted or undeleted is the current one.
//   - The current version substitutes for newer versions that the store has lost. If the newest entry for those is a
//     delete, the current version goes into the trash. An undelete of a lost version brings it back.
type fileHistory struct {
	versions []*pastVersion // the live version, if there is one, comes first
	lost     lostCounters
}

type pastVersion struct {
	key     string // the key in the trash; empty for the live version
	row     trashItem
	wanted  bool // the holder has not deleted this very version
	changed bool // the row must be written back
}

// counter returns the account's counter at the version's last store, delete or undelete.
func (v *pastVersion) counter() int64 { return max(v.row.File.storedCounter(), v.row.File.Act) }

// readHistory reads the live file at a target, and its versions in the trash under keys.
func readHistory(t *txn, at target, keys []string) *fileHistory {
	h := new(fileHistory)
	if live := t.file(at); live != nil {
		h.versions = append(h.versions, &pastVersion{row: trashItem{File: *live}, wanted: true})
	}
	for _, key := range keys {
		if d := (trashItem{}); t.get(key, &d) {
			h.versions = append(h.versions, &pastVersion{key: key, row: d, wanted: d.Instead})
		}
	}

	for _, v := range h.versions {
		if l := v.row.File.Lost; l != nil {
			h.lost = lostCounters{max(h.lost.Delete, l.Delete), max(h.lost.Undelete, l.Undelete)}
		}
	}
	return h
}

// apply applies one delete or undelete, in memory.
func (h *fileHistory) apply(a journalEntry) {
	i := slices.IndexFunc(h.versions, func(v *pastVersion) bool { return v.row.File.Blob == a.version })
	switch {
	case i < 0 && a.kind == entryDelete: // a version that the store has lost
		h.lost.Delete = max(h.lost.Delete, a.counter)
	case i < 0:
		h.lost.Undelete = max(h.lost.Undelete, a.counter)
	case h.versions[i].counter() < a.counter:
		v := h.versions[i]
		v.row.File.Act = a.counter
		v.wanted = a.kind == entryUndelete
		v.changed = true
	}
}

// current returns the current version. The live version stays current unless a replayed entry says otherwise, because
// earlier releases kept no counters.
func (h *fileHistory) current() *pastVersion {
	latest := slices.MaxFunc(h.versions, func(a, b *pastVersion) int { return cmp.Compare(a.counter(), b.counter()) })
	if !latest.changed && h.versions[0].key == "" {
		return h.versions[0]
	}
	return latest
}

// store writes the versions back, and reports whether that has changed which version is live.
func (h *fileHistory) store(t *txn, at target, tr *trash) (changed bool) {
	if len(h.versions) == 0 {
		return false
	}

	current := h.current()
	f := &current.row.File
	lostIsNewer := max(h.lost.Delete, h.lost.Undelete) > current.counter()
	if lostIsNewer && (f.Lost == nil || *f.Lost != h.lost) {
		f.Lost = &h.lost
		current.changed = true
	}

	for _, v := range h.versions {
		if v.changed && v.key == "" {
			t.put(prefixFile+at.route(), v.row.File)
		} else if v.changed {
			v.row.Instead = v.wanted
			t.put(v.key, v.row)
		}
	}

	live := current.wanted && h.lost.Delete <= max(current.counter(), h.lost.Undelete)
	switch {
	case live && current.key != "" && t.checkFolders(at) == nil: // bring the current version back from the trash
		t.delete(current.key)
		tr.swap(t, at, &current.row.File, usage{}, 0)
		return true
	case !live && h.versions[0].key == "": // move the live version to the trash
		key := tr.swap(t, at, nil, usage{}, 0)
		d := trashItem{}
		if current.key == "" && current.wanted && t.get(key, &d) {
			d.Instead = true
			t.put(key, d)
		}
		return true
	}
	return false
}
