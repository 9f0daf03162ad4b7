package api

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// passportWithPrivateStrand creates a passport with one public and one private strand. It returns the private strand's
// disclosure.
func (f *fixture) passportWithPrivateStrand() (*party, registry.Disclosure) {
	alice, vault, public := f.passportWithProvider("http://localhost:8080/")
	private := rogue.Must(registry.NewDisclosure(registry.Strand{ID: "health", Provider: vault.id, Path: "s/hidden",
		Visibility: registry.Granted}))
	alice.update(func(r *registry.Record) {
		r.Strands = registry.PadStrands([]registry.Digest{public.Digest, private.Digest})
	}, private)
	return alice, private
}

// A private read also returns the private strands. The request must be recent, and must name this passport and this country. It
// must be signed with one of the passport's current rotation keys.
func TestPrivateReadRequiresCurrentRotationKey(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		alice, private := f.passportWithPrivateStrand()
		bob, _ := f.passport()
		removedKey := alice.rotation[1]
		alice.update(func(r *registry.Record) { r.Rotation = r.Rotation[:1] })
		signRequest := func(key jws.Signer, iss registry.ID, aud registry.Country, offset time.Duration) string {
			return rogue.Must(registry.AskContent{Iss: iss, Aud: aud, Iat: time.Now().Add(offset).Unix()}.Sign(key)).Compact()
		}

		post := func(text string) answer {
			return f.post(wire.RecordPath(alice.id)+wire.SuffixPrivate, wire.TypeStatement, []byte(text))
		}
		good := signRequest(alice.rotation[0], alice.id, country, 0)
		future := signRequest(alice.rotation[0], alice.id, country, time.Hour)
		a := post(good).want(t, http.StatusOK)
		if !bytes.Contains(a.body, []byte(private.Text)) || a.Header.Get("Cache-Control") != "private, no-store" ||
			a.Header.Get("Etag") != "" {
			t.Errorf("private read: got %v %s, want the granted strand, no-store and no ETag", a.Header, a.body)
		}
		if public := f.get(wire.RecordPath(alice.id)).body; bytes.Contains(public, []byte("hidden")) ||
			bytes.Contains(public, []byte("disclosure")) {
			t.Errorf("public read: got %s, want no granted strand and no disclosure", public)
		}

		// Each of these requests breaks one of the conditions.
		lastDot := func(text string) int { return strings.LastIndex(text, ".") }
		for name, c := range map[string]struct {
			text string
			kind registry.Kind
		}{
			"a removed key":      {signRequest(removedKey, alice.id, country, 0), registry.Forbidden},
			"a grant key":        {signRequest(alice.signer, alice.id, country, 0), registry.Forbidden},
			"another's key":      {signRequest(bob.rotation[0], alice.id, country, 0), registry.Forbidden},
			"another's own ask":  {signRequest(bob.rotation[0], bob.id, country, 0), registry.Invalid},
			"another country":    {signRequest(alice.rotation[0], alice.id, "xb", 0), registry.Invalid},
			"too old":            {signRequest(alice.rotation[0], alice.id, country, -62*time.Second), registry.Invalid},
			"an hour ahead":      {future, registry.Invalid},
			"a wrong signature":  {good[:lastDot(good)] + future[lastDot(future):], registry.BadSignature},
			"a published update": {alice.sign(nil).Message().Compact(), registry.Invalid},
		} {
			t.Log(name)
			post(c.text).problem(t, c.kind)
		}
	})
}

// A removed strand that a recovery could still bring back is shown only with ?earlier=true.
func TestPrivateReadOmitsRemovedStrandsByDefault(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		alice, private := f.passportWithPrivateStrand()
		slices.Reverse(alice.rotation) // sign with the weaker key, so that the stronger key can undo the change
		alice.update(func(r *registry.Record) { r.Strands = registry.PadStrands(nil) })
		request := rogue.Must(registry.AskContent{Iss: alice.id, Aud: country, Iat: time.Now().Unix()}.Sign(alice.rotation[0]))
		for query, shown := range map[string]bool{"": false, "?earlier=true": true} {
			a := f.post(wire.RecordPath(alice.id)+wire.SuffixPrivate+query, wire.TypeStatement, []byte(request.Compact()))
			if bytes.Contains(a.want(t, http.StatusOK).body, []byte(private.Text)) != shown {
				t.Errorf("query %q: got %s, want the removed strand shown = %t", query, a.body, shown)
			}
		}
	})
}

// Client.Private returns both the public and the private strand, even of a deactivated passport, and checks each against its
// disclosure.
func TestClientReadsAndVerifiesPrivateStrands(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		alice, private := f.passportWithPrivateStrand()
		alice.deactivate()
		c := rogue.Must(client.New(f.url, client.Options{Transport: memnet.Transport()}))
		defer c.Close()

		r, err := c.Private(t.Context(), alice.id, country, alice.rotation[1])
		if err != nil || r.Status != registry.Deactivated || len(r.Strands) != 2 ||
			r.Strands[0].Disclosure != private.Text && r.Strands[1].Disclosure != private.Text {
			t.Fatalf("Private: got %+v, %v, want a deactivated record with both strands", r, err)
		}
		if _, err := c.Private(t.Context(), alice.id, "xb", alice.rotation[1]); !errors.Is(err, registry.Misdirected) {
			t.Errorf("request for another country: got %v, want Misdirected", err)
		}

		// This server tampers with the private strand's path, which the fixture set to s/hidden.
		tamperingServer := memnet.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			honest := httptest.NewRecorder()
			f.Handler().ServeHTTP(honest, r)
			_, _ = w.Write(bytes.ReplaceAll(honest.Body.Bytes(), []byte(`"s/hidden"`), []byte(`"s/others"`)))
		}))

		c = rogue.Must(client.New(tamperingServer.URL, client.Options{Transport: memnet.Transport()}))
		defer c.Close()
		if _, err := c.Private(t.Context(), alice.id, country, alice.rotation[1]); err == nil ||
			!strings.Contains(err.Error(), "differs") {
			t.Errorf("tampered path: got %v, want an error that it differs from the disclosure", err)
		}
	})
}
