package state

import (
	"encoding/binary"
	"sync/atomic"

	"github.com/dcann/dcann/internal/view"
)

// This file lets callers cache responses. Each record hashes to a version counter, which a commit increments when the record
// changes. A view.ChangeStamp lists the counters that a response depends on, and Store.IsStampCurrent checks whether they have
// changed.

// versionSlots is the number of version counters. They take 2 MiB, however many records there are. If two records share a slot, a
// change to one also invalidates the other's cached responses. The only cost of that is an extra read.
const versionSlots = 1 << 18

// policySlot is the counter for changes of the policy. Every stamp includes it.
const policySlot = versionSlots

// versionTable has the version counters. They start at 0 whenever the store is opened.
type versionTable [versionSlots + 1]atomic.Uint64

func newVersionTable() *versionTable { return new(versionTable) }

// slotOf returns the slot of a record. It uses bits of the digest, which is a hash already.
func slotOf(r ref) uint32 { return binary.BigEndian.Uint32(r[2:]) % versionSlots }

func (t *versionTable) bump(slot uint32) { t[slot].Add(1) }

func (t *versionTable) read(slot uint32) view.ChangeCounter {
	return view.ChangeCounter{Slot: slot, Value: t[slot].Load()}
}

// IsStampCurrent reports whether all records that the stamp covers are unchanged. It takes a few nanoseconds, without locks
// or allocations.
func (s *Store) IsStampCurrent(stamp view.ChangeStamp) bool { return stamp.IsCurrent(s.versions[:]) }
