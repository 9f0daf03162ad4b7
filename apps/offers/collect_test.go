package offers

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

const (
	purchases = "https://w3id.org/dpv/pd#PurchasesAndSpendingHabit"
	purpose   = "https://w3id.org/dpv#ServicePersonalisation"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var key = testkit.Key()

func idOf(name string) registry.ID {
	return registry.NewID("xz", registry.OpID(jws.NameOf([]byte(name))))
}

// offerLine returns one line of an offers file, signed by the company with this domain.
func offerLine(domain, id string, valid time.Duration) string {
	l := grant.Listing{
		ID:    id,
		Title: "Coffee",
		Tags:  []string{"coffee"},
		Ask: grant.Ask{
			Life:        30,
			RedirectURI: "https://" + domain + "/",
			Permission:  grant.Permission{Actions: []grant.Action{grant.Read}, Class: []string{purchases}, Purpose: purpose},
		},
	}
	return must(l.Sign(grant.Signer{ID: idOf(domain), KeyID: "sign-1", Key: key}, time.Now(), valid)).Text() + "\n"
}

// A site handles the HTTP requests to one company's domain.
type site func(*http.Request) (status int, body io.Reader)

func serving(status int, text string) site {
	return func(*http.Request) (int, io.Reader) { return status, strings.NewReader(text) }
}

type readFunc func([]byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

// fakeCountry is an in-memory CompanySource: one country's registry and its companies' domains. It runs on synctest's clock.
type fakeCountry struct {
	mu        sync.Mutex
	domains   []string // in the order of the country's list of companies
	sites     map[string]site
	suspended string // the domain of the suspended company, if any
	down      bool   // listing the companies fails
	untrusted bool   // the country is not trusted
	list      ListResponse
}

func (w *fakeCountry) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *fakeCountry) set(domain string, s site) {
	w.locked(func() {
		if w.sites[domain] == nil {
			w.domains = append(w.domains, domain)
		}
		w.sites[domain] = s
	})
}

func (w *fakeCountry) Countries(context.Context) (all []registry.Country) {
	w.locked(func() {
		if !w.untrusted {
			all = append(all, "xz")
		}
	})
	return all
}

func (w *fakeCountry) Companies(context.Context, registry.Country) (ids []registry.ID, _ error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.down {
		return nil, errors.New("no answer")
	}
	for _, domain := range w.domains {
		ids = append(ids, idOf(domain))
	}
	return ids, nil
}

func (w *fakeCountry) Prove(_ context.Context, id registry.ID) (*resolver.Result, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	domain := w.domains[slices.IndexFunc(w.domains, func(d string) bool { return idOf(d) == id })]
	orgStatus := registry.OrgActive
	if domain == w.suspended {
		orgStatus = registry.OrgSuspended
	}

	record := fmt.Sprintf(`{"kind":"organisation","name":"Shop","jurisdiction":"xz","domain":%q,"roles":["recipient"],`+
		`"rotation":[%q],"keys":[{"id":"sign-1","key":%[2]q,"use":["sign"]}]}`, domain, key.Public().Multikey())
	return &resolver.Result{
		ID:             id,
		Status:         registry.Active,
		Record:         []byte(record),
		Organisation:   &wire.AccreditationStatus{Status: orgStatus, Epoch: 1},
		AccreditedUses: []registry.Purpose{{Purpose: []string{purpose}, Class: []string{purchases}}},
	}, nil
}

func (w *fakeCountry) Transport(context.Context) http.RoundTripper { return w }

func (w *fakeCountry) RoundTrip(r *http.Request) (*http.Response, error) {
	var s site
	w.locked(func() { s = w.sites[r.URL.Host] })
	status, body := s(r)
	return &http.Response{StatusCode: status, Body: io.NopCloser(body)}, r.Context().Err()
}

// startCollector runs a collector. The returned function waits for the given duration, and then checks the sorted IDs of the
// listed offers.
func startCollector(t *testing.T, w *fakeCountry) (expect func(after time.Duration, ids string)) {
	c := NewCollector(w, time.Minute, prometheus.NewRegistry(), slog.New(slog.DiscardHandler))
	go c.Run(t.Context(), func(l ListResponse) { w.locked(func() { w.list = l }) })
	return func(after time.Duration, want string) {
		t.Helper()
		time.Sleep(after)
		synctest.Wait()
		var ids []string
		w.locked(func() {
			for _, o := range must(ParseListResponse(must(json.Marshal(w.list)), time.Time{})) {
				ids = append(ids, o.ID)
				if o.Verify(time.Now()) != nil {
					t.Errorf("the list has %s: %v", o.ID, o.Verify(time.Now()))
				}
			}
		})

		slices.Sort(ids)
		if strings.Join(ids, " ") != want {
			t.Fatalf("the list has %q, want %q", ids, want)
		}
	}
}

// The collector fetches offers from each company's domain. A domain that hangs, trickles bytes or sends rubbish must not get any
// offer listed, and must not delay the other domains.
func TestBadDomainsDoNotDelayCollector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &fakeCountry{sites: map[string]site{}}
		for i := range 100 {
			w.set(fmt.Sprintf("hangs%d.example", i), func(r *http.Request) (int, io.Reader) {
				<-r.Context().Done()
				return 0, nil
			})
		}

		var dripped time.Duration
		w.set("drips.example", func(r *http.Request) (int, io.Reader) {
			return 200, readFunc(func(p []byte) (int, error) {
				time.Sleep(time.Second)
				w.locked(func() { dripped += time.Second })
				return copy(p, "\n"), r.Context().Err()
			})
		})

		w.set("endless.example", func(*http.Request) (int, io.Reader) {
			return 200, io.MultiReader(strings.NewReader(offerLine("endless.example", "endless", time.Hour)),
				readFunc(func(p []byte) (int, error) { return copy(p, strings.Repeat("\n", len(p))), nil }))
		})

		w.set("redirects.example", serving(302, offerLine("redirects.example", "redirected", time.Hour)))
		w.set("html.example", serving(200, "<!doctype html>\n<script>alert(1)</script>"))

		// This domain serves an offer of another company.
		w.set("copies.example", serving(200, offerLine("good.example", "copied", time.Hour)))

		// Only the first 20 lines of a file are read.
		w.set("many.example", serving(200, strings.Repeat("rubbish\n", 19)+offerLine("many.example", "the-20th", time.Hour)+
			offerLine("many.example", "the-21st", time.Hour)))

		// The forged offer carries the signature of another offer.
		forged := offerLine("good.example", "forged", time.Hour)
		forged = forged[:strings.LastIndex(forged, ".")+1] + strings.Split(offerLine("good.example", "other", time.Hour), ".")[2]
		w.set("good.example", serving(200, forged+offerLine("good.example", "good", time.Hour)))

		expect := startCollector(t, w)
		expect(3*time.Second, "good the-20th")
		expect(50*time.Second, "good the-20th")
		w.locked(func() {
			if dripped > FetchTimeout+time.Second {
				t.Errorf("a slow answer was read for %s", dripped)
			}
		})
	})
}

