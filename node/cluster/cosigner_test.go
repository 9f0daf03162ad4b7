package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	realwitness "github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// witnessGroup is a set of real witnesses. Each runs behind an in-memory server, and a test can replace that server's handler.
type witnessGroup struct {
	keyModule
	trust    *proof.Trust
	servers  []*witnessServer
	honest   []http.Handler
	messages operatorMessages
}

// newWitnessGroup starts n witnesses, named w0, w1 and so on. Its trust policy requires the given quorum of cosignatures.
func newWitnessGroup(t *testing.T, n, quorum int) *witnessGroup {
	ws := &witnessGroup{keyModule: keyModule{Signer: testkit.Key()}}
	text := "log " + rogue.Must(proof.VerifierKey(proof.Origin("registry.example", "zz", 0), ws.Public())) + "\n"
	names := ""
	logs := rogue.Must(proof.ParseLogs([]byte(text)))
	for i := range n {
		c := rogue.Must(realwitness.NewCosigner(fmt.Sprintf("w%d.example", i), testkit.Key()))
		server := new(witnessServer)
		w := rogue.Must(realwitness.Open(realwitness.Config{Data: t.TempDir(), Trust: logs, Cosigner: c, Now: time.Now,
			Log: slog.New(slog.DiscardHandler)}))
		server.SetHandler(w.Handler())
		ws.servers = append(ws.servers, server)
		ws.honest = append(ws.honest, w.Handler())
		text = text + fmt.Sprintf("witness w%d %s https://w%d.example\n", i, c.Key(), i)
		names = names + fmt.Sprint(" w", i)
	}
	ws.trust = rogue.Must(proof.ParseTrust(fmt.Appendf(nil, "%sgroup enough %d%s\nquorum enough\n", text, quorum, names)))
	return ws
}

// RoundTrip routes a request to the server of the witness that it addresses.
func (ws *witnessGroup) RoundTrip(r *http.Request) (*http.Response, error) {
	var i int
	if _, err := fmt.Sscanf(r.URL.Host, "w%d.example", &i); err != nil {
		return nil, err
	}
	ctx, drop := context.WithCancel(r.Context())
	defer drop()
	answer := httptest.NewRecorder()
	ws.servers[i].accept(drop).ServeHTTP(answer, r.WithContext(ctx))
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return answer.Result(), nil
}

// witnessServer serves requests with a handler that a test can replace.
type witnessServer struct {
	mu      sync.Mutex
	handler http.Handler
	drops   []func() // cancel functions, one per request
}

// SetHandler makes h serve all further requests.
func (s *witnessServer) SetHandler(h http.Handler) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handler = h
}

func (s *witnessServer) SetHandlerFunc(f http.HandlerFunc) { s.SetHandler(f) }

// Fail makes the server refuse all further requests with an error of this kind.
func (s *witnessServer) Fail(kind registry.Kind) {
	s.SetHandlerFunc(func(w http.ResponseWriter, _ *http.Request) { rogue.WriteProblem(w, kind) })
}

func (s *witnessServer) accept(drop func()) http.Handler {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drops = append(s.drops, drop)
	return s.handler
}

// dropRequests ends the requests in flight, like a broken connection.
func (s *witnessServer) dropRequests() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, drop := range s.drops {
		drop()
	}
}

// configure makes a node use the witnesses, with a timeout that is longer than any test.
func (ws *witnessGroup) configure(c *Config) {
	ws.keyModule.configure("", c)
	c.Witnesses = func(registry.Country) (*proof.Trust, http.RoundTripper) { return ws.trust, ws }
	c.onEvent = ws.messages.add
	c.QuorumWait = time.Hour
}

// signatures returns the number of signed checkpoints, excluding those of the empty log.
func (ws *witnessGroup) signatures() int { return ws.signed.count() - ws.signed.count("\n0\n") }

func neverAnswers(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

// publishesWithQuorum submits a write, waits until it is published, and reports whether the checkpoint has a quorum of
// cosignatures.
func (ws *witnessGroup) publishesWithQuorum(t *testing.T, n *node) bool {
	t.Helper()
	_, op := newPassport()
	position := n.mustSubmit(t, op).Position
	testkit.Eventually(t, "the write is published", func() bool {
		p := n.st.Log().CurrentPublication()
		return p != nil && uint64(p.Size) > position
	})
	return ws.trust.IsQuorum(logsigner.CosignatureStatusByWitness(ws.trust, n.st.Log().CurrentPublication().Checkpoint))
}

// Two of five witnesses must cosign, and only two work. That is enough, also after a change of leader.
func TestWitnessQuorumIsReachedDespiteBadWitnesses(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newWitnessGroup(t, 5, 2)
		ws.servers[0].SetHandlerFunc(neverAnswers)
		ws.servers[1].SetHandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "no", http.StatusForbidden) })
		ws.servers[2].SetHandler(ws.honest[3]) // replies with another witness's cosignature
		f := startCluster(t, 3, func(_ string, c *Config) { ws.configure(c) })
		for range 2 {
			f.createPassports(f.leader().cfg.Name, 3)

			// Each signature line begins with a dash. Expect the log's signature and two cosignatures.
			if p := f.mustPublish(); strings.Count(p.Note, "—") != 3 || !ws.trust.IsQuorum(logsigner.CosignatureStatusByWitness(ws.trust, p.Checkpoint)) {
				t.Errorf("want a checkpoint with three signatures and a quorum, got:\n%s", p.Note)
			}
			f.server(f.leader().cfg.Name).halt()
		}
	})
}

