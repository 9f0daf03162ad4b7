package api_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/apps/connector/api"
	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// TestResponsesMatchOpenAPI provokes every successful response that openapi.yaml lists. The fixture validates each against it.
// In the arguments of expect, a leading "!" marks a text that must be absent.
func TestResponsesMatchOpenAPI(t *testing.T) {
	s := newScene(t)
	s.accreditForPhones()
	alice := s.buyer(s.vault)
	attestor := s.Attestor("telecom.example")
	bob := s.holder(s.vault, func(h *holder, c *grant.Content) { c.Links = []string{attestor.Attest(h.Passport).Text()} })
	permission := s.admit(bob, "shop", "files", "phone")
	s.admit(bob, "blog", "has-phone")

	// Customers.
	s.send("", "GET /v1/openapi.yaml", "").is(200, "openapi: 3.1.0")
	next := s.get("/v1/customers?limit=1").is(200, string(min(alice.ID, bob.ID))).member("next")
	s.get("/v1/customers?limit=1&after="+next).is(200, string(max(alice.ID, bob.ID)), `!"next"`)
	s.get(bob.at).is(200, `"state":"active"`, `"links":["mobile"]`, "!+336")

	// Records.
	records := s.get(alice.at+"/records/purchase").is(200, `{"record":{"id":"a"`, `"id":"b"`, `"signature":"none"`)
	if records.Trailer.Get(api.TrailerBadLines) != "1" {
		t.Errorf("got the trailer %v, want 1 bad line", records.Trailer)
	}

	s.get(alice.at+"/records/purchase?to=2020-01", "Accept", "text/csv").is(200, "id,orderDate", "\na,2020-01-01", "!\nb,")
	s.get(alice.at+"/records/purchase?to=2019-01&format=csv").is(200, "id,orderDate", "!\na,")
	s.get(alice.at+"/records/purchase?to=2019-01").is(200, "!{")
	s.send("shop", "POST "+alice.at+"/records/purchase", purchase("c", "2021-01"), "Idempotency-Key", "1").
		is(201, "purchase/2021-01.")
	s.get(alice.at+"/records/purchase?from=2021-01&to=2021-01").is(200, `"signature":"valid","signer":"`+string(s.shop.ID))

	// Files.
	s.put(bob, "x/100% ä?#%20.html", "<script>")
	s.get(bob.at+"/files").is(200, `"a.txt"`, `"x/100% ä?#%20.html"`)
	s.get(bob.at+"/files/x/100%25%20%C3%A4%3F%23%2520.html").is(200, "<script>")
	etag := s.get(bob.at+"/files/a.txt").is(200, "hello").Header.Get("Etag")
	s.get(bob.at+"/files/a.txt", "Range", "bytes=1-2").is(206, "el", "!h")
	s.get(bob.at+"/files/a.txt", "Range", "bytes=9-").is(416)
	s.get(bob.at+"/files/a.txt", "If-None-Match", etag).is(304)
	s.send("shop", "POST "+bob.at+"/files", "bill", "Idempotency-Key", "1").is(201)

	// Identity links, before and after their attestor is deactivated.
	s.get(bob.at+"/links").is(200, `"verified":true`, "+33612345678")
	s.send("blog", "GET "+bob.at+"/links", "").is(200, `"verified":true`, "!+336")
	attestor.Deactivate()
	s.start()
	s.get(bob.at+"/links").is(200, `"verified":false,"reason":"attestor-inactive"`, "!+336")

	// Events and deletion.
	next = s.get("/v1/events").is(200, "permission.granted").member("next")
	s.send("shop", "DELETE "+bob.at+"/permissions/"+permission, "").is(204)
	s.get("/v1/events?after="+next).is(200, "permission.revoked", "deleteBy", "!permission.granted")
	s.get(bob.at+"/files").is(403, final("revoked"))
	s.get(bob.at).is(200, `"state":"revoked","reason":"given-up"`)
	s.send("shop", "DELETE "+bob.at, "").is(204)
	s.get(bob.at).is(404, final("no-customer"))
	s.contract.CheckAllSeen()
}

