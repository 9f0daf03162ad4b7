package gate_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const (
	oldURL   = "https://old.example/"
	newURL   = "https://new.example/"
	otherURL = "https://dav.example/"
)

// movingVault has one grant, and a gate that is reachable at oldURL, newURL and otherURL.
type movingVault struct {
	*scene
	given *grant.Grant
}

func newMovingVault(t *testing.T, endpoint string) *movingVault {
	s := &movingVault{scene: sceneIn(gatetest.NewWithHTTPS(t), nil)}
	s.given = s.giveGrant(nil)
	for _, host := range []string{"old.example", "new.example", "dav.example"} {
		s.ServeDomain(host, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Date", s.Now().UTC().Format(http.TimeFormat)) // clients set their clocks from this header
			s.vault.Gate.ServeHTTP(w, r)
		}))
	}

	s.list(endpoint)
	s.noError(s.readAt(endpoint))
	return s
}

func endpointsAt(urls ...string) (endpoints []registry.Endpoint) {
	for _, u := range urls {
		endpoints = append(endpoints, registry.Endpoint{Protocol: registry.ProtocolHTTP, URL: u})
	}
	return endpoints
}

// The method list publishes the provider's endpoints in the registry. It does not refresh the gate's cached record.
func (s *movingVault) list(urls ...string) {
	time.Sleep(time.Second) // virtual time
	s.vault.Endpoints = endpointsAt(urls...)
	s.vault.PublishChanges()
}

// sessionAt returns a session for a client that takes the given URL as the provider's first endpoint. The client checks the
// issuer and the token's locations.
func (s *movingVault) sessionAt(endpoint string) (*vault.Session, error) {
	g, err := vault.Discover(s.Context(), s.vault.ID, &registry.Record{Endpoints: endpointsAt(endpoint)}, s.Transport)
	if err != nil {
		return nil, err
	}
	return g.As(s.shop.Signer, vault.ScopeOf(s.given.Name)), nil
}

func (s *movingVault) readAt(endpoint string) error {
	session, err := s.sessionAt(endpoint)
	if err != nil {
		return err
	}
	return s.read(session)
}

// tokenStatus requests a token without discovery, and returns the HTTP status.
func (s *movingVault) tokenStatus(endpoint, audience string) int {
	form := url.Values{
		"grant_type":            {"client_credentials"},
		"scope":                 {string(vault.ScopeOf(s.given.Name))},
		"client_assertion_type": {vault.AssertionType},
		"client_assertion":      {must(grant.Assert(s.shop.Signer, audience, s.Now()))},
	}
	answer := must((&http.Client{Transport: s.Transport}).PostForm(endpoint+vault.PathToken, form))
	defer answer.Body.Close()
	return answer.StatusCode
}

func TestGateServesOldAndNewURLAfterEndpointChange(t *testing.T) {
	moves := map[string]struct{ from, to string }{
		"another host":   {oldURL, newURL},
		"another path":   {oldURL + "a/", oldURL + "b/"},
		"a longer path":  {oldURL, oldURL + "v2/"},
		"a shorter path": {oldURL + "v1/", oldURL},
	}

	// Each of these can be the first request to arrive at the new URL, and must make the gate notice that its URL has changed.
	firstRequests := map[string]func(*movingVault, string){
		"metadata": func(s *movingVault, to string) { s.noError(s.readAt(to)) },
		"token":    func(s *movingVault, to string) { s.equal("status", s.tokenStatus(to, to), http.StatusOK) },
		"data with a sibling's token": func(s *movingVault, to string) {
			unaware := s.vault.Gate
			s.vault.Gate = s.vault.StartAnotherGate()
			session := must(s.sessionAt(to))
			s.noError(s.read(session))
			s.vault.Gate = unaware
			s.noError(s.read(session))
		},
	}

	for name, move := range moves {
		for request, send := range firstRequests {
			t.Run(name+"/"+request, func(t *testing.T) {
				gatetest.RunInSynctest(t, func(t *testing.T) {
					s := newMovingVault(t, move.from)
					s.list(move.to, move.from)
					send(s, move.to)
					s.noError(s.readAt(move.to))
					s.noError(s.readAt(move.from))
				})
			})
		}
	}
}

