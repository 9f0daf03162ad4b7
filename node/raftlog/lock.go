package raftlog

import (
	"context"
	"math"

	"golang.org/x/sync/semaphore"
)

// rwLock is like sync.RWMutex, but its callers wait on channels. A holder may wait for a disk that hangs, and a
// goroutine that waits for a sync.RWMutex stops the clock of testing/synctest.
type rwLock struct{ slots *semaphore.Weighted }

func newRWLock() rwLock { return rwLock{semaphore.NewWeighted(math.MaxInt32)} }

func (l rwLock) RLock()   { _ = l.slots.Acquire(context.Background(), 1) }
func (l rwLock) RUnlock() { l.slots.Release(1) }
func (l rwLock) Lock()    { _ = l.slots.Acquire(context.Background(), math.MaxInt32) }
func (l rwLock) Unlock()  { l.slots.Release(math.MaxInt32) }
