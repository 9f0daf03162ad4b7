package company_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

// The company has cached the provider's old URL. Each kind of call must find the new one.
func TestCompanyFollowsProviderToNewURL(t *testing.T) {
	calls := map[string]func(*scene, *company.Access) error{
		"read":    func(_ *scene, a *company.Access) error { return read(a, a.Locations()[0]) },
		"list":    func(s *scene, a *company.Access) error { return errOf(a.Files(s.Context(), a.Locations()[0])) },
		"resume":  func(s *scene, a *company.Access) error { return errOf(s.company.Resume(s.Context(), a.Grant())) },
		"changes": func(s *scene, _ *company.Access) error { return errOf(s.company.Changes(s.Context(), s.vault.ID, "")) },
		"append": func(s *scene, a *company.Access) error {
			location := a.Locations()[0]
			if _, err := a.Append(s.Context(), location, upload("socks")); err == nil {
				s.Error("first Append after the move succeeded, want an error: an upload cannot be retried automatically")
			}
			return errOf(a.Append(s.Context(), location, upload("socks")))
		},
	}

	for name, call := range calls {
		for _, atOldURL := range []string{"nobody", "the gate"} {
			t.Run(name+"/"+atOldURL, func(t *testing.T) {
				gatetest.RunInSynctest(t, func(t *testing.T) {
					s := cachingScene(t, memnet.Transport())
					a := s.newAccess()

					// The provider registers a new URL, and serves it with a second gate that shares the first gate's stores.
					s.vault.Endpoints[0].URL += "new/"
					s.vault.PublishChanges()

					moved := s.vault.StartAnotherGate()
					s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
						if atOldURL == "nobody" && !strings.Contains(r.URL.Path, "/new") {
							panic(http.ErrAbortHandler)
						}
						moved.ServeHTTP(w, r)
					}))
					s.noError(call(s, a))
				})
			})
		}
	}
}

// After a failed read, the company queries the registry in case the provider's URL has changed. It must not repeat the query for
// every failure.
func TestVaultOutageDoesNotFloodRegistryWithLookups(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := cachingScene(t, memnet.Transport())
		a := s.newAccess()
		s.vault.SetHandler(http.NotFoundHandler())

		before := s.LookupCount(s.vault.ID)
		for range 10 {
			s.wantReason(vault.Unreachable, read(a, a.Locations()[0]))
		}
		if n := s.LookupCount(s.vault.ID) - before; n != 1 {
			t.Errorf("got %d lookups of the provider for 10 failed reads, want 1", n)
		}
	})
}

// A 404 may mean that the provider's URL has changed, so the company queries the registry. If the registry hangs, at most one
// read should wait for it.
func TestOnlyOneReadWaitsForHungRegistry(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		toRegistry := &silenceable{next: memnet.Transport()}
		s := cachingScene(t, toRegistry)
		a := s.newAccess()
		time.Sleep(90 * time.Second) // long enough for the cached record to expire, but not the token
		toRegistry.silent.Store(true)

		began := time.Now()
		for range 10 {
			s.wantReason(vault.NotFound, read(a, a.Locations()[0]+"missing/"))
		}
		if waited := time.Since(began); waited > 6*time.Second {
			t.Errorf("the reads took %s of virtual time, want one wait for the registry", waited)
		}
	})
}

// silenceable is a transport whose requests hang as long as its "silent" field is true.
type silenceable struct {
	next   http.RoundTripper
	silent atomic.Bool
}

func (s *silenceable) RoundTrip(r *http.Request) (*http.Response, error) {
	if !s.silent.Load() {
		return s.next.RoundTrip(r)
	}
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// cachingScene returns a scene that runs on synctest's clock. Its company caches records, as a server does.
func cachingScene(t *testing.T, toRegistry http.RoundTripper) *scene {
	s := sceneIn(gatetest.NewWithHTTPS(t))
	s.T = t
	r := resolver.New(s.Trust, resolver.Options{Now: s.Now, Transport: toRegistry})
	t.Cleanup(r.Close)

	s.company = company.New(s.shop.Signer, r, company.Options{Transport: s.Transport})
	t.Cleanup(s.company.Close)
	s.request = rogue.Must(s.company.Request(t.Context(), defaultAsk(), time.Hour))
	return s
}
