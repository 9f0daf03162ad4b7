package cluster

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/node/state"
)

func TestBatchingDelaysWritesOnlyUnderLoad(t *testing.T) {
	tests := []struct {
		name      string
		expected  int
		parseTime time.Duration // how long the other writes stay in the backlog (they are never submitted)
		want      time.Duration
	}{
		{"a lone write", 0, 0, 0},
		{"a few others", smallBacklog, time.Hour, 0},
		{"a backlog that ends", smallBacklog + 1, 7 * time.Millisecond, 7 * time.Millisecond},
		{"a backlog that stays", smallBacklog + 1, time.Hour, backlogWait},
	}
	inBubble(t, func(t *testing.T) {
		for _, test := range tests {
			n := startIdle(t)
			for range test.expected {
				defer time.AfterFunc(test.parseTime, n.AnnouncePendingWrite()).Stop()
			}

			_, op := newPassport()
			began := time.Now()
			if _, err := n.Submit(t.Context(), op); err != nil {
				t.Fatal(err)
			}
			const appendTime = time.Millisecond // the delay in quickFile.StoreLogs
			if waited := time.Since(began) - appendTime; waited != test.want {
				t.Errorf("%s: the write waited %v, want %v", test.name, waited, test.want)
			}
		}
	})
}

// Writes finish their signature checks one at a time, more slowly than Raft commits them. The proposer must still collect them
// into one batch.
func TestBackloggedWritesAreProposedInOneBatch(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := startIdle(t)
		var checks []func()
		for range 2 * backlogBatch {
			checks = append(checks, n.AnnouncePendingWrite())
		}

		before := n.Status()
		var writers sync.WaitGroup
		defer writers.Wait()
		for _, parsed := range checks[:backlogBatch] {
			parsed()
			_, op := newPassport()
			writers.Go(func() {
				if _, err := n.Submit(t.Context(), op); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		checks[backlogBatch]()
		synctest.Wait()

		after := n.Status()
		batches := after.Batches - before.Batches
		commands := after.Commands - before.Commands
		if batches != 1 || commands != backlogBatch {
			t.Errorf("%d commands went out at once in %d batches, want %d in one", commands, batches, backlogBatch)
		}
	})
}

func TestInvalidForwardedWriteIsRemovedFromBacklog(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		n := startIdle(t)
		request := submitRequest{Kind: state.OperationCommand, Bytes: []byte("no operation"), Left: time.Second}
		if _, err := n.writes.handleSubmit(t.Context(), request); err == nil {
			t.Fatal("the leader has taken an invalid write")
		}
		if left := n.writes.proposer.backlog.writes.Load(); left != 0 {
			t.Errorf("the backlog has %d writes, want none", left)
		}
	})
}

// startIdle starts a single-node cluster, and advances virtual time until its startup entries are done.
func startIdle(t *testing.T) *Cluster {
	n := start(t, t.TempDir(), nil)
	time.Sleep(time.Second)
	synctest.Wait()
	return n.Cluster
}
