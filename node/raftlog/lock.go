package raftlog

import (
	"context"
	"math"

	"golang.org/x/sync/semaphore"
)

// rwLock is a reader-writer lock whose waiters block on channels. A reader takes one slot of the semaphore, and a writer
// takes all of them.
//
// It replaces sync.RWMutex for the sake of tests: the lock may be held during a write to a hung disk, and a goroutine
// that waits for a sync.RWMutex keeps the fake clock of testing/synctest from advancing.
type rwLock struct{ slots *semaphore.Weighted }

func newRWLock() rwLock { return rwLock{semaphore.NewWeighted(math.MaxInt32)} }

func (l rwLock) RLock()   { _ = l.slots.Acquire(context.Background(), 1) }
func (l rwLock) RUnlock() { l.slots.Release(1) }
func (l rwLock) Lock()    { _ = l.slots.Acquire(context.Background(), math.MaxInt32) }
func (l rwLock) Unlock()  { l.slots.Release(math.MaxInt32) }
