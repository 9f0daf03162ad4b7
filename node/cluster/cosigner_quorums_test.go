package cluster

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// Indexes of the two witnesses in the group that newTwoQuorums returns.
const ownWitness, zoneAuditor = 0, 1

// newTwoQuorums returns a group of two witnesses: the registry's own witness, and an auditor from the root zone. Each of them
// alone is a quorum for the clients that trust it.
func newTwoQuorums(t *testing.T) *witnessGroup {
	ws := newWitnessGroup(t, 2, 2)
	key := rogue.Must(proof.VerifierKey(proof.Origin("registry.example", "zz", 0), ws.Public()))
	only := func(i int) *proof.Trust {
		w := ws.trust.Witnesses("")[i]
		return rogue.Must(proof.ParseTrust(fmt.Appendf(nil, "log %s\nwitness %s %s %s\nquorum %[2]s\n", key, w.Name, w.Key, w.URL)))
	}
	ws.trust = only(ownWitness).WithWitnessesOf(only(zoneAuditor))
	return ws
}

// The method delay makes a witness take the time d for each request.
func (ws *witnessGroup) delay(witness int, d time.Duration) {
	ws.servers[witness].SetHandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if timeutil.Sleep(r.Context(), d) {
			ws.honest[witness].ServeHTTP(w, r)
		}
	})
}

func (ws *witnessGroup) hasAllQuorums(n *node) bool {
	p := n.st.Log().CurrentPublication()
	return p != nil && ws.trust.IsQuorum(logsigner.CosignatureStatusByWitness(ws.trust, p.Checkpoint))
}

func TestUnreachableAuditorDelaysOnlyOneCheckpoint(t *testing.T) {
	for name, c := range map[string]struct {
		auditor    http.HandlerFunc
		firstDelay time.Duration
	}{
		"the auditor fails": {func(w http.ResponseWriter, _ *http.Request) { rogue.WriteProblem(w, registry.Unavailable) }, time.Second},
		"the auditor hangs": {neverAnswers, 8 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				ws := newTwoQuorums(t)
				f := startCluster(t, 3, func(_ string, c *Config) {
					ws.configure(c)
					c.QuorumWait = logsigner.QuorumTimeout
				})
				mustPublishWithin := func(limit time.Duration) {
					t.Helper()
					n := f.leader()
					began := time.Now()
					ws.publishesWithQuorum(t, n)
					signers := logsigner.CosignatureStatusByWitness(ws.trust, n.st.Log().CurrentPublication().Checkpoint)
					if took := time.Since(began); took > limit || !signers["w0"] {
						t.Errorf("got the cosigners %v after %s, want the own witness within %s", signers, took, limit)
					}
				}
				const usual = 1500 * time.Millisecond // the usual wait for the next seal
				mustPublishWithin(2 * usual)

				ws.servers[zoneAuditor].SetHandlerFunc(c.auditor)
				mustPublishWithin(c.firstDelay + usual)
				mustPublishWithin(usual)

				f.server(f.leader().cfg.Name).halt()
				mustPublishWithin(2 * usual) // a new leader waits a second for objections from other witnesses
				mustPublishWithin(usual)
				if f.leader().Status().UnwitnessedCheckpoints == 0 {
					t.Error("checkpoints without the zone's quorum are not counted")
				}

				// Once the auditor is back, it cosigns the current checkpoint. That needs neither a new write nor the next
				// periodic seal.
				ws.servers[zoneAuditor].SetHandler(ws.honest[zoneAuditor])
				ws.servers[zoneAuditor].dropRequests()
				time.Sleep(8 * time.Second)
				if !ws.hasAllQuorums(f.leader()) {
					t.Error("the checkpoint lacks the zone's quorum, although the auditor is back")
				}
			})
		})
	}
}

func TestSlowAuditorCosignsEachCheckpoint(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newTwoQuorums(t)
		ws.delay(zoneAuditor, 5*time.Second)
		f := startCluster(t, 3, func(_ string, c *Config) { ws.configure(c) })
		for i := range 6 {
			switch i {
			case 2:
				f.server(f.leader().cfg.Name).halt()
			case 4: // the leader waits up to twice the auditor's last response time
				ws.delay(zoneAuditor, 9*time.Second)
			}
			if !ws.publishesWithQuorum(t, f.leader()) || f.leader().Status().UnwitnessedCheckpoints > 0 {
				t.Errorf("write %d: a checkpoint lacks a quorum", i)
			}
		}
	})
}

