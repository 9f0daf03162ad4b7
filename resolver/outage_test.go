package resolver

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// audited is a world whose resolver demands an auditor, and has proved Alice ten minutes ago.
func audited(t *testing.T) (w *world, cosigned func() rogue.View) {
	w = newWorld(t, NewMemory(100))
	auditor, _ := w.addWitness("auditor")
	w.trustFile = strings.Replace(w.trustFile, "quorum none", "quorum auditor", 1)
	w.options.MaxStale = time.Hour
	w.restart()
	cosigned = func() rogue.View {
		v := w.Seal()
		v.Note += rogue.Must(auditor.Cosign(v.Note, v.Time))
		return v
	}
	w.node.Show(cosigned())
	w.leadsTo(endpoint)
	w.pass(10 * time.Minute)
	return w, cosigned
}

func page(status int, mediaType, text string) func(*world) {
	return func(w *world) {
		w.node.Answer(func(out http.ResponseWriter, _ *http.Request) {
			out.Header().Set("Content-Type", mediaType)
			out.WriteHeader(status)
			fmt.Fprint(out, text)
		})
	}
}

// replaceNode makes the resolver ask another address, and keeps its cache.
func (w *world) replaceNode(url string) {
	w.resolver = New(rogue.Must(Pinned([]byte(w.trustFile), url)), w.options)
	w.Cleanup(w.resolver.Close)
}

func TestAnOutageIsNoLie(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		begin func(*world)
		kind  Kind
	}{
		"no auditor":          {func(w *world) { w.publish() }, Unreachable},
		"only old proofs":     {func(*world) {}, Stale},
		"a login page":        {page(http.StatusOK, "text/html", "<h1>Sign in</h1>"), Unreachable},
		"a proxy's 403":       {page(http.StatusForbidden, "text/html", "<h1>Blocked</h1>"), Unreachable},
		"a proxy's 404":       {page(http.StatusNotFound, "text/plain", "no such route"), Unreachable},
		"a proxy's 502":       {page(http.StatusBadGateway, "text/html", "<h1>Bad gateway</h1>"), Unreachable},
		"a gateway's JSON":    {page(http.StatusOK, wire.TypeJSON, `{"message":"maintenance"}`), Unreachable},
		"a gateway's problem": {page(http.StatusUnauthorized, wire.TypeProblem, `{"type":"about:blank","status":401}`), Unreachable},
		"an empty answer":     {page(http.StatusOK, wire.TypeJSON, ""), Unreachable},
		"a page in place of a tile": {func(w *world) {
			v := w.Seal()
			w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
				isBundle := strings.HasSuffix(r.URL.Path, wire.SuffixBundle)
				map[bool]http.Handler{true: v, false: says("text/html", strings.Repeat("<p>", 9000))}[isBundle].ServeHTTP(out, r)
			})
		}, Unreachable},
		"a redirect":           {func(w *world) { w.node.Show(http.RedirectHandler("/login", http.StatusFound)) }, Unreachable},
		"https to a plain one": {func(w *world) { w.replaceNode(strings.Replace(w.node.URL, "http", "https", 1)) }, Unreachable},
		"a bad certificate": {func(w *world) {
			s := httptest.NewUnstartedServer(w.Seal())
			s.Config.ErrorLog = log.New(io.Discard, "", 0)
			s.StartTLS()
			w.Cleanup(s.Close)
			w.replaceNode(s.URL)
		}, Unreachable},
		"a restored log that is not named yet": {func(w *world) {
			restored := w.Fork()
			restored.Origin, restored.Epoch = w.Origin+"/2", 2
			w.node.Show(restored.Seal())
		}, Unreachable},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, cosigned := audited(t)
			c.begin(w)
			for range 2 {
				w.failsAfresh(w.Alice, c.kind, "")
				w.leadsTo(endpoint)
				if !w.resolves(w.Alice).Proof.Stale {
					t.Error("the last answer is not marked")
				}
			}
			w.pass(time.Hour)
			if _, err := w.resolver.Resolve(t.Context(), string(w.Alice)); !errors.Is(err, Unreachable) && !errors.Is(err, Stale) {
				t.Errorf("after MaxStale: %v", err)
			}
			w.node.Show(cosigned())
			w.restart()
			if w.resolves(w.Alice).Proof.Stale {
				t.Error("the outage is over, and the answer is stale")
			}
		})
	}
}

