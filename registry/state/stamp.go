package state

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

// versionSlots is the size of the version table: 2 MiB, however many records there are. If two records share
// a slot, a change of one also invalidates cached answers about the other. That costs a read and does no
// harm.
const versionSlots = 1 << 18

// everything is the slot for changes of the policy. Every stamp includes it.
const policySlot = versionSlots

// versionTable counts the changes of records since the node started. The slot is a hash of the identifier.
type versionTable [versionSlots + 1]atomic.Uint64

func newVersionTable() *versionTable { return new(versionTable) }

// slotOf returns the slot of a record. It uses bits of the digest, which is a hash already.
func slotOf(r ref) uint32 { return binary.BigEndian.Uint32(r[2:]) % versionSlots }

func (t *versionTable) bump(slot uint32) { t[slot].Add(1) }

type slotVersion struct {
	slot    uint32
	version uint64
}

// Stamp says which versions of which records an answer was made from. It is taken before the records are
// read. So if a record changes during the read, the answer is out of date at once. The zero Stamp is never
// current. A Stamp is valid only in this process, because versions begin anew with each start.
type Stamp struct {
	n      int
	inline [4]slotVersion
	more   []slotVersion // beyond what inline can hold
}

// include adds x, unless inline has it already.
func (st *Stamp) include(x slotVersion) {
	for _, y := range st.inline[:min(st.n, len(st.inline))] {
		if x == y {
			return
		}
	}
	if st.n < len(st.inline) {
		st.inline[st.n] = x
	} else {
		st.more = append(st.more, x)
	}
	st.n++
}

// look returns the present version of a slot.
func (t *versionTable) read(slot uint32) slotVersion { return slotVersion{slot, t[slot].Load()} }

// Current reports whether everything that the answer was made from is unchanged. It takes a few nanoseconds,
// without locks or allocations.
func (s *Store) Current(st Stamp) bool {
	if st.n == 0 {
		return false
	}
	for _, x := range st.inline[:min(st.n, len(st.inline))] {
		if s.versions[x.slot].Load() != x.version {
			return false
		}
	}
	for _, x := range st.more {
		if s.versions[x.slot].Load() != x.version {
			return false
		}
	}
	return true
}

// snapshots counts Pebble's open snapshots by generation, so that CompactErased can wait for the snapshots
// that can still read erased data.
type snapshots struct {
	mu  sync.Mutex
	gen *sync.WaitGroup
}

type snapshot struct {
	*pebble.Snapshot
	gen *sync.WaitGroup
}

// snapshot opens a consistent view of all rows. Close it soon: it holds up CompactErased.
func (s *Store) snapshot() snapshot {
	s.snaps.mu.Lock()
	defer s.snaps.mu.Unlock()
	if s.snaps.gen == nil {
		s.snaps.gen = new(sync.WaitGroup)
	}
	s.snaps.gen.Add(1)
	return snapshot{s.db.NewSnapshot(), s.snaps.gen}
}

func (s snapshot) close() {
	_ = s.Snapshot.Close() // fails only if it was closed before
	s.gen.Done()
}

// older returns a group that is done when all snapshots open now are closed.
func (s *snapshots) older() *sync.WaitGroup {
	s.mu.Lock()
	defer s.mu.Unlock()
	gen := s.gen
	s.gen = nil
	if gen == nil {
		gen = new(sync.WaitGroup)
	}
	return gen
}
