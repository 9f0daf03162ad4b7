package accreditation_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

// losingResponses returns a client whose writes reach the registry, but get no response. It passes each write request to the
// callback "seen".
func (c *country) losingResponses(seen func(*http.Request)) *client.Client {
	proxy := c.newProxy()
	server := memnet.Serve(c.t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			proxy.ServeHTTP(w, r)
			return
		}
		seen(r)
		proxy.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	}))
	return c.clientOf(server.URL)
}

func TestApprovalIsRejectedIfApplicantChangedAfterReview(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		stays := c.apply("Stays")
		renames := c.apply("Renames")
		addsUse := c.apply("Adds a use")
		suspended := c.apply("Suspended")
		signed := c.decide(accreditation.Approved, stays, renames, addsUse, suspended)

		c.update(renames, named("Bank"))
		c.update(addsUse, using("Age", "Health"))
		c.setStatus(suspended, registry.OrgSuspended, "")

		// The response to the first submission is lost. The retry reports the outcome for each applicant.
		first := sendTo(t.Context(), c.losingResponses(func(*http.Request) {}), signed)
		expectMatch(t, first.outcomes, "^unanswered Stays")
		c.expectSent(signed, "already-accredited Stays\nrefused Renames .*has changed.*\nrefused Adds a use .*has changed.*\n"+
			"refused Suspended .*it is suspended now")

		c.expectShown(stays, "Stays: active, epoch 1")
		c.expectShown(renames, "Bank: pending, epoch 0")
		c.expectShown(addsUse, "Adds a use: pending, epoch 0")
		c.expectShown(suspended, "Suspended: suspended, epoch 1")
	})
}