func TestAbsentWitnessesExcuseNoLie(t *testing.T) {
	t.Parallel()
	for want, lie := range map[string]func(*world, *rogue.Registry){
		"rewritten": func(w *world, _ *rogue.Registry) {
			v := w.Seal()
			b := v.Bundle(w.Alice, proof.Query{})
			b.Record.Entries[0].Salt[0]++
			w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
				isBundle := strings.HasSuffix(r.URL.Path, wire.SuffixBundle)
				map[bool]http.Handler{false: v, true: says(wire.TypeJSON, string(b.JSON()))}[isBundle].ServeHTTP(out, r)
			})
		},
		"hides a change": func(w *world, earlier *rogue.Registry) {
			w.TakeMap(earlier)
			w.publish()
		},
		"has forked": func(w *world, earlier *rogue.Registry) {
			earlier.Skew = w.Skew
			earlier.Grow(20)
			w.node.Show(earlier.Seal())
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			w, cosigned := audited(t)
			earlier := w.Fork()
			w.Update()
			w.node.Show(cosigned())
			w.resolves(w.Alice)
			w.pass(DefaultRefresh)
			lie(w, earlier)
			w.fails(w.Alice, Unverifiable, want)
			w.node.Close()
			if r, err := w.resolver.Resolve(t.Context(), string(w.Alice)); err == nil {
				t.Errorf("the answer of before the lie stands in: %+v", r)
			}
		})
	}
}

// A vault changes its record often, and the resolver learns that through any of its customers.
func TestAChangeOfItsProviderTakesNoPassportAwayInAnOutage(t *testing.T) {
	t.Parallel()
	w, cosigned := audited(t)
	w.MoveVault("https://new.example/")
	w.node.Show(cosigned())
	w.resolves(w.Vault)
	w.node.Fail(registry.Unavailable)
	w.leadsTo(string(registry.CountryUnreachable))
	if !w.resolves(w.Alice).Proof.Stale {
		t.Error("the answer is not marked")
	}
}

func TestAnOutageThatBeginsBetweenAPassportAndItsProvider(t *testing.T) {
	t.Parallel()
	w, cosigned := audited(t)
	w.Update()
	v := cosigned()
	w.restart() // so that the provider is fetched again
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, string(w.Vault)) {
			rogue.Refuse(out, registry.Unavailable)
			return
		}
		v.ServeHTTP(out, r)
	})
	w.failsAfresh(w.Alice, Unreachable, "")
	w.node.Fail(registry.Unavailable)
	w.leadsTo(string(registry.CountryUnreachable))
	if r := w.resolves(w.Alice); !r.Proof.Stale || r.Seq != 1 {
		t.Errorf("expected the newer passport, marked as stale: %+v", r)
	}
	w.node.Show(v)
	w.leadsTo(endpoint)
}

// The provider comes under a later checkpoint. The passport's bundle is then compared with that, which takes tiles.
func TestAnOutageThatBeginsAfterTheProviderWasProved(t *testing.T) {
	t.Parallel()
	w, cosigned := audited(t)
	w.Update()
	v, later := cosigned(), cosigned()
	w.restart()
	var asked atomic.Bool // for the provider
	var tiles atomic.Int64
	w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
		switch {
		case strings.Contains(r.URL.Path, string(w.Vault)):
			asked.Store(true)
			later.ServeHTTP(out, r)
		case !asked.Load():
			v.ServeHTTP(out, r)
		case tiles.Add(1) == 1:
			later.ServeHTTP(out, r)
		default:
			rogue.Refuse(out, registry.Unavailable)
		}
	})
	w.failsAfresh(w.Alice, Unreachable, "does not prove that its own")
	w.node.Fail(registry.Unavailable)
	if r := w.resolves(w.Alice); !r.Proof.Stale || r.Seq != 1 {
		t.Errorf("expected the newer passport, marked as stale: %+v", r)
	}
}
