package vault_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// In each case, a fake gate sends one hostile response, to the request whose path ends in the case's route. The tests of
// apps/gate cover honest gates.
func TestClientRefusesMaliciousGateResponses(t *testing.T) {
	provider := registry.NewID("xz", registry.OpID(jws.NameOf(nil)))
	key := testkit.Key()
	token := func(s *vault.Session) error { _, err := s.Token(t.Context()); return err }
	files := func(s *vault.Session) error { _, err := s.Files(t.Context(), "s/1"); return err }

	tokenWithLocation := func(location string) string {
		return `{"access_token":"a","authorization_details":[{"locations":["` + location + `"]}]}`
	}

	cases := []struct {
		name, route string
		status      int
		body        string
		call        func(*vault.Session) error
		want        grant.Reason
	}{
		{
			name:   "a location on another host",
			route:  "token",
			status: 200,
			body:   tokenWithLocation("https://elsewhere.example/s/1/"),
			call:   token,
			want:   vault.WrongGate,
		},
		{
			name:   "a location with ..",
			route:  "token",
			status: 200,
			body:   tokenWithLocation("ISSUER../x/"),
			call:   token,
			want:   vault.WrongGate,
		},
		{
			name:   "a token with shell syntax",
			route:  "token",
			status: 200,
			body:   `{"access_token":"a $(b) c"}`,
			call:   token,
			want:   vault.WrongGate,
		},
		{name: "a redirect", route: "token", status: 307, call: token, want: vault.Unreachable},
		{name: "a proxy's page", route: "token", status: 502, body: "<h1>Bad Gateway</h1>", call: token, want: vault.Unreachable},
		{
			name:   "an escape in a refusal",
			route:  "token",
			status: 400,
			body:   `{"reason":"key-gone","error_description":"\u001b[2J"}`,
			call:   token,
			want:   grant.KeyGone,
		},
		{
			name:   "a name with ..",
			route:  "s/1/",
			status: 200,
			body:   `{"items":[{"name":"../.profile"}]}`,
			call:   files,
			want:   vault.WrongGate,
		},
		{
			name:   "pages without end",
			route:  "s/1/",
			status: 200,
			body:   `{"items":[],"next":"a"}`,
			call:   files,
			want:   vault.WrongGate,
		},
		{
			name:   "folders without end",
			route:  "/",
			status: 200,
			body:   `{"items":[{"name":"` + strings.Repeat("a", 200) + `/"}]}`,
			call:   files,
			want:   vault.Invalid,
		},
	}

	for _, c := range cases {
		var issuer string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path == vault.WellKnown:
				fmt.Fprintf(w, `{"issuer":%q,"dcann_provider":%q,"token_endpoint":"%sother"}`, issuer, provider, issuer)
			case r.URL.Path == "/other":
				t.Errorf("%s: the client followed a redirect or an advertised endpoint", c.name)
			case strings.HasSuffix(r.URL.Path, c.route):
				w.Header().Set("Location", "/other")
				w.WriteHeader(c.status)

				// ISSUER in a case's body is a placeholder for this server's URL.
				fmt.Fprint(w, strings.ReplaceAll(c.body, "ISSUER", issuer))
			default:
				fmt.Fprint(w, `{"access_token":"a","expires_in":300}`)
			}
		}))

		issuer = server.URL + "/"
		record := &registry.Record{Endpoints: []registry.Endpoint{{URL: issuer}}}
		g, err := vault.Discover(t.Context(), provider, record, server.Client().Transport)
		if err == nil {
			err = c.call(g.As(grant.Signer{ID: provider, KeyID: "k", Key: key}, vault.ScopeHolder))
		}
		if !errors.Is(err, c.want) || strings.Contains(err.Error(), "\x1b") {
			t.Errorf("%s: got %q, want %s without escape characters", c.name, err, c.want)
		}
		server.Close()
	}
}

// The client must infer the cause "outcome-unknown" itself, because gates send no cause with an internal error, and 0.20.0 gates
// send no causes at all.
func TestWriteThatFailsInsideGateHasUnknownOutcome(t *testing.T) {
	provider := registry.NewID("xz", registry.OpID(jws.NameOf(nil)))
	for body, want := range map[string]string{
		`{"reason":"internal"}`:                       "outcome-unknown",
		`{"reason":"unavailable"}`:                    "outcome-unknown",
		`{"reason":"upstream"}`:                       "outcome-unknown",
		`{"reason":"unavailable","cause":"stopping"}`: "stopping",
		`{"reason":"invalid"}`:                        "",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path == vault.WellKnown:
				fmt.Fprintf(w, `{"issuer":"http://%s/","dcann_provider":%q}`, r.Host, provider)
			case r.Method == http.MethodDelete:
				w.Header().Set(vault.HeaderGate, "1")
				w.WriteHeader(http.StatusServiceUnavailable)
				fmt.Fprint(w, body)
			default:
				fmt.Fprint(w, `{"access_token":"a","expires_in":300}`)
			}
		}))
		defer server.Close()

		record := &registry.Record{Endpoints: []registry.Endpoint{{URL: server.URL + "/"}}}
		g, err := vault.Discover(t.Context(), provider, record, server.Client().Transport)
		if err != nil {
			t.Fatal(err)
		}
		holder := g.As(grant.Signer{ID: provider, KeyID: "k", Key: testkit.Key()}, vault.ScopeHolder)
		err = holder.Delete(t.Context(), "s/1", "a.txt")
		if e, ok := errors.AsType[*grant.Error](err); !ok || e.CauseCode() != want {
			t.Errorf("%s: got %#v, want the cause %q", body, err, want)
		}
	}
}

// FuzzCheckName checks that an accepted name stays inside its folder, however a server decodes or cleans it.
func FuzzCheckName(f *testing.F) {
	for _, seed := range []string{"a/b.json", "100% ü", "../a", "%2e%2e/a", `..\a`, "a//b", "..;/a"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if vault.CheckName(name) != nil {
			return
		}

		name = vault.StoredName(name)
		if vault.StoredName(vault.ShownName(name)) != name {
			t.Errorf("%q is shown under the name of another file", name)
		}
		if decoded, err := url.PathUnescape(name); err == nil && decoded != name {
			t.Errorf("the stored name %q decodes to %q", name, decoded)
		}
		if cleaned := path.Join("/s", name); cleaned != "/s/"+name {
			t.Errorf("the stored name %q is cleaned to %q", name, cleaned)
		}
	})
}
