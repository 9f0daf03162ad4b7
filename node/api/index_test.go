package api

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

func TestHomePageDoesNotEchoRequestData(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		request := httptest.NewRequest(http.MethodGet, "http://reflected.example/?q=reflected", nil)
		request.Header.Set("X-Forwarded-Host", "reflected.example")
		request.Header.Set("X-Forwarded-Prefix", "/reflected")

		w := httptest.NewRecorder()
		f.Handler().ServeHTTP(w, request)
		if w.Code != http.StatusOK || strings.Contains(w.Body.String(), "reflected") {
			t.Errorf("got %d, want 200 and nothing of the request:\n%s", w.Code, w.Body)
		}
	})
}

func TestHomePageWarnsOfUnreachableVoters(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		for _, c := range []struct {
			voters lookup.VoterStatus
			banner string
			advice string // the manual page that the home page refers to
		}{
			{lookup.VoterStatus{Total: 3}, "", ""},
			{lookup.VoterStatus{Total: 3, Lost: []string{"n2"}}, "1 of 3 voters can't be reached.", "docs/runbook.md"},
			{lookup.VoterStatus{Total: 4, Lost: []string{"n2", "n3"}}, "Writes have stopped at this node.", "docs/disaster.md"},
			{lookup.VoterStatus{Total: 3, Leaderless: true}, "Writes have stopped at this node.", "docs/disaster.md"},
		} {
			f := newFixture(t, fixtureOptions{api: func(config *Config) { config.Voters = func() lookup.VoterStatus { return c.voters } }})
			page := f.get("/").body
			advice := regexp.MustCompile(`(?s)dcann cluster status.*(docs/\w+\.md)|$`).FindSubmatch(page)[1]
			if string(advice) != c.advice {
				t.Errorf("%+v: got a command and the page %q, want %q", c.voters, advice, c.advice)
			}

			var banner []byte
			if match := regexp.MustCompile(`role="note"><p><b>(.*)</b>`).FindSubmatch(page); match != nil {
				banner = match[1]
			}
			if string(banner) != c.banner {
				t.Errorf("%+v: got the banner %q, want %q", c.voters, banner, c.banner)
			}
		}
	})
}

func TestHomePageExampleIDIsWellFormedButUnknown(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		page := f.get("/").want(t, http.StatusOK).body
		example := regexp.MustCompile(`v1/records/did:[a-z0-9:]+`).Find(page)
		f.get("/"+string(example)).problem(t, registry.NotFound)
	})
}
