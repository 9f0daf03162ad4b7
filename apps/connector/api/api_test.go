package api_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/apps/connector/api"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// TestResponsesMatchOpenAPI triggers every successful response that openapi.yaml lists, and the fixture validates each response
// against that file.
//
// In the arguments of s.send(...).expect, a leading "!" marks a string that must be absent. The first argument of s.send is an
// application's secret, "shop" or "blog". s.get always uses "shop". Every holder has the file a.txt, which contains "hello". A
// buyer also has one invalid line and two purchases: "a" in 2020-01, and "b" in futureMonth.
func TestResponsesMatchOpenAPI(t *testing.T) {
	s := newFixture(t)
	s.accreditForPhones()
	alice := s.newBuyer(s.vault)
	attestor := s.NewAttestor("telecom.example")
	bob := s.newHolder(s.vault, func(h *holder, c *grant.Content) { c.Links = []string{attestor.AttestMobileNumber(h.Passport).Text()} })
	permission := s.admit(bob, "shop", "files", "phone")
	s.admit(bob, "blog", "has-phone")

	// Customers.
	s.send("", "GET /v1/openapi.yaml", "").expect(200, "openapi: 3.1.0")
	next := s.get("/v1/customers?limit=1").expect(200, string(min(alice.ID, bob.ID))).member("next")
	s.get("/v1/customers?limit=1&after="+next).expect(200, string(max(alice.ID, bob.ID)), `!"next"`)
	s.get(bob.apiPath).expect(200, `"state":"active"`, `"links":["mobile"]`, "!+336")

	// Records.
	records := s.get(alice.apiPath+"/records/purchase").expect(200, `{"record":{"id":"a"`, `"id":"b"`, `"signature":"none"`)
	if records.Trailer.Get(api.SkippedLinesTrailer) != "1" {
		t.Errorf("got the trailer %v, want 1 bad line", records.Trailer)
	}

	s.get(alice.apiPath+"/records/purchase?to=2020-01", "Accept", "text/csv").expect(200, "id,orderDate", "\na,2020-01-01", "!\nb,")
	s.get(alice.apiPath+"/records/purchase?to=2019-01&format=csv").expect(200, "id,orderDate", "!\na,")
	s.get(alice.apiPath+"/records/purchase?to=2019-01").expect(200, "!{")
	s.send("shop", "POST "+alice.apiPath+"/records/purchase", purchase("c", "2021-01"), "Idempotency-Key", "1").
		expect(201, "purchase/2021-01.")
	s.get(alice.apiPath+"/records/purchase?from=2021-01&to=2021-01").expect(200, `"signature":"valid","signer":"`+string(s.shop.ID))

	// Files.
	s.put(bob, "x/100% ä?#%20.html", "<script>")
	s.get(bob.apiPath+"/files").expect(200, `"a.txt"`, `"x/100% ä?#%20.html"`)
	s.get(bob.apiPath+"/files/x/100%25%20%C3%A4%3F%23%2520.html").expect(200, "<script>")
	etag := s.get(bob.apiPath+"/files/a.txt").expect(200, "hello").Header.Get("Etag")
	s.get(bob.apiPath+"/files/a.txt", "Range", "bytes=1-2").expect(206, "el", "!h")
	s.get(bob.apiPath+"/files/a.txt", "Range", "bytes=9-").expect(416)
	s.get(bob.apiPath+"/files/a.txt", "If-None-Match", etag).expect(304)
	s.send("shop", "POST "+bob.apiPath+"/files", "bill", "Idempotency-Key", "1").expect(201)

	// Identity links, before and after their attestor is deactivated.
	s.get(bob.apiPath+"/links").expect(200, `"verified":true`, "+33612345678")
	s.send("blog", "GET "+bob.apiPath+"/links", "").expect(200, `"verified":true`, "!+336")
	attestor.Deactivate()
	s.start()
	s.get(bob.apiPath+"/links").expect(200, `"verified":false,"reason":"attestor-inactive"`, "!+336")

	// Events and deletion.
	next = s.get("/v1/events").expect(200, "permission.granted").member("next")
	s.send("shop", "DELETE "+bob.apiPath+"/permissions/"+permission, "").expect(204)
	s.get("/v1/events?after="+next).expect(200, "permission.revoked", "deleteBy", "!permission.granted")
	s.get(bob.apiPath+"/files").expect(403, permanentError("revoked"))
	s.get(bob.apiPath).expect(200, `"state":"revoked","reason":"given-up"`)
	s.send("shop", "DELETE "+bob.apiPath, "").expect(204)
	s.get(bob.apiPath).expect(404, permanentError("no-customer"))
	s.contract.FailOnUntestedResponses()
}

