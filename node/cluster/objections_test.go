package cluster

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/cluster/internal/publish"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/registry"
)

// withoutPage wraps a witness's handler so that its monitoring page returns 404.
func withoutPage(h http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			http.NotFound(w, r)
			return
		}
		h.ServeHTTP(w, r)
	}
}

// growLogPast writes until the registry's log is longer than the given size, and waits until the node has tried to publish the
// new entries.
func (n *node) growLogPast(t *testing.T, size int64) {
	t.Helper()
	for range 3 { // a new seal shows that the node has tried to publish the previous seal
		for more := true; more; more = n.st.NextLogPosition() <= uint64(size) {
			_, op := newPassport()
			n.mustSubmit(t, op)
		}
		n.waitIdle(t)
	}
}

// A node is started from an old copy of its data, after its witness has cosigned a longer log. The node must not sign a fork,
// even if the witness reports only the log's size, has an outdated monitoring page, or is down at first.
func TestRolledBackNodeDoesNotForkLog(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"no page", "the page lags", "all files are lost", "away at first"} {
		runInBubble(t, name, func(t *testing.T) {
			ws := newWitnessGroup(t, 1, 1) // one witness, and a quorum of one
			dir := t.TempDir()
			old := t.TempDir()

			// Publish a checkpoint, and copy the node's files to the directory "old".
			n := start(t, dir, ws.configure)
			ws.publishesWithQuorum(t, n)
			page := n.st.Log().CurrentPublication().Note
			if err := n.close(); err != nil {
				t.Fatal(err)
			}
			if name != "all files are lost" {
				if err := os.CopyFS(old, os.DirFS(dir)); err != nil {
					t.Fatal(err)
				}
			}

			// Publish more. The rollback will lose this part of the log.
			n = start(t, dir, ws.configure)
			n.growLogPast(t, n.st.Log().CurrentPublication().Size+10)
			ws.publishesWithQuorum(t, n)
			lostSize := n.st.Log().CurrentPublication().Size
			if err := n.close(); err != nil {
				t.Fatal(err)
			}

			witness := withoutPage(ws.honest[0])
			if name == "the page lags" {
				witness = func(w http.ResponseWriter, r *http.Request) {
					if r.Method == http.MethodGet {
						_, _ = w.Write([]byte(page))
						return
					}
					ws.honest[0].ServeHTTP(w, r)
				}
			}

			ws.servers[0].SetHandlerFunc(witness)
			if name == "away at first" {
				ws.servers[0].Fail(registry.Unavailable)
			}

			// Roll back, and let the new history grow beyond the lost one.
			signed := ws.signatures()
			n = start(t, old, ws.configure)
			n.growLogPast(t, lostSize)
			ws.servers[0].SetHandlerFunc(witness)
			n = n.restart(t, ws.configure)
			n.growLogPast(t, lostSize)
			testkit.Eventually(t, "the objection is known", func() bool { return len(n.WitnessObjections()) == 1 })

			// The witness's objection stays in force even after that witness is removed from the settings.
			n = n.restart(t, func(c *Config) {
				ws.configure(c)
				c.Witnesses = nil
			})

			n.growLogPast(t, lostSize)
			if ws.signatures() > signed {
				t.Errorf("%d checkpoints of a forked log were signed, want 0", ws.signatures()-signed)
			}
		})
	}
}

// A witness that rejects the log's consistency proof (status 422) raises an objection, which stops publishing.
func TestPublishingStopsWhenWitnessRejectsConsistencyProof(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newWitnessGroup(t, 1, 1)
		n := start(t, t.TempDir(), ws.configure)
		ws.publishesWithQuorum(t, n)
		ws.servers[0].SetHandlerFunc(withoutPage(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			honest := httptest.NewRecorder()
			ws.honest[0].ServeHTTP(honest, r)
			if honest.Code != http.StatusConflict {
				honest.Code = http.StatusUnprocessableEntity
			}
			w.WriteHeader(honest.Code)
			_, _ = honest.Body.WriteTo(w)
		})))

		n = n.restart(t, ws.configure)
		published := n.st.Log().CurrentPublication().Size
		n.growLogPast(t, published)
		if p := n.st.Log().CurrentPublication(); p.Size != published || len(n.WitnessObjections()) != 1 {
			t.Errorf("want one objection and no new checkpoint, got %v and:\n%s", n.WitnessObjections(), p.Note)
		}
	})
}

