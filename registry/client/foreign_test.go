package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// TestAnotherServerIsNoRegistry: the answer of a proxy or a web server is not taken for the registry's. It
// counts neither as a refusal, nor as a success, nor as a reason to try again.
func TestAnotherServerIsNoRegistry(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		calls := map[string]func(context.Context, *Client) error{
			"record": func(ctx context.Context, c *Client) error { _, err := c.Record(ctx, someID); return err },
			"submit": func(ctx context.Context, c *Client) error { _, err := c.Submit(ctx, []byte("op~")); return err },
			"who":    func(ctx context.Context, c *Client) error { _, err := c.Registry(ctx); return err },
			"did":    func(ctx context.Context, c *Client) error { _, err := c.ResolveDID(ctx, string(someID)); return err },
			"events": func(ctx context.Context, c *Client) error {
				return c.Events(ctx, Follow{}, func(wire.Event) error { return nil })
			},
			"resolve": func(ctx context.Context, c *Client) error {
				return c.Resolve(ctx, []registry.ID{someID}, func(wire.ResolveLine) error { return nil })
			},
		}
		page := func(status int, typ, body string) http.HandlerFunc {
			return func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", typ)
				w.WriteHeader(status)
				_, _ = io.WriteString(w, body)
			}
		}
		for name, tt := range map[string]struct {
			answer http.HandlerFunc
			want   string
		}{
			"a page that is not there": {page(404, "text/html", "<h1>Not Found</h1>"),
				`answered 404 Not Found with "text/html": expected application/problem+json`},
			"a log-in page": {page(200, "text/html; charset=utf-8", "<h1>Log in</h1>\n"),
				`answered 200 OK with "text/html": expected `},
			"a redirect": {func(w http.ResponseWriter, r *http.Request) {
				http.Redirect(w, r, "https://registry.example/", http.StatusMovedPermanently)
			}, `it leads to "https://registry.example/"`},
			"plain words": {page(400, "text/plain", "This port is for printers.\n"),
				`it says "This port is for printers."`},
		} {
			c := fake(t, Options{Retry: time.Minute}, tt.answer)
			for call, do := range calls {
				err := do(t.Context(), c)
				if !errors.Is(err, registry.Unverifiable) || !strings.Contains(err.Error(), tt.want) || !strings.Contains(err.Error(), c.Base()) {
					t.Errorf("%s, %s: got %v: expected unverifiable, with %q", name, call, err, tt.want)
				}
			}
		}
		c := fake(t, Options{}, page(200, wire.TypeJSON, `{"status":"ok"}`))
		for _, call := range []string{"record", "submit", "who"} {
			if err := calls[call](t.Context(), c); !errors.Is(err, registry.Unverifiable) {
				t.Errorf("%s, other JSON: got %v: expected unverifiable", call, err)
			}
		}
	})
}

// TestWrongScheme: a URL with the wrong scheme is an error at once, since no retry can help.
func TestWrongScheme(t *testing.T) {
	t.Parallel()
	plain, secure := httptest.NewServer(http.HandlerFunc(accept)), httptest.NewUnstartedServer(http.HandlerFunc(accept))
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	t.Cleanup(plain.Close)
	t.Cleanup(secure.Close)
	for base, want := range map[string]string{
		strings.Replace(plain.URL, "http:", "https:", 1):  "speaks http, not https: expected " + plain.URL,
		strings.Replace(secure.URL, "https:", "http:", 1): "speaks https, not http: expected " + secure.URL,
	} {
		c, err := New(base, Options{Retry: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.Submit(t.Context(), []byte("op~"))
		if !errors.Is(err, registry.Unverifiable) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v: expected unverifiable, with %q", base, err, want)
		}
		c.Close()
	}
}

// TestWhatANodeSaysIsNotHidden: the last of several nodes may be down. The error then begins with what
// another node answered.
func TestWhatANodeSaysIsNotHidden(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		all, c := nodes(t, 3, Options{})
		all[0].does(hangsUp)
		all[1].does(func(w http.ResponseWriter, _ *http.Request) {
			problem(w, &registry.Error{Kind: registry.Unavailable, Detail: "nobody leads", RetryAfter: time.Second})
		})
		all[2].Server.Close()
		_, submitted := c.Submit(t.Context(), []byte("op~"))
		followed := c.Events(t.Context(), Follow{Live: true}, func(wire.Event) error { return nil })
		for _, err := range []error{submitted, followed} {
			both := strings.HasPrefix(fmt.Sprint(err), "nobody leads (and registry "+all[2].URL)
			if !errors.Is(err, registry.Unavailable) || !both || retryAfter(err) != time.Second {
				t.Errorf("got %v", err)
			}
		}
	})
}
