package resolver

import (
	"errors"
	"net/http"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

func TestKindsAreNeverConfused(t *testing.T) {
	withEachCache(t, func(w *world) {
		w.fails("did:web:example.org", Invalid, "did:dcann")
		w.fails(registry.ID(strings.Replace(string(w.Alice), ":xz:", ":xa:", 1)), Untrusted, "country xa")
		if e := w.fails(rogue.New().Alice, Absent, "does not exist"); e.Result.Proof.Origin != w.Origin {
			w.Errorf("absence rests on %+v", e.Result.Proof)
		}
		w.pass(proof.MaxAge + time.Second)
		w.fails(w.Alice, Stale, "old")
		w.Deactivate()
		w.publish()
		if e := w.fails(w.Alice, Gone, "deactivated"); len(e.Result.Keys()) > 0 || e.Result.Seq != 1 {
			w.Errorf("a deactivated passport is %+v", e.Result)
		}
		w.pass(73 * time.Hour)
		w.Erase()
		moved := rogue.New().Alice
		w.Append(merkle.TypeMoved, merkle.RecordKey(string(moved)), 0, "")
		w.publish()
		w.fails(w.Alice, Gone, "erased")
		w.fails(moved, Unverifiable, "another country") // it does not say where to
		w.node.Close()
		w.fails(w.Alice, Gone, "erased")
		w.fails(w.Vault, Unreachable, "did not answer")
	})
}

func TestTheCacheKeepsItsBounds(t *testing.T) {
	withEachCache(t, func(w *world) {
		cold := w.resolves(w.Alice)
		asked := w.node.Requests.Load()
		w.restart()
		if warm := w.resolves(w.Alice); !reflect.DeepEqual(cold, warm) || w.node.Requests.Load() != asked {
			w.Errorf("from the cache: %+v, expected %+v without a request", warm, cold)
		}
		w.MoveVault("https://new.example/")
		w.publish()
		w.leadsTo(endpoint)
		w.pass(DefaultRefresh)
		w.leadsTo("https://new.example/s/8f3c/")

		w.node.Fail(registry.Unavailable)
		w.pass(DefaultRefresh)
		w.resolves(w.Alice)
		w.pass(proof.MaxAge - 2*DefaultRefresh + time.Second)
		w.fails(w.Alice, Unreachable, "")

		w.options.MaxAge = 30 * time.Second
		w.restart()
		w.publish()
		w.resolves(w.Alice)
		w.pass(31 * time.Second)
		w.fails(w.Alice, Stale, "from the last 30s")
	})
}

func TestACachedAnswerHidesNothing(t *testing.T) {
	for name, learn := range map[string]func(*world){
		"a wrong answer": func(w *world) {
			w.pass(DefaultRefresh)
			w.node.Show(says(wire.TypeJSON, `{"v":1}`))
			w.fails(w.Alice, Unverifiable, "")
		},
		"a withdrawal that another process has proved": func(w *world) {
			first := w.resolver
			w.options.Refresh = -1
			w.restart()
			w.Accept(false)
			w.publish()
			w.resolves(w.Alice)
			w.resolver = first
		},
		"another trust file": func(w *world) { w.addWitness("one") },
		"a fork": func(w *world) {
			w.Epoch++
			w.publish()
			w.fails(w.Vault, Unverifiable, "old origin")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(w *world) {
				w.leadsTo(endpoint)
				learn(w)
				w.node.Close()
				w.fails(w.Alice, Unreachable, "")
			})
		})
	}
}

func TestAProviderIsFetchedOnceAndThenContinued(t *testing.T) {
	withEachCache(t, func(w *world) {
		w.leadsTo(endpoint)
		w.MoveVault("https://new.example/")
		v, queries := w.Seal(), make(chan string, 10)
		w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, string(w.Vault)) {
				queries <- r.URL.RawQuery
			}
			v.ServeHTTP(out, r)
		})
		for range 2 {
			w.pass(DefaultRefresh)
			w.leadsTo("https://new.example/s/8f3c/")
		}
		if q := <-queries; q != "from=3&policy_from=1" || len(queries) > 0 {
			w.Errorf("asked for the provider with %s, and %d more times", q, len(queries))
		}
	})
}

