package view

import (
	"sync/atomic"
)

// ChangeCounter is the value of one counter at one time. A node keeps an array of counters, and maps each record to a slot in
// that array. When a record changes, the node increments the counter in the record's slot.
type ChangeCounter struct {
	Slot  uint32
	Value uint64
}

// ChangeStamp holds the change counters of the records that a response was built from. The stamp is taken before the records are
// read, so a change during the read immediately invalidates the response. The zero ChangeStamp is never current. A ChangeStamp is
// valid only in this process, because the counters are reset by a restart.
type ChangeStamp struct {
	n      int              // total number of counters in the fields "inline" and "more"
	inline [4]ChangeCounter // the first counters, stored without an allocation
	more   []ChangeCounter
}

// AddCounter adds counter to the stamp, unless counter is already in st.inline.
func (st *ChangeStamp) AddCounter(counter ChangeCounter) {
	for _, y := range st.inline[:min(st.n, len(st.inline))] {
		if counter == y {
			return
		}
	}

	if st.n < len(st.inline) {
		st.inline[st.n] = counter
	} else {
		st.more = append(st.more, counter)
	}
	st.n++
}

// IsCurrent reports whether the counters, indexed by slot, still have the values recorded in st. It neither locks nor allocates.
func (st *ChangeStamp) IsCurrent(counters []atomic.Uint64) bool {
	if st.n == 0 {
		return false
	}

	for _, x := range st.inline[:min(st.n, len(st.inline))] {
		if counters[x.Slot].Load() != x.Value {
			return false
		}
	}
	for _, x := range st.more {
		if counters[x.Slot].Load() != x.Value {
			return false
		}
	}
	return true
}
