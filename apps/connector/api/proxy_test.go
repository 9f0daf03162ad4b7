package api_test

import (
	"errors"
	"fmt"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/api"
	"github.com/dcann/dcann/apps/connector/export"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/faultproxy"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// TestProxyFaultsAreReportedAsTemporary injects each proxy fault into each request that a route sends to the gate. The route must
// either respond correctly, or fail with a temporary error and succeed on a retry. No permission may be suspended.
func TestProxyFaultsAreReportedAsTemporary(t *testing.T) {
	for _, route := range api.Routes() {
		t.Run(route, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				p := &proxyFixture{fixture: newFixtureIn(gatetest.NewWithHTTPS(t)), route: route}
				p.vault.SetHandler(p.proxy.WrapHandler(p.vault.Gate))
				p.newCustomer()
				requests := p.try(faultproxy.Rule{}) // without a fault
				for at := range requests {
					for _, fault := range faultproxy.Faults {
						if seen := p.try(faultproxy.Rule{Fault: fault, Skip: at}); t.Failed() {
							t.Fatalf("that was the fault %s at request %d of %q", fault.Name, at+1, seen)
						}
					}
				}
			})
		})
	}
}

// proxyFixture is a fixture whose gate is behind a proxy.
type proxyFixture struct {
	*fixture
	proxy      faultproxy.Proxy
	route      string
	customer   *holder
	permission string
	tries      int
	wantBody   string // the response body when no fault is injected
}

// newCustomer creates a customer with a permission that suits the route.
func (p *proxyFixture) newCustomer() {
	p.accreditForPhones()
	attestor := p.NewAttestor("attestor.example")
	p.customer = p.newHolder(p.vault, func(h *holder, c *grant.Content) { c.Links = []string{attestor.AttestMobileNumber(h.Passport).Text()} })
	p.put(p.customer, "purchase/2020-01.own.ndjson", purchase("a", "2020-01"))
	p.put(p.customer, "purchase/2020-02.own.ndjson", purchase("b", "2020-02"))
	if strings.Contains(p.route, "{shape}") {
		p.grantAgain(func(c *grant.Content) { withShapes(p.customer, c) })
	} else {
		p.permission = p.admit(p.customer, "shop", "files", "phone")
	}
}

// grantAgain signs the customer in with an edited copy of the current grant.
func (p *proxyFixture) grantAgain(edit func(*grant.Content)) {
	c := p.customer.grant.Content
	edit(&c)
	p.customer.grant = p.customer.GiveGrant(p.vault, c)
	p.permission = p.admit(p.customer, "shop", "purchases")
}

// The method try calls the route on a freshly started connector, and checks the result. During the call, the proxy applies the
// given rule. The method returns the requests that were sent to the gate.
func (p *proxyFixture) try(rule faultproxy.Rule) (seen []string) {
	p.tries++
	key := fmt.Sprint("try-", p.tries)
	method, _, _ := strings.Cut(p.route, " ")
	month := fmt.Sprintf("%d-01", 1900+p.tries)
	body := ""
	if method == "POST" {
		body = purchase(key, month)
	}

	request := strings.NewReplacer("{did}", string(p.customer.ID), "{id}", p.permission, "{shape}", "purchase",
		"{name...}", "a.txt").Replace(p.route)

	p.start()
	p.proxy.SetRule(rule)
	a := p.send("shop", request, body, "Idempotency-Key", key)
	seen, hit := p.proxy.ClearRule()
	if hit != (rule.Fault.Name != "") {
		p.Errorf("fault injected: got %t, want %t", hit, !hit)
	}
	if hit && (a.StatusCode/100 != 2 || a.readErr != nil) {
		if !strings.Contains(a.body, temporaryError("unreachable")) {
			p.Errorf("got %d %s, want an outage", a.StatusCode, a.body)
		}
		a = p.send("shop", request, body, "Idempotency-Key", key)
	}

	p.get("/v1/events").expect(200, "!suspended")
	switch method {
	case "GET":
		if p.tries == 1 {
			p.wantBody = a.body
		}
		if a.expect(200).body != p.wantBody {
			p.Errorf("got %q, want %q", a.body, p.wantBody)
		}
	case "POST":
		p.expectStoredOnce(a.expect(201), key, month)
	case "DELETE":
		a.expect(204)
		p.expectRevokedAtGate()
		p.grantAgain(func(c *grant.Content) { c.Nonce = key })
	default:
		p.Errorf("nothing judges the method %s", method)
	}
	return seen
}

// expectStoredOnce checks that the gate has the file named in the response, and that the append was stored only once. After a
// retry, a record may be in two files, but the API must return it only once.
func (p *proxyFixture) expectStoredOnce(a answer, id, month string) {
	files := rogue.Must(p.customer.SessionAt(p.vault).Files(p.Context(), p.customer.path))
	named := false
	for _, f := range files {
		named = named || strings.Contains(a.body, `"`+f.Name+`"`)
	}

	const before = 3 // a new customer starts with 3 files
	count := len(files) - before - (p.tries - 1)
	if strings.Contains(p.route, "{shape}") {
		count = strings.Count(p.get(p.customer.apiPath+"/records/purchase?from="+month+"&to="+month).body, id)
	}
	if !named || count != 1 {
		p.Errorf("response %s: the gate has the named file: %v, stored %d times, want true and once", a.body, named, count)
	}
}

// expectRevokedAtGate advances the clock by a minute, runs the due jobs, and checks that the gate then rejects the grant.
func (p *proxyFixture) expectRevokedAtGate() {
	p.clockOffset.Add(int64(time.Minute))
	jobs := p.store.JobQueue()
	for _, j := range rogue.Must(jobs.DueJobsInLane(p.Context(), string(p.vault.ID), 100)) {
		rogue.Must(0, errors.Join(jobs.RunJob(p.Context(), j), jobs.MarkDone(p.Context(), j)))
	}
	_, err := p.vault.Client().Token(p.Context(), p.shop.Signer, vault.ScopeOf(p.customer.grant.Name))
	if !errors.Is(err, grant.Revoked) {
		p.Errorf("token request at the gate: got %v, want Revoked", err)
	}
}

func TestExportCanBeResumedAfterProxyFault(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixtureIn(gatetest.NewWithHTTPS(t))
		s.newBuyer(s.vault)
		var proxy faultproxy.Proxy
		forward := httputil.NewSingleHostReverseProxy(rogue.Must(url.Parse(s.url)))
		forward.Transport = s.Transport
		s.url = s.StartServer(proxy.WrapHandler(forward)).URL

		for _, fault := range faultproxy.Faults {
			for at := range 2 { // request 0 lists the customers, and request 1 reads the records
				config := s.exportTo("all.ndjson")
				proxy.SetRule(faultproxy.Rule{Fault: fault, Skip: at, Lasting: true})
				if r, err := export.Run(s.Context(), config); !errors.Is(err, vault.Unreachable) {
					t.Errorf("%s at request %d: got %+v, %v, want Unreachable", fault.Name, at+1, r, err)
				}
				proxy.ClearRule()
				rogue.Must(export.Run(s.Context(), config))
				if text := string(rogue.Must(os.ReadFile(config.File))); strings.Count(text, "\n") != 2 {
					t.Errorf("%s at request %d: the repeat has left %q, want 2 records", fault.Name, at+1, text)
				}
			}
		}
	})
}
