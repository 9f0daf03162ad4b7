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
		shop, file := s.shopSession(s.giveGrant(nil)), s.path+"/a.txt"
		const challenge, bearer, basic = "WWW-Authenticate", `Bearer realm="dcann"`, "Basic bWFkZTp1cA=="
		const form, noClient = "application/x-www-form-urlencoded", "grant_type=client_credentials&scope=holder"
		for _, c := range []struct {
			as                    *vault.Session
			method, route, body   string
			header                []string
			status                int
			name, value, wantText string
		}{
			{nil, "POST", vault.PathToken, noClient, []string{"Content-Type", form}, 401, challenge, bearer, "invalid_client"},
			{nil, "POST", vault.PathToken, noClient, []string{"Content-Type", form, "Authorization", basic}, 401,
				challenge, `Basic realm="dcann"`, "invalid_client"},
			{nil, "POST", vault.PathToken, "scope=holder", []string{"Content-Type", form}, 400, challenge, "", "invalid_request"},
			{nil, "GET", file, "", []string{"Authorization", basic}, 401, challenge, bearer, ""},
			{nil, "GET", file, "", []string{"Authorization", "bearer x"}, 401, challenge, bearer + `, error="invalid_token"`, ""},
			{shop, "GET", "s/other/x", "", nil, 403, challenge, bearer + `, error="insufficient_scope"`, ""},
			{s.holder(), "PUT", s.path + "/b", "more than ten", nil, 403, challenge, bearer, "quota"},
			{s.holder(), "GET", file, "", []string{"Range", "bytes=9-"}, 416, "Content-Range", "bytes */5", ""},
			{shop, "GET", file, "", []string{"Range", "bytes=9-"}, 416, "Content-Range", "bytes */5", ""},
		} {
			answer, body := s.send(c.as, c.method, c.route, c.body, c.header...)
			if got := answer.Header.Get(c.name); answer.StatusCode != c.status || got != c.value || !strings.Contains(body, c.wantText) {
				t.Errorf("%s %s %v: %d, %s: %s, %s", c.method, c.route, c.header, answer.StatusCode, c.name, got, body)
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
			s.Pass(11 * time.Second)
			if got := strings.Join(must(g.Ready(t.Context())), "\n"); !strings.Contains(got, of) {
				t.Errorf("the warnings are %q: expected %q", got, of)
			}
		}
		warns("it keeps versions")
		blobs.down.Store(true)
		warns("the bucket does not serve, so files cannot be read or stored: the store is unavailable: secret.internal")
		answer, body := s.send(s.holder(), "GET", s.path+"/a.txt", "")
		if answer.StatusCode != 503 || answer.Header.Get("Retry-After") == "" || strings.Contains(body, "secret") {
			t.Errorf("%d, %v, %s", answer.StatusCode, answer.Header, body)
		}
	})
}
