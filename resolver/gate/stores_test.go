package gate_test

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
	"github.com/dcann/dcann/resolver/gate/storage/bucket"
	"github.com/dcann/dcann/resolver/gate/storage/postgres"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

// TestTwoGatesOnPostgresAndABucket runs two gates that share nothing but the servers. They take turns at the
// provider's address, as behind a load balancer.
func TestTwoGatesOnPostgresAndABucket(t *testing.T) {
	endpoint, database := storagetest.S3(t), storagetest.Postgres(t)
	connect := func(t *testing.T, c *gate.Config, url string) {
		rows := must(postgres.Open(t.Context(), url))
		blobs := must(bucket.Open(t.Context(), "s3://vault/files", bucket.Options{Endpoint: endpoint}))
		t.Cleanup(func() { storagetest.Must(t, errors.Join(rows.Close(), blobs.Close())) })
		c.Rows, c.Blobs = rows, blobs
	}
	for name, test := range map[string]func(*scene, [2]*gate.Gate){
		"files": func(s *scene, _ [2]*gate.Gate) { usesItsStores(s) }, "replay": replayAtTheSibling,
		"revocation": revocationAtTheSibling, "backup": backupIntoAFile,
		"shapes": func(s *scene, _ [2]*gate.Gate) { enforcesShapes(s) },
	} {
		t.Run(name, func(t *testing.T) {
			url := database(t)
			s := newScene(t, func(c *gate.Config) { connect(t, c, url) })
			connect(t, &s.vault.Config, url)
			gates := [2]*gate.Gate{s.vault.Gate, s.vault.Sibling()}
			s.takeTurns(gates)
			test(s, gates)
		})
	}
}

func replayAtTheSibling(s *scene, gates [2]*gate.Gate) {
	g := s.give(nil)
	for range 5 {
		form := url.Values{"grant_type": {"client_credentials"}, "scope": {string(vault.ScopeOf(g.Name))},
			"client_assertion_type": {vault.AssertionType}, "client_assertion": {must(grant.Assert(s.shop.Signer, s.vault.URL, s.Now()))}}
		var tokens, refusals atomic.Int64
		var wg sync.WaitGroup
		for i := range 8 {
			wg.Go(func() {
				w, r := httptest.NewRecorder(), httptest.NewRequest("POST", s.vault.URL+vault.PathToken, strings.NewReader(form.Encode()))
				r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
				gates[i%2].ServeHTTP(w, r)
				if w.Code == http.StatusOK {
					tokens.Add(1)
				} else if strings.Contains(w.Body.String(), "used before") {
					refusals.Add(1)
				}
			})
		}
		wg.Wait()
		s.equal([2]int64{tokens.Load(), refusals.Load()}, [2]int64{1, 7})
	}
}

// revocationAtTheSibling lets each client stay with one gate, and read until it has been refused after the answer.
func revocationAtTheSibling(s *scene, gates [2]*gate.Gate) {
	g := s.give(nil)
	token := must(s.under(g).Token(s.Context())).AccessToken
	var answered atomic.Bool
	var reading, clients sync.WaitGroup
	for i := range 8 {
		reading.Add(1)
		clients.Go(func() {
			for first, late := true, false; !late; first = false {
				late = answered.Load()
				w, r := httptest.NewRecorder(), httptest.NewRequest("GET", s.vault.URL+s.path+"/a.txt", nil)
				r.Header.Set("Authorization", "Bearer "+token)
				gates[i%2].ServeHTTP(w, r)
				if first && w.Body.String() != "hello" || late && !errors.Is(vault.Refusal(w.Result()), grant.Revoked) {
					s.Errorf("gate %d answers %d %s; after the revocation: %v", i%2, w.Code, w.Body, late)
				}
				if first {
					reading.Done()
				}
			}
		})
	}
	reading.Wait()
	_, err := s.holder().Revoke(s.Context(), g.Name)
	answered.Store(true)
	clients.Wait()
	s.is("", err)
	s.equal(s.events(s.holder()), "granted read revoked")
}

// backupIntoAFile moves the provider from the servers to a file and a directory.
func backupIntoAFile(s *scene, gates [2]*gate.Gate) {
	var backup bytes.Buffer
	s.is("", gates[1].Backup(s.Context(), &backup, true))
	c := &s.vault.Config
	c.Rows, c.Blobs = nil, nil
	s.Stores(c)
	s.is("", second(gate.Restore(s.Context(), &backup, c.Rows, c.Blobs)))
	s.vault.Serve(s.vault.Sibling())
	s.Refresh() // assertions from before a restore are refused
	s.is("", s.read(s.holder()))
}

func TestBeforeAWebDAVServer(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	server := httptest.NewServer(&webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()})
	t.Cleanup(server.Close)
	s := guardsAnUpstream(t, server.URL)
	for _, name := range []string{"report%202026.pdf", "notes.meta"} {
		s.is("", os.WriteFile(filepath.Join(root, s.path, name), nil, 0o600))
	}
	if _, omitted, err := s.holder().Walk(t.Context(), s.path); omitted != 2 {
		t.Errorf("%d omitted, %v: expected that a listing counts the two names that it cannot show", omitted, err)
	}
}

func guardsAnUpstream(t *testing.T, base string) *scene {
	behind := must(upstream.New(base, upstream.Options{}))
	s := newScene(t, func(c *gate.Config) { c.Upstream = behind })
	usesItsStores(s)
	s.is(vault.Invalid, s.put(".acl", "anybody may read"))
	s.is(vault.Invalid, second(s.get(s.holder(), "a.txt.meta")))

	other := must(s.holder().Place(t.Context(), "other", ""))
	s.is("", s.holder().Put(t.Context(), other.Path, "folder/b.txt", text("b")))
	s.equal(len(must(behind.List(t.Context(), other.Path))), 1)
	s.is("", s.holder().DeletePlace(t.Context(), "other", other.Path))
	s.equal(len(must(behind.List(t.Context(), other.Path))), 0)
	return s
}

// usesItsStores takes a grant through its life, with each kind of request that reaches the contents.
func usesItsStores(s *scene) {
	const name = "2026/märz; 5%.txt"
	ctx, large := s.Context(), strings.Repeat("0123456789", 150_000)
	s.is("", s.put(name, large))
	g := s.give(func(c *grant.Content) { c.Actions = []grant.Action{grant.Read, grant.Append} })
	shop := s.under(g)
	s.is(vault.NotFound, second(s.get(shop, "none.txt")))
	s.equal(must(s.get(shop, name)) == large, true)
	answer, part := s.send(shop, "GET", s.path+"/a.txt", "", "Range", "bytes=1-3")
	s.equal(answer.StatusCode, http.StatusPartialContent)
	s.equal(part, "ell")
	s.equal(answer.Header.Get("Content-Security-Policy"), "sandbox")

	added := must(shop.Append(ctx, s.path, text("an invoice"))).File
	s.equal(must(s.get(s.holder(), added)), "an invoice")
	s.is("", s.holder().Delete(ctx, s.path, added))
	s.is("", s.put(name, "shorter"))
	files := must(shop.Files(ctx, s.path))
	s.equal(len(files), 2)
	s.equal(slices.ContainsFunc(files, func(f vault.Item) bool { return f.Name == name && f.Size == 7 }), true)

	s.is("", second(s.holder().Revoke(ctx, g.Name)))
	s.is(grant.Revoked, s.read(shop))
	s.equal(s.events(s.holder()), "granted read appended revoked")
}