// accreditForPhones allows the company to ask for telephone numbers.
func (s *scene) accreditForPhones() {
	s.shop.Uses[0].Class = append(s.shop.Uses[0].Class, dpv.PersonalDataPrefix+"TelephoneNumber")
	s.shop.Update()
	s.shop.Accredit(registry.OrgActive, 1)
}

func TestBadRequestsAreRejected(t *testing.T) {
	s := newScene(t)
	h := s.buyer(s.vault)

	// Another application does not see the customer, and a wrong secret sees nothing.
	for _, request := range []string{
		"GET ",
		"DELETE ",
		"GET /records/purchase",
		"POST /records/purchase",
		"GET /files",
		"POST /files",
		"GET /files/a.txt",
		"GET /links",
		"DELETE /permissions/" + s.admit(h, "shop"),
	} {
		request = strings.Replace(request, " ", " "+h.at, 1)
		s.send("blog", request, "", "Idempotency-Key", "1").is(404, final("no-customer"))
		s.send("", request, "").is(401, final("wrong-secret"))
		s.send("shop2", request, "").is(401)
	}

	s.send("blog", "GET /v1/customers", "").is(200, `{"customers":[]}`)
	s.send("blog", "GET /v1/events", "").is(200, `"events":[]`)

	// Malformed parameters.
	for _, path := range []string{
		"/v1/customers?limit=0",
		"/v1/customers?after=x",
		"/v1/events?after=x",
		"/v1/customers/alice",
		h.at + "/records/purchases",
		h.at + "/records/purchase?since=2026-01",
		h.at + "/records/purchase?from=March",
		h.at + "/records/purchase?format=xml",
		h.at + "/records/purchase?to=2020-01;x",
		h.at + "/files/a%2F..%2Fb",
	} {
		s.get(path).is(400, final("invalid"))
	}

	s.get("/v1/people").is(404, final("not-found"))
	s.send("shop", "PUT "+h.at, "").is(405, "GET or DELETE")
	s.send("shop", "DELETE "+h.at+"/permissions/x", "").is(404, final("not-found"))
	s.get(h.at+"/records/address").is(403, final("no-permission"))
	s.get(h.at+"/records/purchase?permission=x").is(403, final("no-permission"))
}

func TestApplicationIsLimitedToItsScopes(t *testing.T) {
	s := newScene(t)
	h := s.buyer(s.vault)
	s.admit(h, "blog", "recent")
	s.send("blog", "GET "+h.at+"/records/purchase?from=2019-01", "").is(200, `"id":"b"`, `!"id":"a"`)
	s.send("blog", "GET "+h.at+"/records/purchase?to=2020-01", "").is(200, "!{")
	s.send("blog", "GET "+h.at+"/files", "").is(200, lateMonth+".own", "!2020-01")
	s.send("blog", "GET "+h.at+"/files/purchase/2020-01.own.ndjson", "").is(404)
	s.send("blog", "POST "+h.at+"/records/purchase", purchase("c", "2020-01"), "Idempotency-Key", "1").is(403, final("outside-grant"))
	s.send("blog", "GET "+h.at, "").is(200, `"since"`)

	// This holder's grant covers a second class of data, which needs its own scope.
	wide := s.holder(s.vault, func(h *holder, c *grant.Content) {
		other := h.AddStrand(s.vault, "interests", registry.Granted, gatetest.Interest).Strand.Path
		s.put(&holder{Passport: h.Passport, vault: s.vault, path: other}, "interests.txt", "chess")
		c.Class = append(c.Class, gatetest.Interest)
		c.Paths = append(c.Paths, other)
	})

	s.admit(wide, "shop", "files")
	s.get(wide.at+"/files").is(200, "a.txt", "!interests")
	s.get(wide.at + "/files/interests.txt").is(404)
	s.get(wide.at).is(200, "!Interest")
	s.admit(wide, "shop", "interests")
	s.get(wide.at+"/files/interests.txt").is(200, "chess")
	s.admit(wide, "blog", "read", "drop") // one scope's action does not go with the other's files
	s.send("blog", "GET "+wide.at+"/files", "").is(200, `{"files":[]}`)
	s.send("blog", "GET "+wide.at+"/files/a.txt", "").is(404)
	s.send("blog", "POST "+wide.at+"/records/purchase", purchase("c", lateMonth), "Idempotency-Key", "1").
		is(403, final("no-permission"))
}