func TestCollectorKeepsOfferListUpToDate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day, round = 24 * time.Hour, time.Minute + time.Second
		w := &fakeCountry{sites: map[string]site{}}
		a := serving(200, offerLine("a.example", "a", day))
		b := serving(200, offerLine("b.example", "b", day))
		w.set("a.example", serving(200, offerLine("a.example", "a", day)+offerLine("a.example", "short", 30*time.Second)))
		w.set("b.example", b)
		expect := startCollector(t, w)
		expect(time.Second, "a b short")
		expect(30*time.Second, "a b") // the short-lived offer is dropped at its expiry, before the next fetch

		// After a server error, a company's offers stay listed for the outage period. After a 404, they are dropped at once.
		w.set("a.example", serving(503, ""))
		w.set("b.example", serving(404, ""))
		expect(round, "a")
		expect(outage, "")
		w.set("a.example", a)
		w.set("b.example", b)
		expect(round, "a b")

		// A suspended company loses its offers in the next round, even while its domain fails.
		w.set("a.example", serving(503, ""))
		w.locked(func() { w.suspended = "a.example" }) // the company is still on the country's active list
		expect(round, "b")

		// While the registry is down, offers stay until the collector's outage period is over.
		w.locked(func() { w.down = true })
		expect(round, "b")
		expect(outage, "")
		w.locked(func() { w.down = false })
		expect(round, "b")

		// Distrusting or trusting the country takes effect without waiting for the next fetch.
		w.locked(func() { w.untrusted = true })
		expect(2*time.Second, "")
		w.locked(func() { w.untrusted = false })
		expect(2*time.Second, "b")

		// The country no longer lists b.example, and a.example is still suspended.
		w.locked(func() { w.domains = w.domains[:1] })
		expect(round, "")
	})
}

func TestListLimitTrimsCompanyWithMostOffersFirst(t *testing.T) {
	offer := strings.Repeat("x", 1000)
	all := []Company{
		{ID: "many", Record: []byte("{}"), Offers: slices.Repeat([]string{offer}, 20)},
		{ID: "one", Record: []byte("{}"), Offers: []string{offer}},
	}

	// Each limit (3 offers, or 4,000 bytes) leaves room for 3 of the 21 offers. The company with only one offer must keep it.
	for _, list := range []ListResponse{limited(all, 3, MaxListBytes), limited(all, MaxListedOffers, 4000)} {
		if size := len(must(json.Marshal(list))); len(list.Companies) != 2 || list.Omitted != 18 || size > 4000 {
			t.Errorf("got %d companies in %d bytes with %d offers omitted, want 2 in at most 4000 with 18 omitted", len(list.Companies), size, list.Omitted)
		}
	}
}
