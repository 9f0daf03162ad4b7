package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// These tests cover responses that come from something other than a registry, such as a proxy.

func errorOf[T any](_ T, err error) error { return err }

func ignore[T any](T) error { return nil }

// everyCall returns a sample call for each Client method that takes a context. It fails the test if a method is missing.
func everyCall(t *testing.T) map[string]func(*Client) error {
	ctx := t.Context()
	op := []byte("op~")
	ids := []registry.ID{someID}

	var older, newer proof.Checkpoint
	older.Size, newer.Size = 3, 7
	calls := map[string]func(*Client) error{
		"Bundle":           func(c *Client) error { _, _, err := c.Bundle(ctx, someID, proof.Query{}, false); return err },
		"Bundles":          func(c *Client) error { _, _, err := c.Bundles(ctx, ids, 0); return err },
		"SealedBundles":    func(c *Client) error { _, _, err := c.SealedBundles(ctx, ids, 0); return err },
		"CheckConsistency": func(c *Client) error { return c.CheckConsistency(ctx, older, newer) },
		"Checkpoint":       func(c *Client) error { return errorOf(c.Checkpoint(ctx)) },
		"CheckpointKey":    func(c *Client) error { return errorOf(c.CheckpointKey(ctx)) },
		"Events":           func(c *Client) error { return c.Events(ctx, Follow{}, ignore) },
		"History":          func(c *Client) error { return errorOf(c.History(ctx, someID, nil, 0)) },
		"Home":             func(c *Client) error { return errorOf(c.Home(ctx, someID)) },
		"Leaves":           func(c *Client) error { return errorOf(c.Leaves(ctx, newer, 0)) },
		"Organisations":    func(c *Client) error { return errorOf(c.Organisations(ctx, wire.OrganisationQuery{})) },
		"Private":          func(c *Client) error { return errorOf(c.Private(ctx, someID, "xz", testkit.Key())) },
		"Record":           func(c *Client) error { return errorOf(c.Record(ctx, someID)) },
		"Registry":         func(c *Client) error { return errorOf(c.Registry(ctx)) },
		"Replay":           func(c *Client) error { _, _, err := c.Replay(ctx, someID); return err },
		"Resolve":          func(c *Client) error { return c.Resolve(ctx, ids, ignore) },
		"ResolveDID":       func(c *Client) error { return errorOf(c.ResolveDID(ctx, string(someID))) },
		"SubjectBundle":    func(c *Client) error { return errorOf(c.SubjectBundle(ctx, merkle.Key{}, false)) },
		"Submit":           func(c *Client) error { return errorOf(c.Submit(ctx, op)) },
		"SubmitApproval":   func(c *Client) error { return errorOf(c.SubmitApproval(ctx, wire.Approval{})) },
		"SubmitBatch":      func(c *Client) error { return c.SubmitBatch(ctx, slices.Values([][]byte{op}), ignore) },
		"SubmitWith":       func(c *Client) error { return errorOf(c.SubmitWith(ctx, wire.PathArrivals, "a.b.c", []byte("{}"))) },
		"Tiles":            func(c *Client) error { return errorOf(c.Tiles(ctx, newer).Tile(merkle.Tile{})) },
		"OrganisationPages": func(c *Client) (err error) {
			for _, failure := range c.OrganisationPages(ctx, wire.OrganisationQuery{}) {
				err = failure
			}
			return err
		},
		"FetchTiles": func(c *Client) error {
			return errorOf(c.FetchTiles(ctx, newer, func(blank merkle.Tiles) { _ = newer.Extends(older, blank) }))
		},
		"Operations": func(c *Client) (err error) {
			for _, failure := range c.Operations(ctx, someID) {
				err = failure
			}
			return err
		},
	}

	for m := range reflect.TypeFor[*Client]().Methods() {
		if m.Type.NumIn() > 1 && m.Type.In(1) == reflect.TypeFor[context.Context]() && calls[m.Name] == nil {
			t.Fatalf("everyCall lacks Client.%s", m.Name)
		}
	}
	return calls
}