// A witness raises an objection if it has seen a checkpoint that the log lacks. No leader may then sign checkpoints until the
// operator overrules the objection.
func TestLeaderStopsSigningAfterWitnessReportsConflict(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newWitnessGroup(t, 2, 1) // the witnesses w0 and w1, and a quorum of one
		claimsLongerLog := func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "1000000", http.StatusConflict) }
		ws.servers[0].SetHandlerFunc(claimsLongerLog)
		f := startCluster(t, 3, func(_ string, c *Config) { ws.configure(c) })
		first := f.leader()
		f.createPassports(first.cfg.Name, 1)
		for _, name := range f.followers(first) {
			testkit.Eventually(t, "each voter knows the objection", func() bool {
				return len(f.server(name).node().WitnessObjections()) == 1
			})
		}

		// The next leader does not sign either, although the witness is down by then.
		ws.servers[0].Fail(registry.Unavailable)
		signed := ws.signatures()
		f.server(first.cfg.Name).halt()
		second := f.leader(first.cfg.Name)
		second.growLogPast(t, 0)
		if ws.signatures() > signed || ws.messages.count("dcann cluster overrule w0") == 0 {
			t.Fatalf("%d checkpoints were signed since the objection, want 0 and a hint at the command overrule", ws.signatures()-signed)
		}

		// The leader signs again after the operator overrules w0's objection at a follower.
		ws.servers[0].SetHandlerFunc(claimsLongerLog)
		if err := second.OverruleObjection("w1"); !errors.Is(err, registry.NotFound) {
			t.Errorf("overruling a witness without an objection: got %v, want NotFound", err)
		}

		for _, name := range f.followers(second) {
			if name != first.cfg.Name {
				if err := f.server(name).node().OverruleObjection("w0"); err != nil {
					t.Fatal(err)
				}
			}
		}

		if !ws.publishesWithQuorum(t, second) {
			t.Error("the checkpoint after the overrule has no quorum")
		}
	})
}

// When an operator overrules a witness's objection, the decision lasts only until the witness cosigns again. If that witness
// objects a second time, as in the loop's second iteration, the leader must stop publishing again.
func TestOverruledWitnessCanObjectAgainAfterCosigning(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newWitnessGroup(t, 2, 1)
		claimsLongerLog := func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "1000000", http.StatusConflict) }
		f := startCluster(t, 3, func(_ string, c *Config) { ws.configure(c) })
		origin := f.mustPublish().Origin
		waitOnAllNodes := func(what string, matches func(logsigner.Objection) bool) {
			t.Helper()
			testkit.Eventually(t, what, func() bool {
				f.createPassports("n1", 1)
				time.Sleep(200 * time.Millisecond)
				return !slices.ContainsFunc(f.servers, func(s *server) bool {
					return !slices.ContainsFunc(s.node().objections.Store.ForOrigin(origin), matches)
				})
			})
		}

		for _, leader := range []string{"n1", "n2"} {
			f.makeLeader(leader)
			ws.servers[0].SetHandlerFunc(claimsLongerLog)
			waitOnAllNodes("the objection stands", func(o logsigner.Objection) bool { return !o.Overruled })
			if err := f.server("n3").node().OverruleObjection("w0"); err != nil {
				t.Fatal(err)
			}
			f.mustPublish()
			ws.servers[0].SetHandler(ws.honest[0])
			waitOnAllNodes("the overruling has ended", func(o logsigner.Objection) bool { return o.Ended })
			f.mustPublish()
		}
	})
}

