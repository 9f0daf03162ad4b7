package cluster

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/testkit"
)

// A guard is a safety check that this package adds to Raft. withAndWithoutGuard runs a test twice: first with the guard, and then
// without it (guardOff). The second run expects the failure that the guard prevents.

// A leader is writing an entry when it hears from a leader of the next term. The old leader must finish the write before it
// becomes a follower. If it adopted the new term at once, it would continue as if it had been elected in that term.
func TestLeaderFinishesAppendBeforeAdoptingNewerTerm(t *testing.T) {
	withAndWithoutGuard(t, func(t *testing.T, guardOff bool) {
		f := startCluster(t, 3, func(name string, c *Config) {
			longTimeouts(name, c)
			if guardOff {
				rewire(c, withoutRPCFilter)
			}
		})

		f.waitAllUp()
		f.createPassports("n1", 3)
		n1, n2 := f.makeLeader("n1"), f.server("n2").node()
		term := n1.raft.CurrentTerm()
		last := n1.raft.LastIndex()

		// Hold n1 in the middle of an append.
		releaseAppend := n1.blockAppends(t)
		_, op := newPassport()
		go func() { _ = f.tryWrite("n1", op, time.Second) }()
		testkit.Eventually(t, "n1 writes an entry", func() bool {
			index, err := n1.data.Log.LastIndex()
			return err == nil && index > last
		})

		// Send n1 a heartbeat for the next term that claims to come from n2.
		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n2"), Addr: []byte(addressOf("n2"))}
		answered := make(chan raft.AppendEntriesResponse, 1)
		go func() {
			var response raft.AppendEntriesResponse
			heartbeat := &raft.AppendEntriesRequest{RPCHeader: header, Term: term + 1}
			if err := n2.transport.Transport.AppendEntries("n1", raft.ServerAddress(addressOf("n1")), heartbeat, &response); err != nil {
				t.Error(err)
			}
			answered <- response
		}()
		if guardOff {
			testkit.Eventually(t, "n1 is of the next term while it writes", func() bool { return n1.raft.CurrentTerm() > term })
			if index, err := n1.data.Log.LastIndex(); err != nil || n1.raft.LastIndex() >= index {
				t.Errorf("the log ends at %d and Raft's last index is %d (%v), want the append still pending", index, n1.raft.LastIndex(), err)
			}
			releaseAppend()
			<-answered
			return
		}

		// With the guard, n1 neither answers nor changes its term until the append has ended.
		select {
		case response := <-answered:
			t.Errorf("n1 answered %+v during its append, want no answer yet", response)
		case <-time.After(300 * time.Millisecond):
		}
		if n1.raft.State() != raft.Leader || n1.raft.CurrentTerm() != term {
			t.Errorf("n1 is %v in term %d while it writes, want it to lead in %d", n1.raft.State(), n1.raft.CurrentTerm(), term)
		}

		releaseAppend()
		if response := <-answered; response.Term != term+1 {
			t.Errorf("n1 answered %+v, want term %d", response, term+1)
		}

		// The cluster still works afterwards.
		p, op := newPassport()
		f.write("n1", op)
		f.mustHavePassports("n1", p)
		f.mustAgree()
	})
}
