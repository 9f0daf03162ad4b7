package resolver

import (
	"cmp"
	"hash/maphash"
	"sync"

	"github.com/dcann/dcann/registry"
)

// Forget makes the next Resolve of recordID query the registry. It drops the record's history, the cached answer or proof of absence,
// and any cached failure. A fetch that began before the call is neither cached nor shared with later callers.
//
// Forget keeps the data that detects a rollback or fork of the log: proved entry counts, checkpoints and evidence. It also keeps
// the passport's current country, and the backoff of an unreachable country (Options.Backoff). Until the next successful fetch,
// the record has no stale fallback (Options.MaxStale). If other processes use the same Cache, they may still store an answer at
// any time.
//
// The error is an *Error of kind Invalid or CacheFailed.
func (r *Resolver) Forget(recordID registry.ID) error {
	if _, err := registry.ParseID(string(recordID)); err != nil {
		return errorf(Invalid, "%v", err)
	}

	// Answers are cached per country, and answerCache.forget covers only the countries that this process has contacted. An
	// earlier process may have used the same Cache, so also pass the identifier's country and the passport's last known country.
	home, err := r.home(recordID, nil)
	evictErr := r.answers.forget(recordID, recordID.Country(), home)
	return cmp.Or(evictErr, err)
}

// The type generations counts the calls of Forget per identifier, so that a fetch can tell whether Forget was called during the
// fetch. Identifiers are hashed to slots. A collision only causes an extra fetch.
type generations struct {
	seed  maphash.Seed
	slots [1 << 12]generationSlot
}

type generationSlot struct {
	mu     sync.RWMutex // held for reading while the outcome of a fetch is stored
	number uint64
}

func (f *generations) of(id registry.ID) *generationSlot {
	return &f.slots[maphash.String(f.seed, string(id))%uint64(len(f.slots))]
}

// generation is the value of an identifier's counter at one moment.
type generation struct {
	of     *generationSlot
	number uint64
}

func (f *generations) generation(id registry.ID) generation {
	slot := f.of(id)
	slot.mu.RLock()
	defer slot.mu.RUnlock()
	return generation{slot, slot.number}
}

// ifCurrent runs the callback, unless Forget was called since the generation was read. A concurrent Forget waits for the callback
// to return.
func (t generation) ifCurrent(store func()) {
	t.of.mu.RLock()
	defer t.of.mu.RUnlock()
	if t.of.number == t.number {
		store()
	}
}
