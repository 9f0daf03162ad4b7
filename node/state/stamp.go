package state

import (
	"encoding/binary"
	"sync/atomic"
)

// This file lets callers cache answers. Each record hashes to a version counter, which a commit increments when the
// record changes. A Stamp lists the counters that an answer depends on, and Store.Current compares them.

// versionSlots is the number of version counters. They take 2 MiB, however many records there are. If two records
// share a slot, a change of one also invalidates cached answers about the other, which only costs a read.
const versionSlots = 1 << 18

// policySlot is the counter for changes of the policy. Every stamp includes it.
const policySlot = versionSlots

// versionTable has the version counters. They start at 0 whenever the store is opened.
type versionTable [versionSlots + 1]atomic.Uint64

func newVersionTable() *versionTable { return new(versionTable) }

// slotOf returns the slot of a record. It uses bits of the digest, which is a hash already.
func slotOf(r ref) uint32 { return binary.BigEndian.Uint32(r[2:]) % versionSlots }

func (t *versionTable) bump(slot uint32) { t[slot].Add(1) }

// slotVersion is the value that a counter had when it was read.
type slotVersion struct {
	slot    uint32
	version uint64
}

// Stamp records the versions of the records that an answer was built from. It is taken before the records are read,
// so a change during the read makes the answer out of date immediately. The zero Stamp is never current. A Stamp is
// valid only in this process, because the counters restart with it.
type Stamp struct {
	n      int            // number of counters in inline and more
	inline [4]slotVersion // the first counters, stored without an allocation
	more   []slotVersion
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

// read returns the current version of a slot.
func (t *versionTable) read(slot uint32) slotVersion { return slotVersion{slot, t[slot].Load()} }

// Current reports whether all records that the stamp covers are unchanged. It takes a few nanoseconds, without locks
// or allocations.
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
