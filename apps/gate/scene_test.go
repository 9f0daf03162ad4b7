package gate_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// scene has a vault (a gate with its stores), a shop, and the holder Alice. Her strand "purchases" points to a folder in the
// vault, which starts with the file a.txt.
type scene struct {
	testing.TB
	*gatetest.World
	vault  *gatetest.Vault
	shop   gatetest.Organisation
	alice  gatetest.Passport
	strand registry.Disclosure
	path   string
}

// newScene returns a scene that runs on synctest's clock. Call it inside gatetest.RunInSynctest. The configure function may be
// nil.
func newScene(t testing.TB, configure func(*gate.Config)) *scene {
	return sceneIn(gatetest.NewForSynctest(t), configure)
}

func sceneIn(w *gatetest.World, configure func(*gate.Config)) *scene {
	s := &scene{TB: w.T, World: w}
	s.vault = s.NewVault(configure)
	s.shop = s.NewCompany(nil)
	s.alice = s.NewPassport()
	s.strand = s.alice.AddStrand(s.vault, "purchases", registry.Granted, gatetest.Purchases)
	s.path = s.strand.Strand.Path
	return s
}

// upstreamOf serves h on the in-memory network of a synctest bubble, and returns it as an upstream.
func upstreamOf(t testing.TB, h http.Handler) *upstream.Client {
	return must(upstream.New(memnet.Serve(t, h).URL, upstream.Options{Transport: memnet.Transport()}))
}

func webDAV(root string) http.Handler {
	return &webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()}
}

// newUpstreamScene returns a scene whose gate keeps the files at the upstream server h.
func newUpstreamScene(t testing.TB, h http.Handler) *scene {
	return newScene(t, func(c *gate.Config) { c.Upstream = upstreamOf(t, h) })
}

// withEachStore runs a test twice: with a gate that stores files itself, and with a gate in front of a WebDAV server.
func withEachStore(t *testing.T, test func(*scene)) {
	t.Parallel()
	t.Run("own store", func(t *testing.T) { gatetest.RunInSynctest(t, func(t *testing.T) { test(newScene(t, nil)) }) })
	t.Run("upstream", func(t *testing.T) {
		gatetest.RunInSynctest(t, func(t *testing.T) { test(newUpstreamScene(t, webDAV(t.TempDir()))) })
	})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// errOf returns only the error of a call.
func errOf[T any](_ T, err error) error { return err }

func (s *scene) noError(err error) {
	s.Helper()
	if err != nil {
		s.Fatalf("got the error %q (%v), want none", grant.ReasonOf(err), err)
	}
}

// wantReason expects an error with this reason, or no error if reason is empty.
func (s *scene) wantReason(reason grant.Reason, err error) {
	s.Helper()
	if reason == "" {
		s.noError(err)
	} else if !errors.Is(err, reason) {
		s.Fatalf("got the error %q (%v), want %q", grant.ReasonOf(err), err, reason)
	}
}

// draft returns the default grant, unsigned: the shop may read Alice's purchases.
func (s *scene) draft() grant.Content { return s.DraftGrant(s.vault, s.shop, s.path) }

// giveGrant applies the edit function, which may be nil, to the default grant, and deposits the result.
func (s *scene) giveGrant(edit func(*grant.Content)) *grant.Grant {
	s.Helper()
	c := s.draft()
	if edit != nil {
		edit(&c)
	}
	return s.alice.GiveGrant(s.vault, c)
}

// holder returns a new session for Alice.
func (s *scene) holder() *vault.Session { return s.alice.SessionAt(s.vault) }

// shopSession returns a new session for the shop under a grant.
func (s *scene) shopSession(g *grant.Grant) *vault.Session {
	return s.vault.Client().As(s.shop.Signer, vault.ScopeOf(g.Name))
}

// get returns the content of a file in Alice's folder.
func (s *scene) get(as *vault.Session, name string) (string, error) {
	answer, err := as.Get(s.Context(), s.path, name)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	return string(text), err
}

// The method read fetches a.txt, which every folder in a scene starts with, and checks its content.
func (s *scene) read(as *vault.Session) error {
	text, err := s.get(as, "a.txt")
	if err == nil && text != "hello" {
		return fmt.Errorf("a.txt: got %q, want hello", text)
	}
	return err
}

func textUpload(content string) vault.Upload {
	return vault.Upload{Body: strings.NewReader(content), Size: int64(len(content)), Type: "text/plain"}
}

// put stores a file as Alice.
func (s *scene) put(name, content string) error {
	return s.holder().Put(s.Context(), s.path, name, textUpload(content))
}

// send makes a plain HTTP request. If a session is given, the request carries that session's token. The last arguments are header
// names and values, alternating.
func (s *scene) send(as *vault.Session, method, route, body string, header ...string) (*http.Response, string) {
	s.Helper()
	r := must(http.NewRequestWithContext(s.Context(), method, s.vault.URL+route, strings.NewReader(body)))
	if as != nil {
		r.Header.Set("Authorization", "Bearer "+must(as.Token(s.Context())).AccessToken)
	}

	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	answer := must(s.Transport.RoundTrip(r))
	defer answer.Body.Close()
	return answer, string(must(io.ReadAll(answer.Body)))
}

// The method events lists a session's receipts, verifies their signatures and chains, and returns their event names separated by
// spaces.
func (s *scene) events(as *vault.Session) string {
	s.Helper()
	var all []string
	chains := grant.Chains{}
	for line, err := range as.Receipts(s.Context(), "") {
		s.noError(err)
		r := must(grant.ParseReceipt(line.Receipt))
		s.noError(r.Verify(&s.vault.Record.Record))
		s.noError(chains.Add(r))
		all = append(all, string(r.Event))
	}
	return strings.Join(all, " ")
}

// The method equal fails the test immediately unless got == want. The first argument names the value in the failure message.
func (s *scene) equal(what string, got, want any) {
	s.Helper()
	if got != want {
		s.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func (s *scene) errorIs(err, want error) {
	s.Helper()
	if !errors.Is(err, want) {
		s.Fatalf("got the error %v, want %v", err, want)
	}
}

func (s *scene) contains(got, part string) {
	s.Helper()
	if !strings.Contains(got, part) {
		s.Fatalf("got %q, want it to contain %q", got, part)
	}
}

func (s *scene) notContains(got, part string) {
	s.Helper()
	if strings.Contains(got, part) {
		s.Fatalf("got %q, want it not to contain %q", got, part)
	}
}