func TestHostileNodes(t *testing.T) {
	t.Parallel()
	endless := func(part string, pause time.Duration) func(*world) {
		return func(w *world) {
			w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
				for tick := time.Tick(pause); r.Context().Err() == nil; <-tick {
					says(wire.TypeJSON, part)(out, r)
					out.(http.Flusher).Flush()
				}
			})
		}
	}
	altered := func(typ string, alter func(*world, *proof.Bundle)) func(*world) {
		return func(w *world) {
			b := w.Seal().Bundle(w.Alice, proof.Query{})
			alter(w, b)
			w.node.Show(says(typ, string(b.JSON())))
		}
	}
	for name, c := range map[string]struct {
		attack func(*world)
		kind   Kind
		text   string
	}{
		"slow loris": {func(w *world) {
			w.options.Timeout = 200 * time.Millisecond
			w.restart()
			endless(" ", 10*time.Millisecond)(w)
		}, Unreachable, "in time"},
		"endless body": {endless(strings.Repeat(" ", 1<<16), time.Microsecond), Unverifiable, "longer than"},
		"wrong type":   {altered("text/html", func(*world, *proof.Bundle) {}), Unreachable, "text/html"},
		"a bundle for another subject": {altered(wire.TypeJSON, func(w *world, b *proof.Bundle) {
			*b = *w.Seal().Bundle(w.Vault, proof.Query{})
		}), Unverifiable, "something else"},
		"the absence of another subject": {altered(wire.TypeJSON, func(w *world, b *proof.Bundle) {
			*b = *w.Seal().Bundle(rogue.New().Alice, proof.Query{})
			b.Record.ID = w.Alice
		}), Unverifiable, "proof of absence"},
		"a checkpoint too long for evidence": {altered(wire.TypeJSON, func(_ *world, b *proof.Bundle) {
			b.Log += strings.Repeat("— x "+strings.Repeat("A", 50_000)+"\n", 3)
		}), Unverifiable, "expected at most"},
		"a page that repeats": {altered(wire.TypeJSON,
			func(_ *world, b *proof.Bundle) { b.Record.More = true }), Unverifiable, "repeats"},
		"a redirect":          {func(w *world) { w.node.Show(http.RedirectHandler("/elsewhere", http.StatusFound)) }, Unreachable, "302"},
		"404 without a proof": {func(w *world) { w.node.Fail(registry.NotFound) }, Unverifiable, "only says"},
		"410 without a proof": {func(w *world) { w.node.Fail(registry.Gone) }, Unverifiable, "only says"},
		"421 without a proof": {func(w *world) { w.node.Fail(registry.Misdirected) }, Unverifiable, "only says"},
		"too many requests":   {func(w *world) { w.node.Fail(registry.Quota) }, Unreachable, ""},
		"another key":         {func(w *world) { w.node.Show(rogue.New().Seal()) }, Unverifiable, "a key of the trust file"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, nil)
			c.attack(w)
			if e := w.fails(w.Alice, c.kind, c.text); e.Lie != nil {
				t.Errorf("the log is blamed for what a node did: %v", e.Lie)
			}
		})
	}
}

func TestOneHonestNodeIsEnough(t *testing.T) {
	serving(t, func(w *world, honest *http.Handler, _ *atomic.Int64) {
		const liar = "http://liar"
		nodes := map[string]http.Handler{"liar": rogue.New().Seal(), "honest": *honest,
			"down": http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) { rogue.Refuse(out, registry.Unavailable) })}
		trust := rogue.Must(Pinned([]byte("log "+w.Key()+"\nquorum none"), liar, "http://down", "http://honest"))
		w.resolver = New(trust, Options{Transport: inProcess(func(r *http.Request) http.Handler { return nodes[r.URL.Host] })})
		defer w.resolver.Close()
		if r := w.resolves(w.Alice); len(r.Refused) != 1 || !strings.Contains(r.Refused[0].Error(), liar) {
			w.Errorf("refused: %v", r.Refused)
		}
		if r := w.resolves(w.Vault); len(r.Refused) > 0 {
			w.Errorf("the liar was asked first again: %v", r.Refused)
		}
		time.Sleep(DefaultRefresh)
		delete(nodes, "honest")
		w.fails(w.Alice, Unverifiable, liar)
	})
}

func TestOnlyAQuorumCounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	one, _ := w.addWitness("one")
	two, _ := w.addWitness("two")
	auditor, _ := w.addWitness("auditor")
	w.trustFile = strings.Replace(w.trustFile, "quorum none",
		"group witnesses 2 one two\ngroup both all witnesses auditor\nquorum both", 1)
	w.restart()
	v := w.Seal()
	by := func(c *witness.Cosigner, later time.Duration) string {
		return rogue.Must(c.Cosign(v.Note, v.Time.Add(later)))
	}
	show := func(lines string) {
		shown := v
		shown.Note += by(one, 0) + by(auditor, 0) + lines
		w.node.Show(shown)
	}
	for name, c := range map[string]struct {
		line, text string
		kind       Kind
	}{
		"one cosigner twice":           {by(one, time.Second), "2 good cosignatures", Unreachable},
		"the auditor as a witness":     {strings.Replace(by(auditor, 0), "auditor.example", "two.example", 1), "2 good cosignatures", Unreachable},
		"another origin's cosignature": {rogue.Must(two.Cosign("other."+v.Note, v.Time)), "not for this text", Unverifiable},
		"a late cosignature":           {by(two, 6*time.Minute), "that of two does not count", Unreachable},
	} {
		t.Log(name)
		show(c.line)
		w.fails(w.Alice, c.kind, c.text)
	}
	show(by(two, 0))
	if p := w.resolves(w.Alice).Proof; p.Quorum != "both" {
		t.Errorf("%+v", p)
	}
}

func TestABundleToKeep(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	w.leadsTo(endpoint) // the resolver holds the policy and the vault now
	signers := rogue.Must(proof.ParseTrust([]byte(w.trustFile)))
	for id, want := range map[registry.ID]registry.Status{w.Alice: registry.Active, w.Vault: registry.Active, rogue.New().Alice: ""} {
		b := rogue.Must(proof.ParsePages(rogue.Must(w.resolver.Bundle(t.Context(), string(id), Query{}))))
		if a, err := proof.Verify(b, signers, nil, time.Now()); err != nil || a.Record(id).Status() != want {
			t.Errorf("%s: %v: expected a proof of the status %q", id, err, want)
		}
	}
	v := w.Seal()
	partial := v.Bundle(w.Vault, proof.Query{From: 3, PolicyFrom: 1})
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
		isBundle := strings.HasSuffix(r.URL.Path, wire.SuffixBundle)
		map[bool]http.Handler{false: v, true: says(wire.TypeJSON, string(partial.JSON()))}[isBundle].ServeHTTP(out, r)
	})
	if _, err := w.resolver.Bundle(t.Context(), string(w.Vault), Query{}); !errors.Is(err, Unverifiable) {
		t.Errorf("a bundle that only this resolver could verify: %v", err)
	}
	w.node.Close()
	if _, err := w.resolver.Bundle(t.Context(), string(w.Alice), Query{}); !errors.Is(err, Unreachable) {
		t.Errorf("during an outage: %v", err)
	}
}