func TestFormerGateURLStopsWorkingAfterGracePeriod(t *testing.T) {
	endings := map[string]func(*movingVault){
		"after a day":        func(s *movingVault) { s.AdvanceClock(2 * time.Hour) },
		"when it is removed": func(s *movingVault) { s.list(newURL) },
		"at the next move":   func(s *movingVault) { s.list(otherURL, newURL, oldURL) },
		"for good": func(s *movingVault) {
			s.list(newURL)
			s.list(newURL, oldURL)
		},
	}
	for name, end := range endings {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newMovingVault(t, oldURL)
				s.list(newURL, oldURL)
				s.AdvanceClock(23 * time.Hour)
				s.list(newURL, otherURL, oldURL) // this update does not restart the old URL's one-day grace period
				s.noError(s.readAt(oldURL))

				end(s)
				s.ExpireCaches()
				s.wantReason(vault.WrongGate, s.readAt(oldURL))
				s.equal("status", s.tokenStatus(oldURL, oldURL), http.StatusUnauthorized)
			})
		})
	}
}

func TestGateRejectsAssertionForDifferentEndpoint(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newMovingVault(t, oldURL)
		s.list(newURL, otherURL, oldURL)
		for _, endpoint := range []string{newURL, otherURL, oldURL} {
			s.equal("status at "+endpoint, s.tokenStatus(endpoint, otherURL), http.StatusUnauthorized)
		}
		s.wantReason(vault.WrongGate, s.readAt(otherURL))
	})
}

func TestUnknownGateURLsDoNotCauseLookupFlood(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newMovingVault(t, oldURL)
		before := s.LookupCount(s.vault.ID)
		var requests sync.WaitGroup
		for i := range 20 {
			requests.Go(func() { s.tokenStatus(oldURL, fmt.Sprintf("https://host%d.example/", i)) })
		}
		requests.Wait()
		if lookups := s.LookupCount(s.vault.ID) - before; lookups > 2 {
			t.Errorf("20 unknown audiences caused %d lookups, want at most 2", lookups)
		}

		// The gate rate-limits these lookups, but still notices a real change of URL within the same second.
		s.vault.Endpoints = endpointsAt(newURL, oldURL)
		s.vault.PublishChanges()
		s.equal("status", s.tokenStatus(newURL, newURL), http.StatusOK)
	})
}

func TestGateLogsChangeOfProviderURLOrStatus(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "log")
		file := must(os.Create(path))
		defer file.Close()
		s := newScene(t, func(c *gate.Config) { c.Log = slog.New(slog.NewTextHandler(file, nil)) })
		expectOnce := func(want string) {
			t.Helper()
			time.Sleep(2 * time.Minute) // wait in virtual time until the gate's cached record expires
			if log := string(must(os.ReadFile(path))); strings.Count(log, want) != 1 {
				t.Errorf("got the log\n%s\nwant one line with %s", log, want)
			}
		}

		expectOnce("standing=active")
		s.vault.Endpoints = endpointsAt(newURL)
		s.vault.PublishChanges()
		expectOnce(`level=INFO msg="gate URL changed" issuer=` + newURL)
		s.vault.PublishAccreditation(registry.OrgSuspended, 1)
		expectOnce(`level=INFO msg="provider status" provider=` + string(s.vault.ID) + " standing=suspended")
	})
}

func TestGateWarnsOfChangedRotationKeys(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		expect := func(after time.Duration, want bool) {
			t.Helper()
			s.AdvanceClock(after)
			s.ExpireCaches()
			// This sleep is in virtual time. The gate checks its provider's record every 5 s.
			time.Sleep(10 * time.Second)
			s.wantWarning(s.vault.Gate, "rotation keys have changed", want)
		}

		s.vault.Endpoints = endpointsAt(newURL)
		s.vault.PublishChanges()
		expect(time.Minute, false)

		s.vault.Rotation = append(s.vault.Rotation, testkit.Key().Public().Multikey())
		s.vault.PublishChanges()
		expect(time.Minute, true)

		// The warning remains after a restart of the gate, and after a later update of the provider's record.
		s.vault.Endpoints = endpointsAt(newURL, oldURL)
		s.vault.PublishChanges()
		s.restart(func(*gate.Config) {})
		expect(71*time.Hour, true)
		expect(2*time.Hour, false)
	})
}
