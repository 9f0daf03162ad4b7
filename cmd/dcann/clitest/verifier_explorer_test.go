package clitest

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// The explorer's pages show keys, public strands and history. They must hide private strands. They must also hide a provider's
// name if the provider is not accredited. In runLine, "DID" stands for the provider "Vault", and "./NAME" stands for a key file.
func TestExplorerShowsKeysProvidersAndHistory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := registerProvider(t)
		p.mustRun("org", "status", "--accreditation-key", p.accreditation, "--status", "active", p.id)

		// Operation 1 retires the provider's first key, sign-1, and replaces it with sign-2. Operation 2 declares sign-2 stolen.
		p.runLine("org update DID --key ./owner.pem --replace ./new.pem").expect(program.ExitOK)
		p.runLine("org update DID --yes --key ./owner.pem --stolen sign-2").expect(program.ExitOK)

		// This provider is never accredited.
		impostor := p.mustRun("org", "create", "--rotation", p.file("new.pem"), "--name", "Vault Impostor",
			"--role", "provider", "--endpoint", "https://impostor.example/")

		// The passport has a public strand at each provider, and the private strand "diary".
		passport := p.mustRun("passport", "create", "--rotation", p.file("owner.pem"), "--grant-key", p.file("old.pem"))
		add := "strand add --key ./owner.pem --class Interest " + passport
		p.runLine(add + " --id recipes --path r --visibility public --provider DID").expect(program.ExitOK)
		p.runLine(add + " --id films --path f --visibility public --provider " + impostor).expect(program.ExitOK)
		p.runLine(add + " --id diary --path d --visibility granted --provider DID").expect(program.ExitOK)
		p.mustRun("prove", passport) // waits until these changes are published

		// Each query maps to strings that its page must contain. A string that starts with "!" must be absent.
		for query, want := range map[string][]string{
			passport: {"<b>grant-1</b>", "signs grants", "<bdi>Vault</bdi>", "<code>" + impostor, "!Impostor", "The provider is awaiting review.",
				"Operation 3: update", "strands changed", "!diary", "../1.0/identifiers/" + passport},
			p.id: {">retired ", ">stolen<", "key sign-2 declared stolen", "!Latest operations"},
			// This query opens the history page that ends before operation 2.
			p.id + "&before=2": {"key sign-1 retired", "!Operation 2", "Latest operations"},
			// A search for a part of a name, with a leading space.
			"+vau": {"<bdi>Vault</bdi>", "!Impostor"},
		} {
			answer := rogue.Must(http.Get(p.registryProxy.URL + "/explorer/record?id=" + query))
			page := string(rogue.Must(io.ReadAll(answer.Body)))
			answer.Body.Close()
			commandResult{t: t, code: answer.StatusCode, stdout: page}.expect(http.StatusOK, want...)
		}
	})
}

// explore searches the explorer for the given text, and checks that the page contains each string in want. A string that starts
// with "!" must be absent. HTML tags are replaced by spaces first.
func (a *applicants) explore(typed string, want ...string) {
	a.t.Helper()
	page := browse(a.t, a.registryProxy.URL+"/explorer/record?id="+url.QueryEscape(typed), nil, http.StatusOK, "")
	text := strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(page, " ")), " ")
	for _, part := range want {
		part, absent := strings.CutPrefix(part, "!")
		if strings.Contains(text, part) == absent {
			a.t.Errorf("%s: has %q: got %v, want %v, in\n%s", typed, part, absent, !absent, text)
		}
	}
}

