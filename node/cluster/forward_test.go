package cluster

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// recordForwards records the writes that nodes forward to the leader. Each call of the returned function yields the writes
// recorded since the previous call.
func (n *memNet) recordForwards() (since func() []submitRequest) {
	var mu sync.Mutex
	var sent []submitRequest
	n.onCall = func(_, _, method string, request []byte) error {
		if method != peerrpc.MethodSubmit {
			return nil
		}
		var r submitRequest
		err := peerrpc.Decode(request, &r)
		mu.Lock()
		defer mu.Unlock()
		sent = append(sent, r)
		return err
	}
	return func() (got []submitRequest) {
		mu.Lock()
		defer mu.Unlock()
		got, sent = sent, nil
		return got
	}
}

// startForwarding starts three nodes. Each call of the returned function yields the writes forwarded since the previous call.
func startForwarding(t *testing.T) (f *fleet, leader *node, forwarded func() []submitRequest) {
	t.Helper()
	network := newNet()
	forwarded = network.recordForwards()
	f = startClusterOn(t, 3, network, inMemory, nil)
	return f, f.waitSettled(), forwarded
}

// A write on a follower arrives at the leader once, with the bytes that the client sent and with its
// deadline.
func TestWriteIsForwardedToLeaderUnchanged(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, leader, forwarded := startForwarding(t)
		follower := f.server(f.followers(leader)[0]).node()
		p, op := newPassport()
		ctx, cancel := context.WithTimeout(t.Context(), 7*time.Second)
		defer cancel()

		forwarded() // discards what was recorded so far
		first, err := follower.Submit(ctx, op)
		if err != nil || first.ID != p.id || first.Duplicate {
			t.Fatalf("first submit: got %+v, %v, want a new record %s", first, err, p.id)
		}

		again, err := follower.Submit(ctx, op)
		if err != nil || !again.Duplicate || again.Position != first.Position || again.Index < first.Index {
			t.Errorf("the same again: got %+v, %v, want the first result, %+v", again, err, first)
		}

		// Each of the two submissions was forwarded once.
		got := forwarded()
		if len(got) != 2 {
			t.Fatalf("got %d forwarded requests, want 2", len(got))
		}
		if r := got[0]; !bytes.Equal(r.Bytes, op.Bytes()) || r.Left <= 0 || r.Left > 7*time.Second {
			t.Errorf("forwarded %+v, want the client's bytes and a deadline of at most 7s", r)
		}

		// This update follows an operation that was never submitted. The leader's refusal must reach the client intact.
		stale := p.sign(registry.Content{Act: registry.Update, ID: p.id, Prev: p.next(registry.Update).Name, Seq: 1, Record: p.record("x")})
		_, err = follower.Submit(ctx, stale)
		if e, ok := errors.AsType[*registry.Error](err); !ok || e.Kind != registry.Conflict || e.Head != p.head {
			t.Errorf("a refusal by the leader: got %v, want a conflict with head %s", err, p.head)
		}
	})
}

// A create operation with a wrong signature can never be accepted. Every node refuses it locally, so forged operations do not
// load the leader.
func TestCreationWithBadSignatureIsNotForwarded(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, leader, forwarded := startForwarding(t)
		_, op := newPassport()
		header, payload, signature := op.Message().Parts()
		signature = append([]byte{signature[0] ^ 1}, signature[1:]...)
		forged, err := registry.ParseOperation([]byte(jws.FromParts(header, payload, signature).Compact() + "~"))
		if err != nil {
			t.Fatal(err)
		}

		forwarded() // discards what was recorded so far
		for _, s := range f.servers {
			if _, err := s.node().Submit(t.Context(), forged); registry.KindOf(err) != registry.BadSignature {
				t.Errorf("%s: got %v, want a bad signature", s.name, err)
			}
		}

		if got := forwarded(); len(got) > 0 {
			t.Errorf("%d forged operations were sent to the leader, %s", len(got), leader.cfg.Name)
		}
	})
}

// The ForwardErrors counter includes both writes that were lost in transit and writes that were never sent.
func TestForwardingFailuresAreCounted(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := newNet()
		faults := make(chan error, 1)
		network.onCall = func(_, _, method string, _ []byte) error {
			if method != peerrpc.MethodSubmit {
				return nil
			}
			select {
			case err := <-faults:
				return err
			default:
				return nil
			}
		}

		f := startClusterOn(t, 3, network, inMemory, nil)
		for _, fault := range []error{errors.New("connection lost"), peerrpc.ErrRequestNotSent} {
			follower := f.server(f.followers(f.waitSettled())[0]).node()
			before := follower.Status().ForwardErrors
			faults <- fault
			_, op := newPassport()
			_, _ = follower.Submit(timeoutContext(t), op)
			if follower.Status().ForwardErrors == before {
				t.Errorf("a forward that failed with %q was not counted", fault)
			}
		}
	})
}

// A forwarded write may fail because its connection was closed, as when the leader shuts down, or because it timed out. The
// errors must differ. In both cases the outcome is unknown, because the leader may have applied the write.
func TestDisconnectAndTimeoutCauseDifferentErrors(t *testing.T) {
	for fault, wantHangUp := range map[error]bool{
		io.EOF:                   true,
		syscall.ECONNRESET:       true,
		context.DeadlineExceeded: false,
		context.Canceled:         false,
	} {
		t.Run(fault.Error(), func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				network := newNet()
				network.onCall = func(_, _, method string, _ []byte) error {
					if method == peerrpc.MethodSubmit {
						return fault
					}
					return nil
				}
				f := startClusterOn(t, 3, network, inMemory, nil)
				follower := f.server(f.followers(f.waitSettled())[0]).node()

				_, op := newPassport()
				_, err := follower.Submit(timeoutContext(t), op)
				if cause.Of(err) != cause.OutcomeUnknown || peerrpc.IsPlannedStop(err) != wantHangUp {
					t.Errorf("got %v, want an unknown outcome that names a closed connection: %t", err, wantHangUp)
				}
			})
		})
	}
}

