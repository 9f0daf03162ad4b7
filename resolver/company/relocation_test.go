package company_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

func TestAProviderChangesItsURL(t *testing.T) {
	calls := map[string]func(*scene, *company.Access) error{
		"read":    func(_ *scene, a *company.Access) error { return read(a, a.Locations()[0]) },
		"list":    func(s *scene, a *company.Access) error { return second(a.Files(s.Context(), a.Locations()[0])) },
		"resume":  func(s *scene, a *company.Access) error { return second(s.company.Resume(s.Context(), a.Grant())) },
		"changes": func(s *scene, _ *company.Access) error { return second(s.company.Changes(s.Context(), s.vault.ID, "")) },
		"append": func(s *scene, a *company.Access) error {
			location := a.Locations()[0]
			if _, err := a.Append(s.Context(), location, upload("socks")); err == nil {
				s.Error("an upload was repeated")
			}
			return second(a.Append(s.Context(), location, upload("socks")))
		},
	}

	for name, call := range calls {
		for _, atOldURL := range []string{"nobody", "the gate"} {
			t.Run(name+"/"+atOldURL, func(t *testing.T) {
				gatetest.Bubble(t, func(t *testing.T) {
					s := cachingScene(t)
					a := s.access()
					s.vault.Endpoints[0].URL += "new/"
					s.vault.Update()

					moved := s.vault.Sibling()
					s.vault.Serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
						if atOldURL == "nobody" && !strings.Contains(r.URL.Path, "/new") {
							panic(http.ErrAbortHandler)
						}
						moved.ServeHTTP(w, r)
					}))
					s.is("", call(s, a))
				})
			})
		}
	}
}

func TestAVaultsOutageDoesNotLoadTheRegistry(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := cachingScene(t)
		a := s.access()
		s.vault.Serve(http.NotFoundHandler())

		before := s.Lookups(s.vault.ID)
		for range 10 {
			s.is(vault.Unreachable, read(a, a.Locations()[0]))
		}
		if n := s.Lookups(s.vault.ID) - before; n != 1 {
			t.Errorf("%d lookups: expected 1", n)
		}
	})
}

// cachingScene is a scene in a bubble whose company caches records, as a server does.
func cachingScene(t *testing.T) *scene {
	s := sceneIn(gatetest.Public(t))
	s.T = t
	r := resolver.New(s.Trust, resolver.Options{Now: s.Now, Transport: memnet.Transport()})
	t.Cleanup(r.Close)

	s.company = company.New(s.shop.Signer, r, company.Options{Transport: s.Transport})
	t.Cleanup(s.company.Close)
	s.request = rogue.Must(s.company.Request(t.Context(), ask(), time.Hour))
	return s
}