// Each page is opened right after a change, while the explorer's cache still holds the previous version.
func TestExplorerShowsConsistentOrganisationStatus(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const banner = "Not accredited."
		a := newApplicants(t)
		id := a.apply("Tax Office")
		decide := func(status, reason string) {
			a.mustRun("org", "status", "--yes", "--accreditation-key", a.key, "--status", status, "--reason", reason, id)
		}
		expect := func(want ...string) {
			t.Helper()
			a.mustRun("prove", id) // waits until the change is published
			a.explore(id, append(want, "!Status active", "!declined at operation")...)
		}
		expect("Status Awaiting review Registry", banner, "(unverified)", "!Registry decision")

		decide("declined", "no <b>papers</b>")
		const reason = "no &lt;b&gt;papers&lt;/b&gt;"
		expect("Status Declined Reason "+reason, banner)

		// After a rename, the old decision's reason must appear only in the history, and not next to the new status.
		a.update(id, "--name", "Firm")
		expect("Status Awaiting review Registry", banner, "Registry decision Declined", "Reason: "+reason+" Operation 0")
		decide("active", "papers checked")
		expect("Status Accredited Reason papers checked", "!"+banner, "!(unverified)", "Reason: papers checked Operation 1")
		a.update(id, "--name", "Bank")
		expect("Status Awaiting review Registry", banner, "Reason: papers checked Operation 1")

		decide("suspended", "lost data")
		expect("Status Suspended Reason lost data", banner)
		decide("revoked", "forged papers")
		expect("Status Revoked Reason forged papers", banner, "Reason: forged papers Registry decision Suspended")
		a.mustRun("org", "deactivate", "--key", a.file("org.pem"), "--yes", id)
		expect("Status Revoked Reason forged papers", banner)

		id = a.apply("Short-lived")
		decide("active", "papers checked")
		a.mustRun("org", "deactivate", "--key", a.file("org.pem"), "--yes", id)
		expect("Status Closed Registry", banner, "Registry decision Accredited")
	})
}

func TestExplorerCanFindSuspendedOrganisation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		a.setStatus(a.apply("Vault Two", "--domain", "two.example"), "active")
		a.setStatus(a.apply("Vault", "--domain", "declined.example"), "declined")
		a.apply("Vault", "--domain", "pending.example")
		id := a.apply("Vault", "--domain", "one.example")
		a.setStatus(id, "active")

		a.setStatus(id, "suspended")
		a.mustRun("prove", id)
		a.explore("one.example", "Vault Suspended Not accredited in XZ", "!No results")

		a.setStatus(id, "revoked")
		a.mustRun("prove", id)
		a.explore("vault", "Purpose: Marketing. Vault Revoked", "!declined.example", "!pending.example")
		a.explore("vau", "Vault Two", "!Revoked")
		a.explore("pending.example", "No results")

		// Any search text that contains the full identifier finds the record.
		for _, pasted := range []string{id + "#sign-1", url.QueryEscape(id), id + "/", `{"id":"` + id + `","seq":1}`,
			"https://xz.example/explorer/record?id=" + url.QueryEscape(id) + "&before=2", "https://xz.example/v1/records/" + id + "/jwks"} {
			a.explore(pasted, "Status Revoked")
		}
		browse(t, a.registryProxy.URL+"/explorer/record?id="+id+"a", nil, http.StatusBadRequest, "Invalid identifier")
	})
}

func TestExplorerSearchNormalisesNamesDomainsAndLEIs(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const lei = "529900T8BM49AURSDO55"
		a := newApplicants(t)
		faraway := a.apply("The Faraway Vault Ltd.", "--domain", "www.xn--bcher-kva.example", "--lei", lei)
		mary := a.apply("St. Mary Storage", "--domain", "mary.example")

		for _, status := range []string{"active", "suspended"} {
			a.setStatus(faraway, status)
			a.setStatus(mary, status)
			a.mustRun("prove", mary)
			for _, typed := range []string{"Faraway Vault Ltd", "Faraway Vault", "the faraway vault ltd", "bücher.example", "https://www.Bücher.example/shop",
				"LEI " + lei, "lei: " + strings.ToLower(lei)} {
				a.explore(typed, "The Faraway Vault Ltd.", "!St. Mary")
			}
			for _, typed := range []string{"St. Mary Storage.", "The St. Mary Storage", "www.mary.example", "mary.example."} {
				a.explore(typed, "!No results", "!Faraway")
			}
			if status == "active" {
				a.explore("Faraway", "The Faraway Vault Ltd.", "To find a suspended or revoked organisation")
			}
		}

		a.explore("St Mary Storage", "St. Mary Storage Suspended")
		a.explore("Faraway", "No results")
	})
}

