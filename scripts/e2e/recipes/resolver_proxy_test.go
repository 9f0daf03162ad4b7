//go:build e2e

package recipes

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/wire"
)

const proxyPassword = "s3cret/@"

// behindPassword serves the given handler on loopback behind basic authentication, like a company's reverse proxy. It returns the
// environment for a recipe. That environment also sets http_proxy to another server, and the test fails if that server receives a
// request.
func behindPassword(t *testing.T, next http.Handler) (env []string) {
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != proxyPassword || strings.HasPrefix(r.UserAgent(), "Python-urllib") {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	outbound := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("a request for loopback went to http_proxy")
	}))
	t.Cleanup(outbound.Close)

	address := url.URL{Scheme: "http", User: url.UserPassword("shop", proxyPassword), Host: front.Listener.Addr().String()}
	return []string{"RESOLVER=" + address.String(), "http_proxy=" + outbound.URL, "no_proxy=", "NO_PROXY="}
}

// testVerifyBehindPassword checks that verify.py authenticates with the password in the resolver's URL. The Node.js recipes do
// not support such a URL, and must fail without printing the password.
func (s *fixture) testVerifyBehindPassword(t *testing.T) {
	v := s.variables
	resolver, err := url.Parse(v["RESOLVER"])
	check(t, err)
	env := behindPassword(t, httputil.NewSingleHostReverseProxy(resolver))

	for _, row := range []struct{ program, recipe, want string }{
		{"/usr/bin/python3", "verify.py", "/s/"},
		{"node", "verify.mjs", "must not have USER:PASSWORD@"},
		{"node", "verify-jsonwebtoken.mjs", "must not have USER:PASSWORD@"},
		{"node", "verify-did-jwt.mjs", "must not have USER:PASSWORD@"},
	} {
		cmd := s.command(row.program, row.recipe, v["grant"], v["customer"], v["shop"])
		cmd.Env = append(cmd.Env, env...)
		got := proc.Run(t, cmd)
		if output := got.Stdout + got.Stderr; !strings.Contains(output, row.want) || strings.Contains(output, "s3cret") {
			t.Errorf("%s prints %s: want %q, and no password", row.recipe, output, row.want)
		}
	}
}

// testCustomersBehindProxy checks that customers.py retries after a proxy's errors, reads the demo's change feed, and exits only
// when the resolver itself rejects a request.
func (s *fixture) testCustomersBehindProxy(t *testing.T) {
	resolver, err := url.Parse(s.variables["resolver"])
	check(t, err)
	forward := httputil.NewSingleHostReverseProxy(resolver)

	var requests atomic.Int32
	var hasCursor atomic.Bool
	env := behindPassword(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch n := requests.Add(1); {
		case n == 1:
			w.WriteHeader(http.StatusNotFound)
			io.WriteString(w, "<h1>Page introuvable \xe9</h1>")
		case n == 2:
			w.Header().Set("Retry-After", "Fri, 31 Dec 1999 23:59:59 GMT")
			w.WriteHeader(http.StatusServiceUnavailable)
		case hasCursor.Load():
			r.URL.RawQuery = "after=damaged"
			forward.ServeHTTP(w, r)
		default:
			hasCursor.Store(r.URL.Query().Has(wire.ParamAfter))
			r.URL.RawQuery = "wait=false"
			forward.ServeHTTP(w, r)
		}
	}))

	cmd := s.command(testkit.ToolPath(t, "python3"), s.recipes+"/docs/recipes/customers.py")
	cmd.Dir = t.TempDir()
	cmd.Env = append(cmd.Env, env...)
	got := proc.Run(t, cmd)
	if got.Code != 1 || !hasCursor.Load() || !strings.Contains(got.Stderr, "not a whole cursor") || strings.Contains(got.Stderr, "s3cret") {
		t.Errorf("exit code %d after %d requests, with %s: want a cursor, then the resolver's rejection, and no password",
			got.Code, requests.Load(), got.Stderr)
	}
}
