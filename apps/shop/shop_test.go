package shop

import (
	"errors"
	"html"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// The shop accepts a wallet's response only from the browser that made the request, and only with that request's state parameter.
func TestShopRejectsWalletResponseFromAnotherBrowser(t *testing.T) {
	key := testkit.Key()
	c := company.New(grant.Signer{ID: registry.NewID("xz", registry.OpID(jws.NameOf(nil))), KeyID: "sign-1", Key: key}, nil, company.Options{})
	defer c.Close()
	s := &Shop{URL: "https://shop.example", Company: c, Show: WriteHTML}
	site := s.Handler()
	s.visits = map[string]visit{
		"alice": {request: &grant.Request{Ask: grant.Ask{State: "hers"}}},
		"bob":   {request: &grant.Request{Ask: grant.Ask{State: "his"}}},
	}

	// Send the same denial, with Alice's state parameter, from different browsers. Only Alice's browser may see the reason
	// Denied. The others must see WrongAnswer.
	for cookie, want := range map[string]grant.Reason{
		"":        company.WrongAnswer,
		"unknown": company.WrongAnswer,
		"bob":     company.WrongAnswer,
		"alice":   company.Denied,
	} {
		request := httptest.NewRequest(http.MethodGet, "/back?state=hers&error=access_denied", nil)
		answer := httptest.NewRecorder()
		if cookie != "" {
			request.AddCookie(&http.Cookie{Name: cookieName, Value: cookie})
		}
		site.ServeHTTP(answer, request)
		if answer.Code != http.StatusForbidden || !strings.Contains(answer.Body.String(), html.EscapeString(messages[want])) {
			t.Errorf("cookie %q: got %d %s, want 403 %s", cookie, answer.Code, answer.Body, want)
		}
	}
}

// Sign-out and device removal delete the session on the server, so that a copied cookie stops working. Other sessions are
// unaffected, and other errors end no session.
func TestSessionIsDeletedOnSignOutOrDeviceRemoval(t *testing.T) {
	failWith := func(reason grant.Reason) func(*Shop, http.ResponseWriter, *http.Request) {
		return func(s *Shop, w http.ResponseWriter, r *http.Request) {
			s.fail(w, r, Page{Err: grant.Errorf(reason, "refused")})
		}
	}
	signOut := func(s *Shop, w http.ResponseWriter, r *http.Request) {
		if err := s.signOut(w, r); err != nil {
			t.Error(err)
		}
	}

	for name, test := range map[string]struct {
		event func(*Shop, http.ResponseWriter, *http.Request)
		want  []string
	}{
		"sign-out":       {signOut, []string{"bob"}},
		"removed device": {failWith(grant.KeyGone), []string{"bob"}},
		"outage":         {failWith(vault.Unavailable), []string{"alice", "bob"}},
	} {
		s := &Shop{Show: WriteHTML, visits: map[string]visit{"alice": {}, "bob": {}}}
		request := httptest.NewRequest(http.MethodPost, "/", nil)
		request.AddCookie(&http.Cookie{Name: cookieName, Value: "alice"})
		test.event(s, httptest.NewRecorder(), request)

		if got := slices.Sorted(maps.Keys(s.visits)); !slices.Equal(got, test.want) {
			t.Errorf("%s: the sessions are %q, want %q", name, got, test.want)
		}
	}
}

// The sum is 2.50 + 38 + 2. File b is included despite its byte order mark, and file c is reported as unreadable.
func TestPageShowsTotalAndEscapesHTML(t *testing.T) {
	answer := httptest.NewRecorder()
	WriteHTML(answer, nil, Page{
		Vault: "<i>Vault", Country: "xy",
		Files: []UnstructuredFile{
			{"a", []byte(`{"<script>tea":2.5,"shoes":38}`)},
			{"b", []byte("\ufeff{\"shoes\":2}\r\n")},
			{"c", []byte("no JSON")},
		},
	})

	page := answer.Body.String()
	for _, want := range []string{"€42.50, mostly on shoes", "&lt;script&gt;tea", "&lt;i&gt;Vault in XY", "We skipped 1 file that"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}

func TestReadmeSnippetsMatchSource(t *testing.T) {
	manual, manualErr := os.ReadFile("README.md")
	source, sourceErr := os.ReadFile("shop.go")
	if err := errors.Join(manualErr, sourceErr); err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(manual), "# An example shop")
	section, _, _ = strings.Cut(section, "\n#")
	blocks := strings.Split(section, "```go\n")[1:]
	if len(blocks) == 0 {
		t.Fatal("the manual shows no code of the shop")
	}

	for _, block := range blocks {
		if code, _, _ := strings.Cut(block, "```"); !strings.Contains(string(source), code) {
			t.Errorf("the manual shows code that shop.go does not have:\n%s", code)
		}
	}
}
