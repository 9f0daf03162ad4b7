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

// newAuditedFixture returns a fixture whose resolver requires an auditor's cosignature. The resolver cached Alice's passport ten
// minutes ago. The returned function gives the registry's current view, cosigned by the auditor.
func newAuditedFixture(t *testing.T) (f *fixture, cosigned func() rogue.Snapshot) {
	f = newFixture(t, NewMemory(100))
	auditor, _ := f.addWitness("auditor")
	f.trustFile = strings.Replace(f.trustFile, "quorum none", "quorum auditor", 1)
	f.options.MaxStale = time.Hour
	f.restart()

	cosigned = func() rogue.Snapshot {
		v := f.SealAndSnapshot()
		v.Note += rogue.Must(auditor.Cosign(v.Note, v.Time))
		return v
	}

	f.node.SetHandler(cosigned())
	f.wantEndpoint(endpoint)
	f.advance(10 * time.Minute)
	return f, cosigned
}

// servePage returns a setup step that makes the node send this response to every request.
func servePage(status int, mediaType, text string) func(*fixture) {
	return func(f *fixture) {
		f.node.SetHandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
			out.Header().Set("Content-Type", mediaType)
			out.WriteHeader(status)
			fmt.Fprint(out, text)
		})
	}
}

// replaceNode restarts the resolver with url as its only node, and keeps its cache.
func (f *fixture) replaceNode(url string) {
	f.resolver = New(rogue.Must(Pinned([]byte(f.trustFile), url)), f.options)
	f.Cleanup(f.resolver.Close)
}

// None of these failures proves that the registry cheats, so the cached answer stays usable until MaxStale.
func TestStaleAnswerIsServedDuringEachKindOfOutage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		begin func(*fixture)
		kind  Kind
	}{
		"no auditor":          {func(f *fixture) { f.publish() }, Unreachable},
		"only old proofs":     {func(*fixture) {}, Stale},
		"a login page":        {servePage(http.StatusOK, "text/html", "<h1>Sign in</h1>"), Unreachable},
		"a proxy's 403":       {servePage(http.StatusForbidden, "text/html", "<h1>Blocked</h1>"), Unreachable},
		"a proxy's 404":       {servePage(http.StatusNotFound, "text/plain", "no such route"), Unreachable},
		"a proxy's 502":       {servePage(http.StatusBadGateway, "text/html", "<h1>Bad gateway</h1>"), Unreachable},
		"a gateway's JSON":    {servePage(http.StatusOK, wire.TypeJSON, `{"message":"maintenance"}`), Unreachable},
		"a gateway's problem": {servePage(http.StatusUnauthorized, wire.TypeProblem, `{"type":"about:blank","status":401}`), Unreachable},
		"an empty answer":     {servePage(http.StatusOK, wire.TypeJSON, ""), Unreachable},
		"a page in place of a tile": {func(f *fixture) {
			v := f.SealAndSnapshot()
			f.node.SetHandler(routeIf(isBundleRequest, v, respondWith("text/html", strings.Repeat("<p>", 9000))))
		}, Unreachable},
		"a redirect":           {func(f *fixture) { f.node.SetHandler(http.RedirectHandler("/login", http.StatusFound)) }, Unreachable},
		"https to a plain one": {func(f *fixture) { f.replaceNode(strings.Replace(f.node.URL, "http", "https", 1)) }, Unreachable},
		"a bad certificate": {func(f *fixture) {
			s := httptest.NewUnstartedServer(f.SealAndSnapshot())
			s.Config.ErrorLog = log.New(io.Discard, "", 0)
			s.StartTLS()
			f.Cleanup(s.Close)
			f.replaceNode(s.URL)
		}, Unreachable},
		"a restored log that is not named yet": {func(f *fixture) {
			restored := f.Fork()
			restored.Origin = f.Origin + "/2"
			restored.TimelineNumber = 2
			f.node.SetHandler(restored.SealAndSnapshot())
		}, Unreachable},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, cosigned := newAuditedFixture(t)
			c.begin(f)
			for range 2 {
				f.wantFreshError(f.Alice, c.kind, "")
				f.wantEndpoint(endpoint)
				if !f.mustResolve(f.Alice).Proof.Stale {
					t.Error("during the outage: got a fresh answer, want a stale one")
				}
			}

			f.advance(time.Hour)
			if _, err := f.resolver.Resolve(t.Context(), string(f.Alice)); !errors.Is(err, Unreachable) && !errors.Is(err, Stale) {
				t.Errorf("after MaxStale: got %v, want Unreachable or Stale", err)
			}

			// The outage ends.
			f.node.SetHandler(cosigned())
			f.restart()
			if f.mustResolve(f.Alice).Proof.Stale {
				t.Error("after the outage: got a stale answer, want a fresh one")
			}
		})
	}
}