// A new leader must hear from both the registry's own witness and the root zone's auditor. If either were enough, a clone of the
// registry could fork the log: the clone would use one of the two, and the original would use the other.
func TestNewLeaderNeedsOwnWitnessAndAuditorToSign(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newTwoQuorums(t)
		ws.servers[ownWitness].Fail(registry.Unavailable)
		n := start(t, t.TempDir(), ws.configure)
		testkit.Eventually(t, "the leader waits", func() bool { return ws.messages.count("too few witnesses") > 0 })
		if ws.signatures() > 0 {
			t.Errorf("%d checkpoints were signed without the own witness, want 0", ws.signatures())
		}

		ws.servers[ownWitness].SetHandler(ws.honest[ownWitness])
		ws.publishesWithQuorum(t, n)

		ws.servers[zoneAuditor].Fail(registry.Unavailable)
		second := &witnessGroup{keyModule: keyModule{Signer: ws.Signer}, trust: ws.trust, servers: ws.servers}
		start(t, t.TempDir(), second.configure)
		testkit.Eventually(t, "the second signer is stopped",
			func() bool { return second.messages.count("a checkpoint that this log lacks") > 0 })
		if second.signatures() > 0 {
			t.Errorf("the second signer has signed %d checkpoints, want 0", second.signatures())
		}
	})
}

// The registry's own witness may have lost its data together with the nodes. Only the auditor can then detect a fork, so a new
// leader must wait for the auditor.
func TestForkIsPreventedEvenIfAuditorIsSlow(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newTwoQuorums(t)
		ws.publishesWithQuorum(t, start(t, t.TempDir(), ws.configure))

		ws.servers[ownWitness].SetHandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "0", http.StatusConflict) })
		ws.delay(zoneAuditor, 3*time.Second)
		second := &witnessGroup{keyModule: keyModule{Signer: ws.Signer}, trust: ws.trust, servers: ws.servers}
		n := start(t, t.TempDir(), func(c *Config) {
			second.configure(c)
			c.QuorumWait = logsigner.QuorumTimeout
		})
		testkit.Eventually(t, "the auditor objects", func() bool { return len(n.WitnessObjections()) > 0 })
		if second.signatures() > 0 {
			t.Errorf("%d checkpoints of a fork were signed, want 0", second.signatures())
		}
	})
}

func TestHungAuditorDelaysNewLeaderOnlyOnce(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newTwoQuorums(t)
		f := startCluster(t, 3, func(_ string, c *Config) {
			ws.configure(c)
			c.QuorumWait = logsigner.QuorumTimeout
		})
		ws.publishesWithQuorum(t, f.leader())

		ws.servers[zoneAuditor].SetHandlerFunc(neverAnswers)
		f.server(f.leader().cfg.Name).halt()
		n := f.leader()
		began := time.Now()
		ws.publishesWithQuorum(t, n)
		if took := time.Since(began); took > 11*time.Second {
			t.Errorf("the write was published after %s, want one wait of 8s", took)
		}
	})
}

func TestLeaderStepsDownWhenPartitionedFromAuditor(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newTwoQuorums(t)
		var cutOff atomic.Value
		f := startCluster(t, 3, func(name string, c *Config) {
			ws.configure(c)
			route := routeFunc(func(r *http.Request) (*http.Response, error) {
				if cutOff.Load() == name && r.URL.Host == "w1.example" {
					return nil, fmt.Errorf("no route to %s", r.URL.Host)
				}
				return ws.RoundTrip(r)
			})
			c.Witnesses = func(registry.Country) (*proof.Trust, http.RoundTripper) { return ws.trust, route }
		})
		ws.publishesWithQuorum(t, f.leader())

		cutOff.Store(f.leader().cfg.Name)
		if ws.publishesWithQuorum(t, f.leader()) {
			t.Fatal("the leader still reaches the auditor")
		}
		time.Sleep(90 * time.Second)
		if leader := f.leader(); cutOff.Load() == leader.cfg.Name || !ws.hasAllQuorums(leader) {
			t.Errorf("node %s leads, want one that reaches the auditor, and a checkpoint with both quorums", leader.cfg.Name)
		}
	})
}

type routeFunc func(*http.Request) (*http.Response, error)

func (f routeFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
