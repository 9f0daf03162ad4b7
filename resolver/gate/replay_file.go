package gate

import (
	"cmp"
	"slices"
)

// history has the versions of one name while deletes and undeletes are replayed. The result must not depend on the order
// of the journals, so the rows keep all that it rests on:
//
//   - An act on a version that the store has changes only that version, and only if it is the latest such act.
//   - Of the versions, the one that was last stored, deleted or brought back is the current one.
//   - The current version stands in for newer ones that the store has lost. If the latest act on those is a delete, it
//     goes into the trash, and an undelete of a lost version brings it back.
type history struct {
	versions []*pastVersion
	lost     lostActs
}

type pastVersion struct {
	key     string // in the trash; empty for the live version
	row     deleted
	wanted  bool // she has not deleted this version itself
	changed bool
}

func (v *pastVersion) counter() int64 { return max(v.row.File.stored(), v.row.File.Act) }

func readHistory(t *rows, at target, keys []string) *history {
	h := new(history)
	if live := t.file(at); live != nil {
		h.versions = append(h.versions, &pastVersion{row: deleted{File: *live}, wanted: true})
	}
	for _, key := range keys {
		if d := (deleted{}); t.get(key, &d) {
			h.versions = append(h.versions, &pastVersion{key: key, row: d, wanted: d.Instead})
		}
	}
	for _, v := range h.versions {
		if l := v.row.File.Lost; l != nil {
			h.lost = lostActs{max(h.lost.Delete, l.Delete), max(h.lost.Undelete, l.Undelete)}
		}
	}
	return h
}

func (h *history) apply(a act) {
	i := slices.IndexFunc(h.versions, func(v *pastVersion) bool { return v.row.File.Blob == a.version })
	switch {
	case i < 0 && a.kind == actDelete:
		h.lost.Delete = max(h.lost.Delete, a.counter)
	case i < 0:
		h.lost.Undelete = max(h.lost.Undelete, a.counter)
	case h.versions[i].counter() < a.counter:
		v := h.versions[i]
		v.row.File.Act = a.counter
		v.wanted = a.kind == actUndelete
		v.changed = true
	}
}

// current returns the current version. The live one stays current unless a replayed act says otherwise, because earlier
// releases kept no counters.
func (h *history) current() *pastVersion {
	latest := slices.MaxFunc(h.versions, func(a, b *pastVersion) int { return cmp.Compare(a.counter(), b.counter()) })
	if !latest.changed && h.versions[0].key == "" {
		return h.versions[0]
	}
	return latest
}

// store writes the versions back, and reports whether the name now has another file, or none.
func (h *history) store(t *rows, at target, tr *trash) (changed bool) {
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
			t.put(files+at.route(), v.row.File)
		} else if v.changed {
			v.row.Instead = v.wanted
			t.put(v.key, v.row)
		}
	}
	live := current.wanted && h.lost.Delete <= max(current.counter(), h.lost.Undelete)
	switch {
	case live && current.key != "" && t.checkFolders(at) == nil:
		t.delete(current.key)
		tr.swap(t, at, &current.row.File, usage{}, 0)
		return true
	case !live && h.versions[0].key == "":
		key := tr.swap(t, at, nil, usage{}, 0)
		d := deleted{}
		if current.key == "" && current.wanted && t.get(key, &d) {
			d.Instead = true
			t.put(key, d)
		}
		return true
	}
	return false
}