func TestTamperingIsDetectedEvenIfCosignatureIsMissing(t *testing.T) {
	t.Parallel()

	// The map's keys are the expected error texts.
	for want, misbehave := range map[string]func(*fixture, *rogue.Registry){
		"rewritten": func(f *fixture, _ *rogue.Registry) {
			v := f.SealAndSnapshot()
			b := v.RecordBundle(f.Alice, proof.Query{})
			b.Record.Entries[0].Salt[0]++
			f.node.SetHandler(routeIf(isBundleRequest, respondWith(wire.TypeJSON, string(b.JSON())), v))
		},
		"hides a change": func(f *fixture, earlier *rogue.Registry) {
			f.CopyMapFrom(earlier)
			f.publish()
		},
		"has forked": func(f *fixture, earlier *rogue.Registry) {
			earlier.Skew = f.Skew
			earlier.AppendFillerLeaves(20)
			f.node.SetHandler(earlier.SealAndSnapshot())
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			f, cosigned := newAuditedFixture(t)
			earlier := f.Fork()
			f.UpdateAlice()
			f.node.SetHandler(cosigned())
			f.mustResolve(f.Alice)
			f.advance(DefaultRefresh)

			// The tampered response also lacks the auditor's cosignature. That must not make the failure look like an outage.
			misbehave(f, earlier)
			f.wantError(f.Alice, Unverifiable, want)
			f.node.Close()
			if r, err := f.resolver.Resolve(t.Context(), string(f.Alice)); err == nil {
				t.Errorf("outage after the tampering: got the cached answer %+v, want an error", r)
			}
		})
	}
}

// A provider changes its record often, and a lookup of any of its customers can reveal the change.
func TestPassportStaysCachedAfterProviderChange(t *testing.T) {
	t.Parallel()
	f, cosigned := newAuditedFixture(t)
	f.SetVaultEndpoint("https://new.example/")
	f.node.SetHandler(cosigned())
	f.mustResolve(f.Vault)
	f.node.RejectAllRequests(registry.Unavailable)

	// The cached endpoint is known to be outdated, so the strand is withheld. The passport itself is still served.
	f.wantEndpoint(string(registry.CountryUnreachable))
	if !f.mustResolve(f.Alice).Proof.Stale {
		t.Error("during the outage: got a fresh answer, want a stale one")
	}
}

// The outage begins after the resolver has fetched Alice's update (seq 1), but before it fetches her provider. The update stays
// cached, and her strand is withheld until the node is back.
func TestPassportUpdateIsCachedIfProviderFetchFails(t *testing.T) {
	t.Parallel()
	f, cosigned := newAuditedFixture(t)
	f.UpdateAlice()
	v := cosigned()
	f.restart() // so that the provider is fetched again

	f.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, string(f.Vault)) {
			rogue.WriteProblem(out, registry.Unavailable)
			return
		}
		v.ServeHTTP(out, r)
	})

	f.wantFreshError(f.Alice, Unreachable, "")
	f.node.RejectAllRequests(registry.Unavailable)
	f.wantEndpoint(string(registry.CountryUnreachable))
	if r := f.mustResolve(f.Alice); !r.Proof.Stale || r.Seq != 1 {
		t.Errorf("got %+v, want seq 1, marked as stale", r)
	}
	f.node.SetHandler(v)
	f.wantEndpoint(endpoint)
}

// The provider's proof has a later checkpoint than the passport's proof. The node fails while the resolver fetches the hashes
// that connect the two checkpoints. Alice's update (seq 1) must still be cached.
func TestPassportUpdateIsCachedIfConsistencyFetchFails(t *testing.T) {
	t.Parallel()
	f, cosigned := newAuditedFixture(t)
	f.UpdateAlice()
	v, later := cosigned(), cosigned()
	f.restart()
	var providerFetched atomic.Bool
	f.node.SetHandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		switch {
		case strings.Contains(r.URL.Path, string(f.Vault)):
			providerFetched.Store(true)
			later.ServeHTTP(out, r)
		case !providerFetched.Load():
			v.ServeHTTP(out, r)
		default:
			rogue.WriteProblem(out, registry.Unavailable)
		}
	})

	f.wantFreshError(f.Alice, Unreachable, "does not prove that its own")
	f.node.RejectAllRequests(registry.Unavailable)
	if r := f.mustResolve(f.Alice); !r.Proof.Stale || r.Seq != 1 {
		t.Errorf("got %+v, want seq 1, marked as stale", r)
	}
}