// accreditForPhones allows the company to ask for telephone numbers.
func (s *fixture) accreditForPhones() {
	s.shop.Uses[0].Class = append(s.shop.Uses[0].Class, dpv.PersonalDataPrefix+"TelephoneNumber")
	s.shop.PublishChanges()
	s.shop.PublishAccreditation(registry.OrgActive, 1)
}

func TestBadRequestsAreRejected(t *testing.T) {
	s := newFixture(t)
	h := s.newBuyer(s.vault)

	// Another application gets 404 for this customer, and a wrong secret gets 401.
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
		request = strings.Replace(request, " ", " "+h.apiPath, 1)
		s.send("blog", request, "", "Idempotency-Key", "1").expect(404, permanentError("no-customer"))
		s.send("", request, "").expect(401, permanentError("wrong-secret"))
		s.send("shop2", request, "").expect(401)
	}

	s.send("blog", "GET /v1/customers", "").expect(200, `{"customers":[]}`)
	s.send("blog", "GET /v1/events", "").expect(200, `"events":[]`)

	// Malformed parameters.
	for _, path := range []string{
		"/v1/customers?limit=0",
		"/v1/customers?after=x",
		"/v1/events?after=x",
		"/v1/customers/alice",
		h.apiPath + "/records/purchases",
		h.apiPath + "/records/purchase?since=2026-01",
		h.apiPath + "/records/purchase?from=March",
		h.apiPath + "/records/purchase?format=xml",
		h.apiPath + "/records/purchase?to=2020-01;x",
		h.apiPath + "/files/a%2F..%2Fb",
	} {
		s.get(path).expect(400, permanentError("invalid"))
	}

	s.get("/v1/people").expect(404, permanentError("not-found"))
	s.send("shop", "PUT "+h.apiPath, "").expect(405, "GET or DELETE")
	s.send("shop", "DELETE "+h.apiPath+"/permissions/x", "").expect(404, permanentError("not-found"))
	s.get(h.apiPath+"/records/address").expect(403, permanentError("no-permission"))
	s.get(h.apiPath+"/records/purchase?permission=x").expect(403, permanentError("no-permission"))
}

// An application gets only what its scopes allow, even if the grant allows more. s.admit takes a holder, an application and the
// application's scopes. The scope "recent" covers purchases since last month. The scope "read" only allows reading purchases, and
// "drop" only allows appending files.
func TestApplicationIsLimitedToItsScopes(t *testing.T) {
	s := newFixture(t)
	h := s.newBuyer(s.vault)
	s.admit(h, "blog", "recent")
	s.send("blog", "GET "+h.apiPath+"/records/purchase?from=2019-01", "").expect(200, `"id":"b"`, `!"id":"a"`)
	s.send("blog", "GET "+h.apiPath+"/records/purchase?to=2020-01", "").expect(200, "!{")
	s.send("blog", "GET "+h.apiPath+"/files", "").expect(200, futureMonth+".own", "!2020-01")
	s.send("blog", "GET "+h.apiPath+"/files/purchase/2020-01.own.ndjson", "").expect(404)
	s.send("blog", "POST "+h.apiPath+"/records/purchase", purchase("c", "2020-01"), "Idempotency-Key", "1").expect(403, permanentError("outside-grant"))
	s.send("blog", "GET "+h.apiPath, "").expect(200, `"since"`)

	// This holder's grant covers a second class of data, which needs its own scope.
	wide := s.newHolder(s.vault, func(h *holder, c *grant.Content) {
		other := h.AddStrand(s.vault, "interests", registry.Granted, gatetest.Interest).Strand.Path
		s.put(&holder{Passport: h.Passport, vault: s.vault, path: other}, "interests.txt", "chess")
		c.Class = append(c.Class, gatetest.Interest)
		c.Paths = append(c.Paths, other)
	})

	s.admit(wide, "shop", "files")
	s.get(wide.apiPath+"/files").expect(200, "a.txt", "!interests")
	s.get(wide.apiPath + "/files/interests.txt").expect(404)
	s.get(wide.apiPath).expect(200, "!Interest")
	s.admit(wide, "shop", "interests")
	s.get(wide.apiPath+"/files/interests.txt").expect(200, "chess")
	s.admit(wide, "blog", "read", "drop") // one scope's action must not apply to the other scope's files
	s.send("blog", "GET "+wide.apiPath+"/files", "").expect(200, `{"files":[]}`)
	s.send("blog", "GET "+wide.apiPath+"/files/a.txt", "").expect(404)
	s.send("blog", "POST "+wide.apiPath+"/records/purchase", purchase("c", futureMonth), "Idempotency-Key", "1").
		expect(403, permanentError("no-permission"))
}

