package replay

import (
	"cmp"
	"slices"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/trash"
)

// This file replays the deletions and undeletions of a single file from the journal. The store may have lost these events, for
// example in a restore. A file has at most one live version, and any number of deleted or overwritten versions in the trash.
//
// Events are ordered by a counter that rises within the holder's account. Each journal entry carries such a counter. Each version
// stores the counter of its upload in File.Counter, and the counter of its last delete or undelete in File.Act.

// fileHistory decides which version of a file is live. Several gates may replay their journals one after another, and the result
// must not depend on their order. To ensure that, each replay saves its findings in the versions' rows, where the next replay
// reads them.
//
// The current version is the one that was most recently stored, deleted or undeleted. It is the only candidate for being live. An
// entry may name a version that is still in the store. Such an entry affects only that version, and only if the entry is newer
// than the version's last change.
//
// The current version also substitutes for newer versions that the store has lost. For example, the store has only v1, while the
// holder went on to write v2 and then deleted v2. The replay moves v1 to the trash instead of v2, and marks v1 with
// rows.TrashItem.Instead. If a later entry undeletes v2, then v1 comes back.
type fileHistory struct {
	versions []*pastVersion           // the live version, if there is one, comes first
	lost     rows.LostVersionCounters // the counters of the newest delete and undelete among the lost versions
}

type pastVersion struct {
	key     string // the key in the trash; empty for the live version
	row     rows.TrashItem
	wanted  bool // true if the holder has not deleted this version
	changed bool // the row must be written back
}

// counter returns the counter of the version's last upload, delete or undelete.
func (v *pastVersion) counter() int64 { return max(v.row.File.AccountCounterAtWrite(), v.row.File.Act) }

// readHistory reads the live file at the given location, and the trashed versions with the given keys.
func readHistory(t *rows.Txn, at rows.FileLocation, keys []string) *fileHistory {
	h := new(fileHistory)
	if live := t.File(at); live != nil {
		h.versions = append(h.versions, &pastVersion{row: rows.TrashItem{File: *live}, wanted: true})
	}
	for _, key := range keys {
		if d := (rows.TrashItem{}); t.Get(key, &d) {
			h.versions = append(h.versions, &pastVersion{key: key, row: d, wanted: d.Instead})
		}
	}

	for _, v := range h.versions {
		if l := v.row.File.Lost; l != nil {
			h.lost = rows.LostVersionCounters{Delete: max(h.lost.Delete, l.Delete), Undelete: max(h.lost.Undelete, l.Undelete)}
		}
	}
	return h
}

// The apply method makes the changes for one delete or undelete, in memory only.
func (h *fileHistory) apply(a journal.Entry) {
	i := slices.IndexFunc(h.versions, func(v *pastVersion) bool { return v.row.File.Blob == a.Version })
	switch {
	case i < 0 && a.Kind == journal.EntryDelete: // a version that the store has lost
		h.lost.Delete = max(h.lost.Delete, a.Counter)
	case i < 0: // an undelete of a lost version
		h.lost.Undelete = max(h.lost.Undelete, a.Counter)
	case h.versions[i].counter() < a.Counter:
		v := h.versions[i]
		v.row.File.Act = a.Counter
		v.wanted = a.Kind == journal.EntryUndelete
		v.changed = true
	}
}

// The current method returns the only version that may be live. That is normally the version with the highest counter. If this
// replay has not changed that version, an existing live version takes priority. The reason is that an earlier release may have
// undeleted the live version without raising its counter.
func (h *fileHistory) current() *pastVersion {
	latest := slices.MaxFunc(h.versions, func(a, b *pastVersion) int { return cmp.Compare(a.counter(), b.counter()) })
	if !latest.changed && h.versions[0].key == "" {
		return h.versions[0]
	}
	return latest
}

// The store method writes the versions back, and reports whether the live version changed.
func (h *fileHistory) store(t *rows.Txn, at rows.FileLocation, tr *trash.Bin) (changed bool) {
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
			t.Put(rows.PrefixFile+at.RelativeURLPath(), v.row.File)
		} else if v.changed {
			v.row.Instead = v.wanted
			t.Put(v.key, v.row)
		}
	}

	// The file is live unless the holder has deleted the current version, or the newest event is the deletion of a lost version.
	//
	// The calls of ReplaceFileWithoutJournal below pass zeros, because total usage does not change and there is no deletion
	// counter to record.
	lostDeleteIsNewest := h.lost.Delete > max(current.counter(), h.lost.Undelete)
	live := current.wanted && !lostDeleteIsNewest
	switch {
	case live && current.key != "" && t.CheckNameConflict(at) == nil: // bring the current version back from the trash
		t.Delete(current.key)
		tr.ReplaceFileWithoutJournal(t, at, &current.row.File, rows.Usage{}, 0)
		return true
	case !live && h.versions[0].key == "": // move the live version to the trash
		key := tr.ReplaceFileWithoutJournal(t, at, nil, rows.Usage{}, 0)
		d := rows.TrashItem{}
		if current.key == "" && current.wanted && t.Get(key, &d) {
			d.Instead = true
			t.Put(key, d)
		}
		return true
	}
	return false
}
