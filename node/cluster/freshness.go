package cluster

import (
	"fmt"
	"sync/atomic"
	"time"
)

// freshness says how old this node's state is: everything that was acknowledged up to asOf is in it.
type freshness struct {
	asOf atomic.Pointer[instant] // nil: not known

	mu ctxMutex
	// Everything that was acknowledged until the moment at has an index of at most commit. That index is not
	// applied yet. If at is nil, there is no such note.
	at     atomic.Pointer[instant] // may be read without mu
	commit uint64
}

// noteFresh notes that everything acknowledged until t is applied.
func (f *freshness) noteFresh(t instant) {
	for {
		old := f.asOf.Load()
		if old != nil && t.steady <= old.steady || f.asOf.CompareAndSwap(old, &t) {
			return
		}
	}
}

// noteCommit notes that everything acknowledged until t has an index of at most commit. A note stays until
// its index is applied. If each new note replaced it, a busy node would never reach the index of any.
func (f *freshness) noteCommit(t instant, commit, applied uint64) {
	f.noteApplied(applied)
	if commit <= applied {
		f.noteFresh(t)
		return
	}
	f.mu.wait()
	defer f.mu.unlock()
	if f.at.Load() == nil {
		f.at.Store(&t)
		f.commit = commit
	}
}

// noteApplied compares the note of noteCommit with the applied index. follow calls it at each tick.
func (f *freshness) noteApplied(applied uint64) {
	f.mu.wait()
	at := f.at.Load()
	reached := at != nil && f.commit <= applied
	if reached {
		f.at.Store(nil)
	}
	f.mu.unlock()
	if reached {
		f.noteFresh(*at)
	}
}

// backlog returns an error if an entry that the leader has long committed is not applied here, whatever the cause.
// now is an instant.steady.
func (f *freshness) backlog(now time.Duration) error {
	if at := f.at.Load(); at != nil && now-at.steady > MaxContactAge {
		return fmt.Errorf("this node lacks entries that were committed %s ago", (now - at.steady).Round(time.Second))
	}
	return nil
}
