package begin

import (
	"maps"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/files"
)

// Reach is how far the data of a node reached at some moment: the last applied entry, in one life of the
// node. What is applied was committed, so the node held it durably then and must hold it forever.
type Reach struct {
	Since uint64 `cbor:"1,keyasint"` // the generation
	Index uint64 `cbor:"2,keyasint"`
	Term  uint64 `cbor:"3,keyasint"` // of the entry at Index
}

// Before reports whether r is from an earlier moment than later.
func (r Reach) Before(later Reach) bool {
	return r.Since < later.Since || r.Since == later.Since && r.Index < later.Index
}

// Reaches records how far the data of each member reached, so that the others notice when a member comes back
// with an older copy of its data (DESIGN 9, rule 7).
//
// The leader learns this from the members' reports, and sends it to all members with each answer. It is kept
// in a small file, because all nodes may start at the same time. Safe for concurrent use.
type Reaches struct {
	path string

	mu    sync.Mutex
	of    map[string]Reach
	dirty bool // the file is out of date
}

// reachFile is the name of the file, beside the Raft log.
const reachFile = "reach"

// readReaches reads the file in dir. A file that cannot be read counts as empty, since it only helps other
// nodes.
func readReaches(dir string) *Reaches {
	r := &Reaches{path: filepath.Join(dir, reachFile), of: make(map[string]Reach)}
	data, err := os.ReadFile(r.path)
	if err != nil {
		return r
	}
	if err := calls.Decode(data, &r.of); err != nil {
		r.of = make(map[string]Reach)
	}
	return r
}

// Note stores every entry of the map all that is newer than the known one.
func (r *Reaches) Note(all map[string]Reach) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for name, mark := range all {
		old, known := r.of[name]
		newer := known && old.Before(mark)
		hasRoom := !known && len(r.of) < maxToldNodes
		if newer || hasRoom {
			r.of[name] = mark
			r.dirty = true
		}
	}
}

// Known returns how far the data of a node reached at least; zero if that is not known.
func (r *Reaches) Known(name string) Reach {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.of[name]
}

// All returns a copy, after it has dropped the nodes that are no longer members.
func (r *Reaches) All(members raft.Configuration) map[string]Reach {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.of, func(name string, _ Reach) bool { return !IsMember(members, name) })
	return maps.Clone(r.of)
}

// Save writes the file if it is out of date. If that fails, for example on a full disk, the next call tries
// again.
func (r *Reaches) Save() {
	r.mu.Lock()
	data, err := calls.Encode(r.of)
	dirty := r.dirty
	r.dirty = false
	r.mu.Unlock()
	if !dirty || err != nil {
		return
	}
	if err := files.Replace(r.path, data, 0o600); err != nil {
		r.mu.Lock()
		r.dirty = true
		r.mu.Unlock()
	}
}

// OwnReach returns how far this node's own data reach.
func (d *Data) OwnReach() Reach {
	index, term := d.State.Applied()
	return Reach{Since: d.own.Since, Index: index, Term: term}
}

// StillReaches reports whether this node's data still reach as far as another node knows that they did.
// Entries in the log count even if they are not applied yet.
func (d *Data) StillReaches(known Reach) bool {
	switch index, _ := d.State.Applied(); {
	case d.own.Since != known.Since:
		return d.own.Since > known.Since
	case known.Index <= index:
		return true
	}
	var l raft.Log
	return d.Log.GetLog(known.Index, &l) == nil && l.Term == known.Term
}
