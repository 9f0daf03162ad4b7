package gate_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// Each error response carries the header that HTTP or OAuth prescribes for it. If a case's "as" field is nil, its request has no
// session token. Alice's a.txt has five bytes, and her quota is ten bytes.
func TestErrorResponsesCarryRequiredHeaders(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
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
			// A token request without client authentication gets a Bearer challenge.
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
			// A client that tries Basic authentication is challenged in that scheme.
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
			// A token request without grant_type is malformed, and gets no challenge.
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
			// A file request without a bearer token gets a challenge without an error code.
			{
				method:     "GET",
				route:      file,
				header:     []string{"Authorization", basic},
				status:     401,
				wantHeader: challenge,
				wantValue:  bearer,
			},
			// The token is invalid.
			{
				method:     "GET",
				route:      file,
				header:     []string{"Authorization", "bearer x"},
				status:     401,
				wantHeader: challenge,
				wantValue:  bearer + `, error="invalid_token"`,
			},
			// The token is valid, but the path is outside its grant.
			{
				as:         shop,
				method:     "GET",
				route:      "s/other/x",
				status:     403,
				wantHeader: challenge,
				wantValue:  bearer + `, error="insufficient_scope"`,
			},
			// The upload exceeds the quota, which is not the token's fault.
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
			// A range beyond the end returns the file's size, for the holder and for the shop.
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

// While the file storage is down, the gate stays ready with a warning, and tells clients to retry.
func TestGateReturns503DuringBucketOutage(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		blobs := &failingBlobs{Blobs: s.vault.Config.Blobs}
		s.vault.Config.Blobs = blobs
		log := must(os.Create(filepath.Join(t.TempDir(), "log")))
		defer log.Close()
		s.vault.Config.Log = slog.New(slog.NewTextHandler(log, nil))
		g := s.vault.StartAnotherGate()
		s.vault.SetHandler(g)

		warns := func(of string) {
			t.Helper()
			s.AdvanceClock(11 * time.Second) // after this time, the gate checks the bucket again
			if got := strings.Join(warningsOf(g.ReadinessChecks(t.Context())), "\n"); !strings.Contains(got, of) {
				t.Errorf("the warnings are %q, want %q", got, of)
			}
		}

		warns("it keeps versions")
		blobs.down.Store(true)
		warns("the bucket is unavailable, so files cannot be read or stored: the store is unavailable: secret.internal")

		// Unlike the operator, a client does not learn the bucket's host name.
		answer, body := s.send(s.holder(), "GET", s.path+"/a.txt", "")
		s.equal("HTTP status", answer.StatusCode, 503)
		s.notContains(body, "secret")
		if answer.Header.Get("Retry-After") == "" {
			t.Errorf("got the headers %v, want Retry-After", answer.Header)
		}

		// The client's error has a request ID, with which the operator can find the cause in the server log.
		refusal, _ := errors.AsType[*grant.Error](s.read(s.holder()))
		s.notContains(refusal.Error(), refusal.RequestID)
		line := regexp.MustCompile(`route=data request_id=` + refusal.RequestID + ` .*secret.internal`)
		if text := must(os.ReadFile(log.Name())); !line.Match(text) {
			t.Errorf("the log has no line %s:\n%s", line, text)
		}
	})
}