// While the only witness does not respond, writes are accepted and checkpoints are signed, but none is published.
func TestWritesAndSealsDoNotWaitForWitnesses(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newWitnessGroup(t, 1, 1)
		n := start(t, t.TempDir(), func(c *Config) {
			ws.configure(c)
			c.MaxUnsealed = 20
		})

		ws.publishesWithQuorum(t, n)
		ws.servers[0].SetHandlerFunc(neverAnswers)
		published := n.st.Log().CurrentPublication().Size
		signed := ws.signed.count()
		testkit.Eventually(t, "seals take the place of those that wait", func() bool {
			_, op := newPassport()
			n.mustSubmit(t, op)
			time.Sleep(50 * time.Millisecond)
			return ws.signed.count() > signed+1
		})
		if p := n.st.Log().CurrentPublication(); p.Size != published {
			t.Errorf("a checkpoint was published while the witness was silent:\n%s", p.Note)
		}

		ws.servers[0].SetHandler(ws.honest[0])
		ws.servers[0].dropRequests()
		if !ws.publishesWithQuorum(t, n) {
			t.Error("no quorum, although the witness is back")
		}
	})
}

// After QuorumWait, a checkpoint is published without its cosignatures, and an event is logged.
func TestCheckpointIsPublishedAfterWitnessesTimeOut(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newWitnessGroup(t, 1, 1)
		n := start(t, t.TempDir(), func(c *Config) {
			ws.configure(c)
			c.QuorumWait = 300 * time.Millisecond
		})
		ws.publishesWithQuorum(t, n)
		ws.servers[0].SetHandlerFunc(neverAnswers)
		if ws.publishesWithQuorum(t, n) || n.Status().UnwitnessedCheckpoints == 0 || ws.messages.count("published without") == 0 {
			t.Errorf("want a checkpoint without quorum that is counted and reported, got the count %d and:\n%s",
				n.Status().UnwitnessedCheckpoints, n.st.Log().CurrentPublication().Note)
		}
	})
}

// When a dead witness is removed from the trust file, the leader publishes without waiting for that witness to time out.
func TestLeaderStopsWaitingForRemovedWitness(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newWitnessGroup(t, 1, 1)
		var trust atomic.Pointer[proof.Trust]
		trust.Store(ws.trust)
		n := start(t, t.TempDir(), func(c *Config) {
			ws.configure(c)
			c.Witnesses = func(registry.Country) (*proof.Trust, http.RoundTripper) { return trust.Load(), ws }
		})
		ws.publishesWithQuorum(t, n)

		ws.servers[0].Fail(registry.Unavailable)
		_, op := newPassport()
		position := n.mustSubmit(t, op).Position
		testkit.Eventually(t, "the leader waits", func() bool { return ws.messages.count("does not cosign") > 0 })

		trust.Store(nil)
		testkit.Eventually(t, "the write is published", func() bool { return uint64(n.st.Log().CurrentPublication().Size) > position })
	})
}

// A new leader signs no checkpoint until the witnesses have reported their latest checkpoints. If a witness has a checkpoint that
// the leader's log lacks, the leader signs nothing at all, because any signature would fork the log.
func TestNewLeaderQueriesWitnessesBeforeSigning(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ws := newWitnessGroup(t, 1, 1)
		ws.servers[0].Fail(registry.Unavailable)
		n := start(t, t.TempDir(), ws.configure)
		testkit.Eventually(t, "the operator is told", func() bool { return ws.messages.count("not published", "too few witnesses") > 0 })
		const warning = "the log is not published: the leader is waiting for a quorum of witnesses and auditors"
		if got := n.PublicationWarning(); fmt.Sprint(got) != warning || !strings.Contains(errtext.TextWithPrivateDetails(got), "; w0: ") {
			t.Errorf("got the warnings %q, want %q with the witness's error as a detail", got, warning)
		}
		if ws.signatures() > 0 {
			t.Errorf("%d checkpoints were signed before the witness answered, want 0", ws.signatures())
		}

		ws.servers[0].SetHandler(ws.honest[0])
		if !ws.publishesWithQuorum(t, n) {
			t.Fatal("the checkpoint has no quorum, although the witness is back")
		}
		if got := n.PublicationWarning(); got != nil {
			t.Errorf("got the warnings %q after the witness is back, want none", got)
		}

		// Simulate the loss of all files, including the file that the signer uses to prevent forks. The log starts again under
		// the old origin, and grows past the old size.
		again := &witnessGroup{keyModule: keyModule{Signer: ws.Signer}, trust: ws.trust, servers: ws.servers}
		n = start(t, t.TempDir(), again.configure)
		testkit.Eventually(t, "the operator is told of the loss",
			func() bool { return again.messages.count("a checkpoint that this log lacks") > 0 })

		for range 3 { // a new seal shows that the node has tried to publish the previous seal
			for range 10 {
				_, op := newPassport()
				n.mustSubmit(t, op)
			}
			n.waitIdle(t)
		}

		if again.signatures() > 0 {
			t.Errorf("%d checkpoints of a forked log were signed, want 0", again.signatures())
		}
	})
}
