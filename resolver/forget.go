package resolver

import (
	"cmp"
	"hash/maphash"
	"sync"

	"github.com/dcann/dcann/registry"
)

// Forget makes the next Resolve of id ask its country. It drops the cached answer, also one that says that
// there is no such record, and a remembered failure of that record. A fetch that began before the call is
// neither cached nor shared with later callers.
//
// What was proved stays: counts, checkpoints, evidence, and where a passport lives. So does the pause of a
// whole country that does not answer (Options.Backoff). Without the answer, nothing stands in while the country
// cannot be reached (Options.MaxStale). Other processes on the same Cache may store an answer at any time.
//
// The error is an *Error of kind Invalid or CacheFailed.
func (r *Resolver) Forget(id registry.ID) error {
	if _, err := registry.ParseID(string(id)); err != nil {
		return errorf(Invalid, "%v", err)
	}
	// The Cache may be older than this process, so the first country and the last known one count too.
	home, err := r.home(id, nil)
	evictErr := r.answers.forget(id, id.Country(), home)
	return cmp.Or(evictErr, err)
}

// forgettings counts the calls of Forget. Identifiers share the slots, which only costs a fetch now and then.
type forgettings struct {
	seed  maphash.Seed
	slots [1 << 12]forgetting
}

type forgetting struct {
	mu    sync.RWMutex // held for reading while the outcome of a fetch is stored
	times uint64
}

func (f *forgettings) of(id registry.ID) *forgetting {
	return &f.slots[maphash.String(f.seed, string(id))%uint64(len(f.slots))]
}

// turn is the time between two calls of Forget for an identifier.
type turn struct {
	of    *forgetting
	times uint64
}

// turn returns the present turn of id.
func (f *forgettings) turn(id registry.ID) turn {
	slot := f.of(id)
	slot.mu.RLock()
	defer slot.mu.RUnlock()
	return turn{slot, slot.times}
}

// keep calls store, unless Forget was called since the turn began. Forget waits for store.
func (t turn) keep(store func()) {
	t.of.mu.RLock()
	defer t.of.mu.RUnlock()
	if t.of.times == t.times {
		store()
	}
}
