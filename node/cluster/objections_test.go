package cluster

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/dcann/dcann/registry"
)

// withoutPage is a witness that has no monitoring page.
func withoutPage(h http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			http.NotFound(w, r)
			return
		}
		h.ServeHTTP(w, r)
	}
}

// outgrow writes until the log is longer than size, and waits until the node has tried to publish that.
func (n *node) outgrow(t *testing.T, size int64) {
	t.Helper()
	for range 3 { // each seal follows the attempt to publish the one before
		for more := true; more; more = n.st.NextPosition() <= uint64(size) {
			_, op := create()
			n.mustSubmit(t, op)
		}
		n.becomesIdle(t)
	}
}

// A witness that tells only its size, or whose page lags, still keeps a node from signing a second history.
func TestARolledBackNodeSignsNoFork(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"no page", "the page lags", "all files are lost", "away at first"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ws, dir, old := newNeighbours(t, 1, 1), t.TempDir(), t.TempDir()
			n := start(t, dir, ws.plug)
			ws.publishes(t, n)
			page := n.st.Log().Published().Note
			if err := n.close(); err != nil {
				t.Fatal(err)
			}
			if name != "all files are lost" {
				if err := os.CopyFS(old, os.DirFS(dir)); err != nil {
					t.Fatal(err)
				}
			}
			n = start(t, dir, ws.plug)
			n.outgrow(t, n.st.Log().Published().Size+10)
			ws.publishes(t, n)
			lost := n.st.Log().Published().Size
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
			if ws.servers[0].Answer(witness); name == "away at first" {
				ws.servers[0].Fail(registry.Unavailable)
			}
			signed := ws.signatures()
			n = start(t, old, ws.plug)
			n.outgrow(t, lost)
			ws.servers[0].Answer(witness)
			n = n.restart(t, ws.plug)
			n.outgrow(t, lost)
			eventually(t, "the objection is known", func() bool { return len(n.Objections()) == 1 })

			// It also outlasts the witness.
			n = n.restart(t, func(c *Config) { ws.plug(c); c.Witnesses = nil })
			n.outgrow(t, lost)
			if ws.signatures() > signed {
				t.Error("a fork was signed")
			}
		})
	}
}

func TestNothingIsPublishedAfterARefusedProof(t *testing.T) {
	t.Parallel()
	ws := newNeighbours(t, 1, 1)
	n := start(t, t.TempDir(), ws.plug)
	ws.publishes(t, n)
	ws.servers[0].Answer(withoutPage(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		honest := httptest.NewRecorder()
		if ws.honest[0].ServeHTTP(honest, r); honest.Code != http.StatusConflict {
			honest.Code = http.StatusUnprocessableEntity
		}
		w.WriteHeader(honest.Code)
		_, _ = honest.Body.WriteTo(w)
	})))
	n = n.restart(t, ws.plug)
	published := n.st.Log().Published().Size
	n.outgrow(t, published)
	if p := n.st.Log().Published(); p.Size != published || len(n.Objections()) != 1 {
		t.Errorf("with the objections %v, this was published: %s", n.Objections(), p.Note)
	}
}

func TestAnObjectionBindsEveryLeaderUntilItIsOverruled(t *testing.T) {
	t.Parallel()
	ws := newNeighbours(t, 2, 1)
	lies := func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "1000000", http.StatusConflict) }
	ws.servers[0].Answer(lies)
	f := startCluster(t, 3, func(_ string, c *Config) { ws.plug(c) })
	first := f.leader()
	f.fill(first.cfg.Name, 1)
	for _, name := range f.followers(first) {
		eventually(t, "each voter knows the objection", func() bool { return len(f.server(name).node().Objections()) == 1 })
	}
	ws.servers[0].Fail(registry.Unavailable)
	signed := ws.signatures()
	f.server(first.cfg.Name).halt()
	second := f.leader(first.cfg.Name)
	second.outgrow(t, 0)
	if ws.signatures() > signed || ws.said.count("dcann cluster overrule w0") == 0 {
		t.Fatalf("%d checkpoints were signed since the objection", ws.signatures()-signed)
	}

	ws.servers[0].Answer(lies)
	if err := second.Overrule("w1"); !errors.Is(err, registry.NotFound) {
		t.Errorf("a witness without an objection: %v", err)
	}
	for _, name := range f.followers(second) {
		if name != first.cfg.Name {
			if err := f.server(name).node().Overrule("w0"); err != nil {
				t.Fatal(err)
			}
		}
	}
	if !ws.publishes(t, second) {
		t.Error("no quorum")
	}
}
