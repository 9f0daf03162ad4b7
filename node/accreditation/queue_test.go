package accreditation_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/decline"
)

func (c *country) queue() []*accreditation.Entry {
	c.t.Helper()
	all, err := accreditation.ListOrganisations(c.t.Context(), c.client, nil)
	c.must(err)
	return accreditation.NewLookAlikeIndex(all).PendingEntriesWithLookAlikes(all)
}

// expectWaiting checks the number of applications in the queue and in the node's metrics.
func (c *country) expectWaiting(n int) {
	c.t.Helper()
	if got := len(c.queue()); got != n {
		c.t.Fatalf("the queue has %d applications, want %d", got, n)
	}

	time.Sleep(3 * time.Second) // virtual time; the node updates the metric once a second
	browse(c.t, c.url+"/metrics", nil, 200, fmt.Sprintf("\ndcann_applications_waiting %d\n", n))
}

func TestQueueIncludesNewAndChangedApplicants(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		used := c.apply("Firm 1")
		renamed := c.apply("Old")
		settled := c.apply("Settled")
		c.expectSent(c.decide(accreditation.Approved, used, renamed, settled), "accredited Firm 1\naccredited Old\naccredited Settled")

		// "Firm l", with the letter l, looks like "Firm 1".
		c.apply("Firm l")
		c.update(renamed, named("=SUM(A1)"))
		c.update(used, using("Age", "Health"))

		queue := c.queue()
		newDomains().CheckAndStoreResults(t.Context(), queue...)
		var got strings.Builder
		for _, e := range queue {
			fmt.Fprintln(&got, e.Waits, e.Name, e.Check.Result, e.Check.Contact, len(e.Alike), e.Special, e.Uses)
		}

		// The columns are: reason for queueing, name, domain check, contact, number of look-alikes, special data classes, and
		// uses.
		const want = "new Firm l confirmed anna@firm.example 1 [] [Marketing:Age]\n" +
			"changed =SUM(A1) confirmed anna@firm.example 0 [] [Marketing:Age]\n" +
			"uses Firm 1 confirmed anna@firm.example 1 [Health] [Marketing:Health]\n"
		if requests := c.domainRequests.Load(); got.String() != want || requests != 1 {
			t.Errorf("after %d requests to the domain, the queue is\n%s\nwant 1 request, and\n%s", requests, &got, want)
		}

		var csv strings.Builder
		c.must(accreditation.WriteCSV(&csv, queue, nil, nil))
		expectMatch(t, csv.String(), `,'=SUM\(A1\),`)
	})
}

func TestDomainIsConfirmedOnlyIfFileListsApplicant(t *testing.T) {
	t.Parallel()
	id := registry.NewID("xz", registry.OpIDOf([32]byte{}))
	serves := func(text string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) }
	}

	testkit.RunInVirtualTime(t, func(t *testing.T) {
		for _, test := range []struct {
			answer         http.HandlerFunc
			result, detail string
		}{
			{serves(string(id)), accreditation.DomainConfirmed, "^$"},
			{http.NotFound, accreditation.DomainNotConfirmed, "status 404"},
			{http.RedirectHandler("/www", http.StatusFound).ServeHTTP, accreditation.DomainNotConfirmed, `redirects to "/www"`},
			{serves("\n"), accreditation.DomainNotConfirmed, "does not list"},
			{serves(string(id) + strings.Repeat("\n", accreditation.MaxDomainFileSize)), accreditation.DomainNotConfirmed, "too long"},
			{func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(503) }, accreditation.DomainUnreachable, "status 503"},
		} {
			e := &accreditation.Entry{ID: id, Domain: localDomain(t, func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/.well-known/dcann-organisation" {
					t.Errorf("%s is asked for", r.URL)
				}
				test.answer(w, r)
			})}
			newDomains().CheckAndStoreResults(t.Context(), e)

			expectMatch(t, e.Check.Detail, test.detail)
			err := e.Check.Err()
			if e.Check.Result != test.result || (err == nil) != (test.result == accreditation.DomainConfirmed) ||
				errors.Is(err, registry.Unavailable) != (test.result == accreditation.DomainUnreachable) {
				t.Errorf("%s: got %s with the error %v, want %s", test.detail, e.Check.Result, err, test.result)
			}
		}
	})
}

func TestDeclinedApplicationLeavesQueueUntilCorrected(t *testing.T) {
	inCountry(t, func(t *testing.T, c *country) {
		id := c.apply("Firm")
		link, _ := c.startDesk(c.url, t.TempDir())
		declineAtDesk := func() string {
			page, form := fillIn(t, link, id, "declined", "a private note")
			browse(t, page, form, 200, "Declined (1)")
			return browse(t, link+"decisions.json", nil, 200, "")
		}
		expectNothingToSign := func(saved string) {
			t.Helper()
			if all := c.sign([]byte(saved)).Decisions; len(all) != 1 || slices.ContainsFunc(all, accreditation.Decision.NeedsSignature) {
				t.Errorf("want one decision that needs no signature in\n%s", saved)
			}
		}
		decisions := declineAtDesk()
		c.expectWaiting(1)

		// Rename the JSON member "public", to imitate a file from an earlier release. Those releases never signed a decline.
		expectNothingToSign(strings.Replace(decisions, `"public"`, `"unknown"`, 1))

		signed := c.sign([]byte(decisions))
		for range 2 {
			c.expectSent(signed, "declined Firm")
		}
		c.expectWaiting(0)

		// Each correction is a new application, which can be declined again.
		c.update(id, named("Firm SA"))
		c.expectWaiting(1)
		c.setStatus(id, registry.OrgSuspended, decline.FormatReason(1, ""))
		c.expectWaiting(0)
		c.update(id, named("Firm SAS"))
		late := c.sign([]byte(declineAtDesk()))
		c.expectSent(c.decide(accreditation.Approved, id), "accredited Firm SAS")

		// A late decline must not suspend an organisation that has been accredited.
		c.expectSent(late, "refused Firm SAS .*it is active now")
		c.update(id, named("Bank"))
		expectNothingToSign(declineAtDesk())

		// An update does not lift an ordinary suspension, even if its reason is "declined".
		c.setStatus(id, registry.OrgSuspended, "declined")
		c.update(id, named("Bank SA"))
		c.expectWaiting(0)
	})
}
