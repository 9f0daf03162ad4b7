package node

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/proof"
)

// The method explore polls an explorer page until the page contains the wanted text. It returns the status and the page.
func (r *running) explore(t *testing.T, route, want string) (status int, page string) {
	t.Helper()
	testkit.RetryUntilOK(t, func() error {
		answer, err := http.Get(r.URL() + "/explorer" + route)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		status, page = answer.StatusCode, string(text)
		if !strings.Contains(page, want) {
			return fmt.Errorf("%s: %d %s\nexpected %q", route, status, page, want)
		}
		return nil
	})
	return status, page
}

// The explorer's pages work on a --dev node of the country xz with one passport. scripts/e2e/browser covers root zones, witnesses
// and organisations.
func TestExplorerWorksWithoutRootZone(t *testing.T) {
	t.Parallel()
	r := runNode(t, nil)
	op, absent := newPassport(t), newPassport(t).ID
	if _, err := r.client(t).Submit(t.Context(), op.Bytes()); err != nil {
		t.Fatal(err)
	}

	// Wait until the passport can be proved.
	if _, _, err := r.client(t).Bundle(t.Context(), op.ID, proof.Query{}, true); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		route  string
		status int
		want   string
	}{
		{"", 200, "Responding"},
		{"/", 200, "no protection against its operator"},
		{"/", 200, `<a href="../">Home</a> <a href="../docs/">API reference</a>`},
		{"/style.css", 200, "--accent"},
		// An identifier is recognised in capitals, and with quotes and punctuation around it.
		{"/record?id=" + url.QueryEscape(` "`+strings.ToUpper(string(op.ID))+`".`), 200, "This record has 1 operation."},
		{"/record?id=" + string(op.ID), 200, "No witnesses were required"},
		{"/record?id=" + string(absent), 404, "has never held a record"},
		{"/record?id=" + strings.Replace(string(absent), ":xz:", ":fr:", 1), 404, "have the keys for FR"},
		// The visitor's input is escaped.
		{"/record?id=" + url.QueryEscape(`"><script>`), 200, `value="&#34;&gt;&lt;script&gt;"`},
		{"/record?id=" + string(op.ID), 200, "Operation 0: create"},
		{"/record?id=" + string(op.ID), 200, `href="../v1/records/` + string(op.ID) + `/jwks"`},
		// A fragment of an identifier is an error. Other text is searched for as a name.
		{"/record?id=" + string(op.ID)[:40], 400, "Invalid identifier"},
		{"/record?id=" + string(op.ID)[13:50], 400, "Invalid identifier"},
		{"/record?id=Alice", 200, "No results"},
		{"/log?country=xz", 200, "only the operator vouches"},
		{"/log?country=fr", 404, "Country not found"},
		{"/organisations?country=xz", 200, "lists no accredited organisations"},
		{"/organisations?country=xz&name=" + url.QueryEscape("<b>"), 200, "No accredited organisations match"},
		{"/nothing/here", 404, "Page not found"},
	} {
		status, page := r.explore(t, c.route, c.want)
		if status != c.status || strings.Contains(page, "<script") || strings.Contains(page, `"<b>`) {
			t.Errorf("%s: got %d, want %d, and no markup of the visitor's\n%s", c.route, status, c.status, page)
		}
	}
}

// Behind a trusted proxy, the rate limit applies to each address in X-Forwarded-For separately.
func TestExplorerRateLimitIsPerVisitor(t *testing.T) {
	t.Parallel()
	r := runNode(t, func(c *Config) { c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")} })
	status := func(visitor string) int {
		request := httptest.NewRequest("GET", "/explorer/organisations?country=xz", nil)
		request.RemoteAddr = "127.0.0.1:1"
		request.Header.Set("X-Forwarded-For", visitor)
		w := httptest.NewRecorder()
		r.publicHandler().ServeHTTP(w, request)
		return w.Code
	}

	for pages := 0; status("192.0.2.1") != http.StatusTooManyRequests; pages++ {
		if pages > 900 {
			t.Fatal("one visitor got over 900 pages, want status 429 before that")
		}
	}

	if got := status("192.0.2.2"); got == http.StatusTooManyRequests {
		t.Errorf("another visitor got status %d, want no rate limit", got)
	}
}
