package cluster

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/begin"
)

// replication watches the messages that Raft sends as a leader. Safe for concurrent use.
type replication struct {
	*core
	silent atomic.Uint64 // the term in which this leader has fallen silent
	fault  lastError     // of the last check

	mu sync.Mutex
	to map[raft.ServerID]*flow
}

// flow is the replication to one node in one term.
type flow struct {
	term       uint64
	heartbeats atomic.Uint64             // answered
	sent       atomic.Pointer[time.Time] // when the entries under way were sent; nil if there are none
	failed     atomic.Bool               // the last entries were lost or rejected, so Raft backs off
	lost       atomic.Pointer[time.Time] // since when all entries have gone unanswered; nil if the last were answered
}

func (r *replication) flow(id raft.ServerID, term uint64) *flow {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.to[id]
	if f != nil && f.term == term {
		return f
	}
	next := &flow{term: term}
	if f == nil || f.term < term {
		r.to[id] = next
	}
	return next
}

// flows reports whether Raft could send the node an entry at once. If it could not, a leadership transfer to that
// node would wait, and a second one would hang.
func (r *replication) flows(name string, term uint64) bool {
	f := r.flow(raft.ServerID(name), term)
	since := f.sent.Load()
	return !f.failed.Load() && (since == nil || time.Since(*since) < r.cfg.HeartbeatTimeout)
}

// check returns an error if this node leads, and its entries have reached no majority for Config.LogStall. Heartbeats
// and pings may pass all the same, as on a link that drops large packets.
func (r *replication) check() error {
	if r.raft.State() != raft.Leader {
		return nil
	}
	voters := begin.VotersAmong(r.members())
	term := r.raft.CurrentTerm()
	var missed []string
	for _, name := range voters {
		if since := r.flow(raft.ServerID(name), term).lost.Load(); since != nil && time.Since(*since) > r.cfg.LogStall {
			missed = append(missed, name)
		}
	}
	if len(missed) <= (len(voters)-1)/2 {
		return nil
	}
	return fmt.Errorf("node %s gets no response to its Raft entries from the voters %s: check the disks of those voters, "+
		"and the MTU of the network between the nodes",
		r.cfg.Name, strings.Join(missed, ", "))
}

// awaitReturn waits until a node answers a heartbeat, or needs no entries from this one. Raft doubles its pause
// after each failure, up to 10 s. With this wait, a node's whole absence counts as one failure.
func (r *replication) awaitReturn(id raft.ServerID, f *flow) {
	for before := f.heartbeats.Load(); f.heartbeats.Load() == before; {
		select {
		case <-time.After(r.cfg.HeartbeatTimeout / 5):
		case <-r.quit:
			return
		}
		<-r.started
		if r.raft.State() != raft.Leader || r.raft.CurrentTerm() != f.term || !begin.IsMember(r.members(), string(id)) {
			return
		}
	}
}

var errSilent = errors.New("this leader is unhealthy, and has stopped sending Raft messages so that another node takes over")

// AppendEntries implements raft.Transport.
func (f *messageFilter) AppendEntries(id raft.ServerID, target raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	if f.replication.silent.Load() == q.Term {
		return errSilent
	}
	to := f.replication.flow(id, q.Term)
	if heartbeat := q.PrevLogEntry == 0 && len(q.Entries) == 0; heartbeat {
		err := f.Transport.AppendEntries(id, target, q, a)
		if err == nil {
			to.heartbeats.Add(1)
		}
		return err
	}
	to.sent.Store(new(time.Now()))
	err := f.Transport.AppendEntries(id, target, q, a)
	to.failed.Store(err != nil || !a.Success)
	sent := to.sent.Swap(nil)
	if err == nil {
		to.lost.Store(nil)
		return nil
	}
	to.lost.CompareAndSwap(nil, sent)
	f.replication.awaitReturn(id, to)
	return err
}

// TimeoutNow implements raft.Transport. It waits for one election time-out, since Raft refuses writes meanwhile.
func (f *messageFilter) TimeoutNow(id raft.ServerID, target raft.ServerAddress, q *raft.TimeoutNowRequest, _ *raft.TimeoutNowResponse) error {
	answer := make(chan error, 1)
	go func() { answer <- f.Transport.TimeoutNow(id, target, q, new(raft.TimeoutNowResponse)) }() // the transport's time-out ends it
	select {
	case err := <-answer:
		return err
	case <-time.After(f.cfg.HeartbeatTimeout):
		return fmt.Errorf("node %s does not answer", id)
	}
}