// All three nodes are rolled back to old copies of their data while the witness is down. No leader signs the new history.
func TestRolledBackClusterDoesNotForkLog(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newWitnessGroup(t, 1, 1)
		f := startClusterOn(t, 3, newNet(), nil, func(_ string, c *Config) { ws.configure(c) })
		whileHalted := func(do func(*server)) {
			for _, s := range f.servers {
				s.halt()
			}
			for _, s := range f.servers {
				do(s)
				s.start()
			}
		}

		f.server("n3").halt() // readmitting n3 replaces the bootstrap Raft configuration
		f.server("n3").wipe()
		f.server("n3").start()
		f.waitForVote("n3")
		f.createPassports("n1", 1)
		f.mustPublish()

		// Copy the data of all nodes, and then publish three more passports.
		copies := map[*server]string{}
		whileHalted(func(s *server) {
			copies[s] = t.TempDir()
			if err := os.CopyFS(copies[s], os.DirFS(s.dir)); err != nil {
				t.Fatal(err)
			}
		})

		f.createPassports(f.leader().cfg.Name, 3)
		lostSize := f.mustPublish().Size

		// Roll all nodes back to the copies.
		signed := 0
		whileHalted(func(s *server) {
			s.dir = copies[s]
			if signed == 0 {
				ws.servers[0].Fail(registry.Unavailable)
				signed = ws.signatures()
			}
		})

		// Make the witness report a log size at which the new history has a seal. The lost history could have had a seal at the
		// same size.
		var size int64
		for size <= lostSize {
			f.createPassports(f.leader().cfg.Name, 1)
			f.mustSeal()
			size, _ = f.waitSettled().st.Log().SizeAndRoot()
		}

		next := f.followers(f.leader())[0]
		f.makeLeader(next)
		for range 3 {
			f.createPassports(next, 1)
			f.mustSeal()
		}

		ws.servers[0].SetHandlerFunc(withoutPage(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, fmt.Sprint(size), http.StatusConflict)
		})))
		testkit.Eventually(t, "the objection is known", func() bool { return len(f.leader().WitnessObjections()) == 1 })
		if ws.signatures() > signed {
			t.Errorf("%d checkpoints of a forked log were signed, want 0", ws.signatures()-signed)
		}
	})
}

// waitForVote waits until a wiped node has received the state and is a voter again.
func (f *fleet) waitForVote(name string) {
	f.t.Helper()
	testkit.Eventually(f.t, name+" votes again", func() bool {
		n := f.server(name).node()
		if n == nil {
			return false
		}
		_, index := n.data.CommittedMembers()
		return index > publish.FirstConfigurationIndex && len(n.voters()) == 3 && !n.data.IsNonvoter(name)
	})
}

// The witness cosigns a checkpoint that n1 has signed, but the response is lost, so no other node knows of the checkpoint. Later
// leaders must not mistake that checkpoint for evidence of a rollback, whatever happens to n1.
func TestUnpublishedCheckpointIsNotMistakenForRollback(t *testing.T) {
	t.Parallel()
	for _, fate := range []string{"follows", "is away", "is wiped", "is removed"} {
		runInBubble(t, "its signer "+fate, func(t *testing.T) {
			ws := newWitnessGroup(t, 1, 1)
			f := startCluster(t, 3, func(_ string, c *Config) { ws.configure(c) })
			f.makeLeader("n1")
			f.mustPublish()

			var cosigned atomic.Bool
			ws.servers[0].SetHandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				answer := httptest.NewRecorder()
				ws.honest[0].ServeHTTP(answer, r)
				if r.Method == http.MethodPost && answer.Code == http.StatusOK {
					cosigned.Store(true)
				}
				if cosigned.Load() {
					w.WriteHeader(http.StatusServiceUnavailable)
					return
				}

				// Until the witness has cosigned, pass its responses through, because a new leader queries it before signing.
				maps.Copy(w.Header(), answer.Header())
				w.WriteHeader(answer.Code)
				_, _ = answer.Body.WriteTo(w)
			})

			f.createPassports("n1", 1)
			testkit.Eventually(t, "the witness has cosigned", cosigned.Load)
			n1 := f.server("n1")
			n1.halt()
			switch leader := f.leader("n1"); fate {
			case "follows":
				n1.start()
				f.waitSettled()
			case "is wiped":
				n1.wipe()
				n1.start()
				f.waitForVote("n1")
			case "is removed":
				leader.mustRemove(t, "n1")
			}

			f.makeLeader("n2")
			f.makeLeader("n3")
			ws.servers[0].SetHandlerFunc(withoutPage(ws.honest[0]))
			f.createPassports("n3", 1)
			f.mustPublish()
		})
	}
}
