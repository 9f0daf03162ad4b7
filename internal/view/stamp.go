package view

import (
	"sync/atomic"
)

// Version is the value that a counter had when it was read. A node increments the counter when one of its records changes.
type Version struct {
	Slot  uint32
	Value uint64
}

// Stamp records the versions of the records that an answer was built from. It is taken before the records are read,
// so a change during the read makes the answer out of date immediately. The zero Stamp is never current. A Stamp is
// valid only in this process, because the counters restart with it.
type Stamp struct {
	n      int        // number of counters in inline and more
	inline [4]Version // the first counters, stored without an allocation
	more   []Version
}

// Include adds x, unless it is among the first counters already.
func (st *Stamp) Include(x Version) {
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

// Current reports whether counters, indexed by slot, still have the values in st. It takes no lock, and allocates nothing.
func (st *Stamp) Current(counters []atomic.Uint64) bool {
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