func TestExplorerShowsChangesThatCanStillBeUndone(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		id := a.apply("Bank")
		a.setStatus(id, "active")
		a.update(id, "--name", "Bank", "--domain", "new.example")
		a.mustRun("prove", id)
		a.explore("Bank", "Bank Awaiting review")

		a.update(id, "--domain", a.domain)
		a.mustRun("prove", id)
		a.explore(id, "Status Accredited", "identity changed back", "!is not active")

		a.mustRun("key", "new", "--out", a.file("strong.pem"))
		passport := a.mustRun("passport", "create", "--rotation", a.file("strong.pem"), "--rotation", a.file("org.pem"))
		a.mustRun("prove", passport)
		a.explore(passport, "Status active", "!This passport is")
		a.mustRun("passport", "deactivate", "--key", a.file("org.pem"), "--yes", passport)
		a.mustRun("prove", passport)
		a.explore(passport, "This passport is deactivated.", "Its owner can undo this until")
	})
}

func TestExplorerHistoryWritesCountriesInUpperCase(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		id := a.apply("Bank")
		a.update(id, "--jurisdiction", "it")
		a.mustRun("prove", id)
		a.explore(id, "to IT", "!to it ")

		e := newEmigrant(t, "xa", "xb")
		e.expectExit(3, "step 1 of 4 is done", e.in("xa", "move --yes --key ./phone --to xb --wait 0")...)
		e.runLine("prove %s", e.id)
		browse(t, e.urls["xa"]+"/explorer/record?id="+string(e.id), nil, http.StatusOK, "move to country XB started")
	})
}

// Following the "next" links without a pause must list every organisation, in order.
func TestExplorerListsOrganisationsByName(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := newApplicants(t)
		var want []string
		var last string
		for i := range 105 {
			if i == 100 {
				time.Sleep(5 * time.Minute) // a client may create only 100 records an hour
			}
			want = append(want, fmt.Sprintf("Firm %03d", i))
			last = a.mustRun("org", "create", "--proof-wait", "0", "--rotation", a.file("org.pem"), "--name", want[i], "--role", "recipient")
			a.mustRun("org", "status", "--proof-wait", "0", "--yes", "--accreditation-key", a.key, "--status", "active", last)
		}
		a.mustRun("prove", last)

		var got []string
		for link := "organisations?country=xz"; link != ""; {
			page := browse(t, a.registryProxy.URL+"/explorer/"+link, nil, http.StatusOK, "")
			got = append(got, regexp.MustCompile(`Firm \d+`).FindAllString(page, -1)...)

			link = ""
			if more := regexp.MustCompile(`href="([^"]*)" rel="next"`).FindStringSubmatch(page); more != nil {
				link = html.UnescapeString(more[1])
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("the pages list %q, want all %d in order", got, len(want))
		}
	})
}

func TestExplorerSearchesByDomainAndLEI(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const lei = "529900T8BM49AURSDO55"
		a := newApplicants(t)
		a.setStatus(a.apply("Hotels Ltd", "--domain", "booking.com", "--lei", lei), "active")
		a.setStatus(a.apply("Booking.com Travel", "--domain", "travel.example"), "active")
		a.setStatus(a.apply("Both.example", "--domain", "both.example"), "active")
		a.mustRun("prove", a.apply("Impostor", "--domain", "booking.com", "--lei", lei))

		a.explore("Booking.com", "Hotels Ltd", "Booking.com Travel", "!Impostor")
		a.explore("https://www.booking.com/hotels", "Hotels Ltd", "!Travel", "!Impostor")
		a.explore(strings.ToLower(lei), "Hotels Ltd", "!Travel", "!Impostor")
		a.explore("booking.org", "No results")

		page := browse(t, a.registryProxy.URL+"/explorer/organisations?country=xz&name=both.example", nil, http.StatusOK, "")
		if n := strings.Count(page, "Both.example"); n != 1 {
			t.Errorf("an organisation whose name and domain both match is listed %d times, want once:\n%s", n, page)
		}
	})
}
