package gate_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage"
)

func TestHeadersOfRefusals(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, func(c *gate.Config) { c.Limits.Bytes = 10 })
		shop := s.shopSession(s.giveGrant(nil))
		file := s.path + "/a.txt"

		const (
			challenge = "WWW-Authenticate"
			bearer    = `Bearer realm="dcann"`
			basic     = "Basic bWFkZTp1cA=="
			form      = "application/x-www-form-urlencoded"
			noClient  = "grant_type=client_credentials&scope=holder"
		)
		for _, c := range []struct {
			as                              *vault.Session
			method, route, body             string
			header                          []string
			status                          int
			wantHeader, wantValue, wantText string
		}{
			{
				method:     "POST",
				route:      vault.PathToken,
				body:       noClient,
				header:     []string{"Content-Type", form},
				status:     401,
				wantHeader: challenge,
				wantValue:  bearer,
				wantText:   "invalid_client",
			},
			{
				method:     "POST",
				route:      vault.PathToken,
				body:       noClient,
				header:     []string{"Content-Type", form, "Authorization", basic},
				status:     401,
				wantHeader: challenge,
				wantValue:  `Basic realm="dcann"`,
				wantText:   "invalid_client",
			},
			{
				method:     "POST",
				route:      vault.PathToken,
				body:       "scope=holder",
				header:     []string{"Content-Type", form},
				status:     400,
				wantHeader: challenge,
				wantValue:  "",
				wantText:   "invalid_request",
			},
			{
				method:     "GET",
				route:      file,
				header:     []string{"Authorization", basic},
				status:     401,
				wantHeader: challenge,
				wantValue:  bearer,
			},
			{
				method:     "GET",
				route:      file,
				header:     []string{"Authorization", "bearer x"},
				status:     401,
				wantHeader: challenge,
				wantValue:  bearer + `, error="invalid_token"`,
			},
			{
				as:         shop,
				method:     "GET",
				route:      "s/other/x",
				status:     403,
				wantHeader: challenge,
				wantValue:  bearer + `, error="insufficient_scope"`,
			},
			{
				as:         s.holder(),
				method:     "PUT",
				route:      s.path + "/b",
				body:       "more than ten",
				status:     403,
				wantHeader: challenge,
				wantValue:  bearer,
				wantText:   "quota",
			},
			{
				as:         s.holder(),
				method:     "GET",
				route:      file,
				header:     []string{"Range", "bytes=9-"},
				status:     416,
				wantHeader: "Content-Range",
				wantValue:  "bytes */5",
			},
			{
				as:         shop,
				method:     "GET",
				route:      file,
				header:     []string{"Range", "bytes=9-"},
				status:     416,
				wantHeader: "Content-Range",
				wantValue:  "bytes */5",
			},
		} {
			answer, body := s.send(c.as, c.method, c.route, c.body, c.header...)
			request := fmt.Sprint(c.method, " ", c.route, " ", c.header)
			if answer.StatusCode != c.status {
				t.Errorf("%s: got status %d, want %d", request, answer.StatusCode, c.status)
			}
			if got := answer.Header.Get(c.wantHeader); got != c.wantValue {
				t.Errorf("%s: got %s %q, want %q", request, c.wantHeader, got, c.wantValue)
			}
			if !strings.Contains(body, c.wantText) {
				t.Errorf("%s: got the body %q, want one with %q", request, body, c.wantText)
			}
		}
	})
}

// failingBlobs is a bucket that can go down.
type failingBlobs struct {
	storage.Blobs
	down atomic.Bool
}

func (b *failingBlobs) Check(context.Context) ([]string, error) {
	if b.down.Load() {
		return nil, fmt.Errorf("%w: secret.internal", storage.ErrUnavailable)
	}
	return []string{"it keeps versions"}, nil
}

func (b *failingBlobs) Open(ctx context.Context, name string) (io.ReadSeekCloser, error) {
	if _, err := b.Check(ctx); err != nil {
		return nil, err
	}
	return b.Blobs.Open(ctx, name)
}

func TestBucketOutageGivesWarningAnd503(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		blobs := &failingBlobs{Blobs: s.vault.Config.Blobs}
		s.vault.Config.Blobs = blobs
		g := s.vault.Sibling()
		s.vault.Serve(g)

		warns := func(of string) {
			t.Helper()
			s.Pass(11 * time.Second) // until the gate checks the bucket again
			if got := strings.Join(must(g.Ready(t.Context())), "\n"); !strings.Contains(got, of) {
				t.Errorf("the warnings are %q, want %q", got, of)
			}
		}

		warns("it keeps versions")
		blobs.down.Store(true)
		warns("the bucket does not serve, so files cannot be read or stored: the store is unavailable: secret.internal")

		// Unlike the operator, a client does not learn the bucket's host name.
		answer, body := s.send(s.holder(), "GET", s.path+"/a.txt", "")
		s.equal("HTTP status", answer.StatusCode, 503)
		s.notContains(body, "secret")
		if answer.Header.Get("Retry-After") == "" {
			t.Errorf("got the headers %v, want Retry-After", answer.Header)
		}
	})
}
