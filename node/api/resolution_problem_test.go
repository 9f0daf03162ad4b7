package api

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// decodeProblem decodes a problem document. A document from the DID Resolution route must also have the members of a resolution
// or dereferencing result. A document from any other route must not have them.
func (a answer) decodeProblem(t testing.TB) wire.Problem {
	t.Helper()
	var body struct {
		wire.Problem
		*wire.Resolution
		*wire.Dereferencing
	}
	decode(t, a.body, &body)

	resolves := strings.HasPrefix(a.Request.URL.Path, wire.PathIdentifiers)
	if hasResult := body.Resolution != nil || body.Dereferencing != nil; hasResult != resolves {
		t.Errorf("%s: got %s, want the members of a result only from DID Resolution", a.Request.URL, a.body)
	}
	return body.Problem
}

const (
	failedResolution    = `"didDocument":null,"didResolutionMetadata":{"error":%s},"didDocumentMetadata":{}}`
	failedDereferencing = `"dereferencingMetadata":{"error":%s},"contentStream":null,"contentMetadata":{}}`
)

// wantResult checks that the response is a problem document of the given kind, and that it ends with the given JSON members:
// failedResolution or failedDereferencing. The error in those members must repeat the problem's title and detail.
func (a answer) wantResult(t testing.TB, kind registry.Kind, members string) {
	t.Helper()
	p := a.problem(t, kind)
	e := wire.ResolutionError{Type: wire.ResolutionBase + string(wire.InternalError), Title: p.Title, Detail: p.Detail}

	problem := strings.TrimSuffix(string(rogue.Must(wire.Encode(p))), "}")
	want := problem + "," + strings.Replace(members, "%s", string(rogue.Must(wire.Encode(e))), 1)
	if string(a.body) != want {
		t.Errorf("%s: got %s, want %s", a.Request.URL, a.body, want)
	}
}

func TestOutageIsReportedInResolutionMetadata(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		alice, _, d := b.home.passportWithProvider("https://a.example/")
		path := wire.PathIdentifiers + string(alice.id)

		for kind, want := range map[resolver.Kind]registry.Kind{
			resolver.Unreachable:  registry.Unavailable,
			resolver.Suspended:    registry.Suspended,
			resolver.Unverifiable: registry.Unverifiable,
		} {
			b.failure.Store(kind)
			b.askResolver(t, path).wantResult(t, want, failedResolution)
			b.askResolver(t, path+"%23"+d.Strand.ID).wantResult(t, want, failedDereferencing)
			b.askResolver(t, wire.PathRecords+string(alice.id)).problem(t, want)
		}
	})
}

func TestRejectedResolutionIncludesErrorInMetadata(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) {
			c.RequestsPerSecond = 1
			c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
		}})
		foreign := string(registry.NewID("de", registry.OpIDOf([32]byte{1})))
		path := wire.PathIdentifiers + foreign

		// Options in a POST body also decide between a resolution result and a dereferencing result.
		from := []string{"X-Forwarded-For", "192.0.2.1"}
		f.get(path, from...).wantResult(t, registry.Misdirected, failedResolution)
		f.post(path, wire.TypeJSON, []byte(`{"service":"a"}`), from...).wantResult(t, registry.Misdirected, failedDereferencing)

		// The rate limit refuses a request before its handler has parsed it.
		f.get(path, from...).wantResult(t, registry.Quota, failedResolution)
		f.get(path+"?service=a", from...).wantResult(t, registry.Quota, failedDereferencing)

		from = []string{"X-Forwarded-For", "192.0.2.2"}
		a := f.post(path, "text/plain", []byte("{}"), from...).want(t, http.StatusUnsupportedMediaType)
		if !strings.Contains(string(a.body), string(wire.InvalidOptions)) {
			t.Errorf("options of another media type: got %s, want INVALID_OPTIONS", a.body)
		}

		// The Go client takes its error from the problem document, not from the resolution metadata.
		c := rogue.Must(client.New(f.url, client.Options{Transport: memnet.Transport()}))
		if _, err := c.ResolveDID(t.Context(), foreign); registry.KindOf(err) != registry.Misdirected {
			t.Errorf("ResolveDID: got %v, want Misdirected", err)
		}
	})
}