func fixedResponse(status int, typ, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", typ)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

// The client does not mistake a response from a proxy or a web server for the registry's. It does not treat such a response as a
// registry error, a success or a reason to retry.
func TestOtherServerIsNotMistakenForRegistry(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		for i, tt := range []struct {
			answer http.HandlerFunc
			want   string
		}{
			{
				fixedResponse(404, "text/html", "<h1>Not Found</h1>"),
				`answered 404 Not Found with "text/html": expected application/problem+json`,
			},
			{fixedResponse(404, wire.TypeJSON, `{"message":"no route"}`), "answered 404"},
			{fixedResponse(404, wire.TypeProblem, `{"type":"about:blank","title":"No route"}`), "No route"},
			{fixedResponse(401, "text/html", "<h1>Log in</h1>"), "answered 401"},
			{fixedResponse(410, "", ""), "answered 410"},
			{fixedResponse(400, "text/plain", "This port is for printers.\n"), `it says "This port is for printers."`},
			{
				http.RedirectHandler("https://registry.example/", http.StatusMovedPermanently).ServeHTTP,
				`it leads to "https://registry.example/"`,
			},
			{fixedResponse(200, "text/html; charset=utf-8", "<h1>Log in</h1>\n"), `answered 200 OK with "text/html": expected `},
			// If the status is a success but the body is not a registry's, the error suggests that a proxy responded.
			{fixedResponse(200, "text/plain; charset=utf-8", "Back soon"), "a proxy"},
			{fixedResponse(200, "application/octet-stream", "Back soon"), "a proxy"},
			{fixedResponse(200, wire.TypeJSON, `{"status":200}`+"\n"), "a proxy"},
			{fixedResponse(200, wire.TypeJSON, "null"), "a proxy"},
			{fixedResponse(200, wire.TypeJSON, ""), "a proxy"},
			{fixedResponse(200, "text/plain", ""), "a proxy"},
			{fixedResponse(204, "", ""), "a proxy"},
		} {
			c := clientOf(t, Options{Retry: time.Minute}, tt.answer)
			began := time.Now()
			for name, call := range everyCall(t) {
				err := call(c)
				switch {
				case !errors.Is(err, ErrNoRegistry) || registry.KindOf(err) != registry.Unverifiable:
					t.Errorf("answer %d, %s: got %v, want ErrNoRegistry of kind unverifiable", i, name, err)
				case time.Since(began) > 0:
					t.Errorf("answer %d, %s: took %s, want no retry", i, name, time.Since(began))
				case !strings.Contains(err.Error(), tt.want):
					t.Errorf("answer %d, %s: got %v, want it to contain %q", i, name, err, tt.want)
				case tt.want != "No route" && !strings.Contains(err.Error(), c.Base()):
					t.Errorf("answer %d, %s: got %v, want it to name %s", i, name, err, c.Base())
				}
			}
		}
	})
}

// A URL with the wrong scheme is an error at once, since no retry can help.
func TestErrorForWrongSchemeSuggestsCorrectURL(t *testing.T) {
	t.Parallel()
	plain := httptest.NewServer(http.HandlerFunc(acceptOperation))
	secure := httptest.NewUnstartedServer(http.HandlerFunc(acceptOperation))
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
			t.Errorf("%s: got %v, want unverifiable, with %q", base, err, want)
		}
		c.Close()
	}
}

// If the last node tried is down, but an earlier node sent an error response, the error message begins with that response.
func TestErrorIncludesEarlierResponseIfLastNodeIsDown(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		nodes, c := startNodes(t, 3, Options{})
		nodes[0].setHandler(abortConnection)
		nodes[1].setHandler(func(w http.ResponseWriter, _ *http.Request) {
			writeProblem(w, &registry.Error{Kind: registry.Unavailable, Detail: "nobody leads", RetryAfter: time.Second})
		})

		nodes[2].Server.Close()
		_, submitted := c.Submit(t.Context(), []byte("op~"))
		followed := c.Events(t.Context(), Follow{Live: true}, func(wire.Event) error { return nil })
		for _, err := range []error{submitted, followed} {
			both := strings.HasPrefix(fmt.Sprint(err), "nobody leads (and registry "+nodes[2].URL)
			if !errors.Is(err, registry.Unavailable) || !both || retryAfter(err) != time.Second {
				t.Errorf("got %v, want unavailable with a wait of 1s, naming the second node's answer and then the third node", err)
			}
		}
	})
}