func TestStrandIsReadableAfterMovingToAnotherVault(t *testing.T) {
	s := newFixture(t)
	h := s.newBuyer(s.vault)
	to := s.NewVault(unlimited)
	s.get(h.apiPath+"/records/purchase").expect(200, `"id":"a"`)

	// The holder moves the strand to another vault.
	h.vault = to
	h.path = h.AddStrand(to, "moved", registry.Granted, gatetest.Purchases).Strand.Path
	s.put(h, "purchase/2020-01.own.ndjson", purchase("moved", "2020-01"))
	c := h.grant.Successor(s.Now())
	c.Aud = to.ID
	c.Paths = []string{h.path}
	next := h.GiveGrant(to, c)
	rogue.Must(h.SessionAt(s.vault).Replace(s.Context(), h.grant.Name, next))
	s.get(h.apiPath+"/files/purchase/2020-01.own.ndjson").expect(200, "moved")
	s.get(h.apiPath+"/records/purchase").expect(200, "moved")

	rogue.Must(h.SessionAt(to).Revoke(s.Context(), next.Name))
	s.get(h.apiPath+"/records/purchase").expect(403, permanentError("revoked"))
	s.get(h.apiPath+"/files/purchase/2020-01.own.ndjson").expect(403, permanentError("revoked"))
}

func TestThrottledCallIsRetriedOnlyIfWaitIsShort(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixtureIn(gatetest.NewWithHTTPS(t))
		h := s.newBuyer(s.vault)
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
			s.get(h.apiPath+path).expect(200, "2020-01")
			refusals.Store(1)
			wait.Store("3600")
			s.get(h.apiPath+path).expect(429, temporaryError("rate"), `"retryAfter":3600`)
		}
	})
}

func TestTruncatedResponseIsReportedAsError(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixtureIn(gatetest.NewWithHTTPS(t))
		h := s.newBuyer(s.vault)
		intercept(s.vault, futureMonth+".own", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(vault.HeaderGate, "1")
			_, _ = w.Write([]byte("half"))
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		})

		for _, format := range []string{"ndjson", "csv"} {
			a := s.get(h.apiPath + "/records/purchase?format=" + format)
			_, last, _ := strings.Cut(a.body, "\n"+api.StreamErrorLinePrefix)
			if a.readErr == nil || !strings.Contains(last, temporaryError("unreachable")) {
				t.Errorf("%s: got %q and the read error %v, want an error line and an aborted response", format, a.body, a.readErr)
			}
			s.get(h.apiPath+"/records/purchase?from="+futureMonth+"&format="+format).expect(503, temporaryError("unreachable"))
		}

		if a := s.get(h.apiPath + "/files/purchase/" + futureMonth + ".own.ndjson"); a.readErr == nil {
			t.Errorf("truncated file: got %q without a read error, want an aborted response", a.body)
		}

		// The gate hangs.
		intercept(s.vault, "GET /"+h.path, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		s.get(h.apiPath+"/records/purchase").expect(503, `"temporary":true`)
	})
}

func TestAppendFailsIfProviderRecordCannotBeVerified(t *testing.T) {
	s := newFixture(t)
	buyer := s.newBuyer(s.vault)
	filer := s.newHolder(s.vault, nil)
	s.admit(filer, "shop", "files")
	s.get(buyer.apiPath + "/records/purchase").expect(200)
	s.get(filer.apiPath + "/files").expect(200)

	s.World.SetLookupFault(s.vault.ID, gatetest.RespondUnavailable)
	outage := temporaryError("country-unreachable")
	s.send("shop", "POST "+buyer.apiPath+"/records/purchase", purchase("c", "2021-01"), "Idempotency-Key", "1").expect(503, outage)
	s.send("shop", "POST "+filer.apiPath+"/files", "bill", "Idempotency-Key", "2").expect(503, outage)
	s.get(buyer.apiPath+"/records/purchase").expect(200, `!"id":"c"`)
}
