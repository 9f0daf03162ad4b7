package startup

import (
	"maps"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/node/peerrpc"
)

// HighWaterMark identifies the last Raft entry that a node has applied. An applied entry is committed, so the node held it
// durably and must never lose it. If a node's data end before its high-water mark, they were rolled back to an older copy, for
// example to a disk snapshot. A node may legitimately start afresh, as when it rejoins with an empty disk. A fresh start begins a
// new generation of the node's data, and the high-water marks of older generations do not apply.
type HighWaterMark struct {
	Generation uint64 `cbor:"1,keyasint"` // the Raft term in which this generation of the node's data began
	Index      uint64 `cbor:"2,keyasint"`
	Term       uint64 `cbor:"3,keyasint"` // term of the entry at Index
}

// Before reports whether r precedes the given mark: r has an older generation, or the same generation and a lower index.
func (r HighWaterMark) Before(other HighWaterMark) bool {
	return r.Generation < other.Generation || r.Generation == other.Generation && r.Index < other.Index
}

// HighWaterMarks records the high-water mark of each member, so that the peers notice when a member restarts with an older
// copy of its data.
//
// The leader collects the marks from the members' reports, and returns all marks in each reply. Each node saves the marks in a
// small file, so that they survive a simultaneous restart of all nodes. Safe for concurrent use.
type HighWaterMarks struct {
	path string

	mu    sync.Mutex
	marks map[string]HighWaterMark // by node name
	dirty bool                     // the file is out of date
}

// highWaterFile is the file beside the Raft log that stores the high-water marks.
const highWaterFile = "reach"

// readHighWaterMarks loads the high-water marks from dir. An unreadable file is treated as empty. That does not endanger this
// node's own data, because the marks are used only to check other nodes.
func readHighWaterMarks(dir string) *HighWaterMarks {
	r := &HighWaterMarks{path: filepath.Join(dir, highWaterFile), marks: make(map[string]HighWaterMark)}
	data, err := os.ReadFile(r.path)
	if err != nil {
		return r
	}
	if err := peerrpc.Decode(data, &r.marks); err != nil {
		r.marks = make(map[string]HighWaterMark)
	}
	return r
}

// Merge records the given high-water marks, by node name. It ignores a mark that is not newer than the node's recorded one.
func (r *HighWaterMarks) Merge(marksByNode map[string]HighWaterMark) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for name, mark := range marksByNode {
		old, known := r.marks[name]
		newer := known && old.Before(mark)
		hasRoom := !known && len(r.marks) < maxLearnedPeers
		if newer || hasRoom {
			r.marks[name] = mark
			r.dirty = true
		}
	}
}

// Get returns the recorded high-water mark of a node, or the zero value if there is none.
func (r *HighWaterMarks) Get(nodeName string) HighWaterMark {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.marks[nodeName]
}

// PruneToMembers forgets the high-water marks of nodes that are not among the given members, and returns a copy of the rest.
func (r *HighWaterMarks) PruneToMembers(members raft.Configuration) map[string]HighWaterMark {
	r.mu.Lock()
	defer r.mu.Unlock()

	maps.DeleteFunc(r.marks, func(name string, _ HighWaterMark) bool { return !IsMember(members, name) })
	return maps.Clone(r.marks)
}

// Save writes the marks to their file if they have changed. If that fails, for example on a full disk, the next call tries again.
func (r *HighWaterMarks) Save() {
	r.mu.Lock()
	data, err := peerrpc.Encode(r.marks)
	dirty := r.dirty
	r.dirty = false
	r.mu.Unlock()

	if !dirty || err != nil {
		return
	}
	if err := vfsutil.ReplaceFile(r.path, data, 0o600); err != nil {
		r.mu.Lock()
		r.dirty = true
		r.mu.Unlock()
	}
}

// OwnHighWaterMark returns this node's current high-water mark.
func (d *NodeStorage) OwnHighWaterMark() HighWaterMark {
	index, term := d.State.AppliedIndexAndTerm()
	return HighWaterMark{Generation: d.own.Generation, Index: index, Term: term}
}

// CoversHighWaterMark reports whether this node's data still reach the high-water mark that a peer has recorded for this node. An
// entry in the Raft log counts as part of the data even if it is not applied yet.
func (d *NodeStorage) CoversHighWaterMark(recordedByPeer HighWaterMark) bool {
	switch index, _ := d.State.AppliedIndexAndTerm(); {
	case d.own.Generation != recordedByPeer.Generation:
		return d.own.Generation > recordedByPeer.Generation // a newer generation means a fresh start, and an older one means a rollback
	case recordedByPeer.Index <= index:
		return true
	}

	var l raft.Log
	return d.Log.GetLog(recordedByPeer.Index, &l) == nil && l.Term == recordedByPeer.Term
}
