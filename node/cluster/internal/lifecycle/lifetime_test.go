package lifecycle

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// stoppedRaft returns a Raft instance that has shut down, but whose buffered request channels can still accept requests.
func stoppedRaft(t *testing.T) *raft.Raft {
	t.Helper()
	config := raft.DefaultConfig()
	config.LocalID = "n1"
	config.BatchApplyCh = true
	config.LogOutput = io.Discard

	store := raft.NewInmemStore()
	_, transport := raft.NewInmemTransport("n1")
	r, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Shutdown().Error(); err != nil {
		t.Fatal(err)
	}
	return r
}

// There is no explicit leak check, because synctest.Test fails if a goroutine is still blocked when the test ends.
func TestAwaitFutureLeaksNoGoroutineAfterClose(t *testing.T) {
	requests := map[string]func(*raft.Raft) raft.Future{
		"Apply":              func(r *raft.Raft) raft.Future { return r.Apply(nil, 0) },
		"VerifyLeader":       (*raft.Raft).VerifyLeader,
		"LeadershipTransfer": (*raft.Raft).LeadershipTransfer,
	}
	for name, request := range requests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stoppedRaft(t)
				life := New()

				// After a shutdown, Raft randomly either rejects a request or queues it and never completes it. Repeat to hit
				// both cases.
				for range 40 {
					life.Go(func() {
						err := life.AwaitFuture(context.Background(), request(r))
						if !errors.Is(err, raft.ErrRaftShutdown) {
							t.Errorf("got %v, want %v", err, raft.ErrRaftShutdown)
						}
					})
				}
				synctest.Wait()

				life.Close()
				life.WaitForGoroutines()
			})
		})
	}
}