func TestReadsFollowMovedGrantUntilRevoked(t *testing.T) {
	s := newScene(t)
	h := s.buyer(s.vault)
	to := s.Vault(unlimited)
	s.get(h.at+"/records/purchase").is(200, `"id":"a"`)

	// The holder moves the strand to another vault.
	h.vault = to
	h.path = h.AddStrand(to, "moved", registry.Granted, gatetest.Purchases).Strand.Path
	s.put(h, "purchase/2020-01.own.ndjson", purchase("moved", "2020-01"))
	c := h.grant.Successor(s.Now())
	c.Aud = to.ID
	c.Paths = []string{h.path}
	next := h.Give(to, c)
	rogue.Must(h.At(s.vault).Replace(s.Context(), h.grant.Name, next))
	s.get(h.at+"/files/purchase/2020-01.own.ndjson").is(200, "moved")
	s.get(h.at+"/records/purchase").is(200, "moved")

	rogue.Must(h.At(to).Revoke(s.Context(), next.Name))
	s.get(h.at+"/records/purchase").is(403, final("revoked"))
	s.get(h.at+"/files/purchase/2020-01.own.ndjson").is(403, final("revoked"))
}

func TestShortRetryAfterIsAwaitedAndLongOnePassedOn(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := sceneIn(gatetest.Public(t))
		h := s.buyer(s.vault)
		var refusals atomic.Int32
		var wait atomic.Value
		intercept(s.vault, "GET /"+h.path, func(w http.ResponseWriter, r *http.Request) {
			if refusals.Add(-1) < 0 {
				s.vault.Gate.ServeHTTP(w, r)
				return
			}
			w.Header().Set("Retry-After", wait.Load().(string))
			w.WriteHeader(http.StatusTooManyRequests)
		})

		for _, path := range []string{"/records/purchase", "/files", "/files/purchase/2020-01.own.ndjson"} {
			refusals.Store(2)
			wait.Store("0")
			s.get(h.at+path).is(200, "2020-01")
			refusals.Store(1)
			wait.Store("3600")
			s.get(h.at+path).is(429, passing("rate"), `"retryAfter":3600`)
		}
	})
}

func TestTruncatedResponseIsReportedAsError(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := sceneIn(gatetest.Public(t))
		h := s.buyer(s.vault)
		intercept(s.vault, lateMonth+".own", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(vault.HeaderGate, "1")
			_, _ = w.Write([]byte("half"))
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		})

		for _, format := range []string{"ndjson", "csv"} {
			a := s.get(h.at + "/records/purchase?format=" + format)
			_, last, _ := strings.Cut(a.body, "\n"+api.ErrorLine)
			if a.cut == nil || !strings.Contains(last, passing("unreachable")) {
				t.Errorf("%s: got %q and the read error %v, want an error line and an aborted response", format, a.body, a.cut)
			}
			s.get(h.at+"/records/purchase?from="+lateMonth+"&format="+format).is(503, passing("unreachable"))
		}

		if a := s.get(h.at + "/files/purchase/" + lateMonth + ".own.ndjson"); a.cut == nil {
			t.Errorf("truncated file: got %q without a read error, want an aborted response", a.body)
		}

		// The gate hangs.
		intercept(s.vault, "GET /"+h.path, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		s.get(h.at+"/records/purchase").is(503, `"temporary":true`)
	})
}