// Without a leader, writes and linearizable reads fail promptly, and tell the client when to retry.
func TestClientIsToldToRetryIfNobodyLeads(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, func(_ string, c *Config) { c.LeaderWait = 300 * time.Millisecond })
		f.waitSettled()
		f.server("n1").crash(vfs.CrashCloneCfg{})
		f.server("n2").crash(vfs.CrashCloneCfg{})
		n3 := f.server("n3").node()
		testkit.Eventually(t, "nobody leads", func() bool { return n3.leader() == "" && n3.leadership.Leading() == nil })

		ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
		defer cancel()
		_, op := newPassport()
		_, err := n3.Submit(ctx, op)
		for what, err := range map[string]error{"write": err, "read": n3.AwaitAcknowledgedWrites(ctx)} {
			var e *registry.Error
			if !errors.As(err, &e) || e.Kind != registry.Unavailable || e.RetryAfter <= 0 || ctx.Err() != nil {
				t.Errorf("a %s without a leader: %v (%v), want Unavailable with RetryAfter, in good time", what, err, ctx.Err())
			}
			if cause.Of(err) != cause.NoLeader {
				t.Errorf("a %s without a leader has the cause %q", what, cause.Of(err))
			}
		}
	})
}

// A linearizable read on any node immediately sees a write that any other node has acknowledged.
func TestAcknowledgedWriteIsVisibleOnEveryNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		r := f.add("r1", true)
		r.start()
		f.leader().mustJoin(t, peerrpc.Peer{Name: "r1", Address: addressOf("r1")}, true)
		testkit.Eventually(t, "the replica runs", func() bool { return r.node() != nil && r.node().CheckStalenessWithinLimit() == nil })

		f.net.delay("*", "*", 3*time.Millisecond)
		for range 2 {
			for _, writer := range f.servers {
				p, op := newPassport()
				f.write(writer.name, op)
				for _, reader := range f.servers {
					var err error
					testkit.Eventually(t, "a linearizable read", func() bool {
						err = reader.node().AwaitAcknowledgedWrites(timeoutContext(t))
						return err == nil
					})
					reader.node().mustHavePassports(t, p)
				}
			}
		}
	})
}

// An isolated follower reports an upper bound on the age of its state, and never understates it.
func TestIsolatedFollowerReportsStaleness(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		leader := f.waitSettled()
		name := f.followers(leader)[0]
		follower := f.server(name).node()
		testkit.Eventually(t, "the node is fresh", func() bool {
			age, known := follower.Staleness()
			return known && age < time.Second
		})

		f.net.isolate(name)
		p, op := newPassport()
		f.write(leader.cfg.Name, op)
		acknowledged := time.Now()
		testkit.Eventually(t, "the node is stale", func() bool {
			began := time.Now()
			age, known := follower.Staleness()
			if !known || age < began.Sub(acknowledged) {
				t.Fatalf("the follower reports a staleness of %s, want at least %s", age, began.Sub(acknowledged))
			}
			return age > time.Second
		})
		if follower.hasPassport(p) {
			t.Error("precondition not met: it was not cut off")
		}

		f.net.clearFaults()
		f.mustHavePassports(name, p)
		testkit.Eventually(t, "the node is fresh again", func() bool {
			age, _ := follower.Staleness()
			return age < time.Second
		})
	})
}

// A client that retries succeeds even while messages are lost and nodes restart. None of its operations may be rejected, because
// each one extends an acknowledged operation.
func TestRetriedUpdatesSurviveMessageLossAndRestarts(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.waitSettled()
		f.net.lose("*", "*", 0.02) // lose 2 percent of the messages on all links
		var writers sync.WaitGroup
		passports := make([]*passport, 3)
		for i := range passports {
			writers.Go(func() {
				p, op := newPassport()
				passports[i] = p
				for k := range 12 {
					f.write(f.servers[(i+k)%3].name, op)
					p.setHead(op)
					op = p.next(registry.Update)
				}
			})
		}

		for _, s := range f.servers {
			s.crash(vfs.CrashCloneCfg{})
			s.start()
			testkit.Eventually(t, s.name+" is back", func() bool { return s.node() != nil && s.node().CheckStalenessWithinLimit() == nil })
		}
		writers.Wait()
		f.net.clearFaults()
		for _, s := range f.servers {
			f.mustHavePassports(s.name, passports...)
		}
		f.mustAgree()
	})
}

// A client that writes through a follower can immediately read its write from that follower.
func TestForwardedWriteIsVisibleOnFollower(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		follower := f.followers(f.waitSettled())[0]
		n := f.server(follower).node()
		for range 5 {
			p, op := newPassport()
			f.write(follower, op)
			if !n.hasPassport(p) {
				t.Fatal("a follower answered that a passport was created, and does not know it")
			}
		}
	})
}

// A member whose settings do not list the other nodes exits with an error, instead of campaigning forever.
func TestMemberWithoutPeerConfigDoesNotStart(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		f.createPassports("n1", 3)
		n1 := f.server("n1")
		n1.halt()
		f.change = func(_ string, c *Config) { c.Net, c.Nodes = nil, nil }
		n1.start()
		testkit.Eventually(t, "n1 exits", func() bool { return n1.err() != nil })
		if err := n1.err(); !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), "n1, n2, n3") {
			t.Errorf("n1 exited with %v, want Invalid with the names of the members", err)
		}
	})
}
