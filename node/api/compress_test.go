package api

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

func (a answer) decompressed(t testing.TB) []byte {
	t.Helper()
	in := io.Reader(bytes.NewReader(a.body))
	var err error
	switch coding := a.Header.Get("Content-Encoding"); coding {
	case "gzip":
		in, err = gzip.NewReader(in)
	case "zstd":
		in, err = zstd.NewReader(in, zstd.WithDecoderConcurrency(1))
	}
	if err != nil {
		t.Fatal(err)
	}

	body, err := io.ReadAll(in)
	if err != nil {
		t.Fatalf("%s: %v", a.Request.URL, err)
	}
	return body
}

// newCompressibleFixture returns a registry whose responses are long enough to compress. It has a passport with several
// operations, and several organisations.
func newCompressibleFixture(t testing.TB, with fixtureOptions) (*fixture, *party) {
	f := newFixture(t, with)
	holder, _ := f.passport()
	for range 4 {
		holder.update(nil)
		f.organisation("Vault", "https://vault.example/")
	}
	return f, holder
}

// Long responses are compressed if the client accepts compression, and zstd is preferred to gzip. Each response must shrink by
// more than a quarter, and must decompress to the plain response.
func TestLongResponsesAreCompressed(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f, holder := newCompressibleFixture(t, fixtureOptions{})
		list := slices.Repeat([]registry.ID{holder.id}, 200)
		ids, err := wire.Encode(list)
		if err != nil {
			t.Fatal(err)
		}

		known := bytes.Repeat(fmt.Appendf(nil, "%q\n", holder.sign(nil).Bytes()), 20)
		f.post(wire.PathBatch, wire.TypeNDJSON, known).want(t, http.StatusOK) // submit once, so that all later posts get the same results

		// A seal between two requests raises the applied index, so the comparison ignores the index.
		index := regexp.MustCompile(`"index":\d+`)
		for _, c := range []struct {
			method, path, mediaType string
			body                    []byte
		}{
			{"POST", wire.PathResolve, wire.TypeJSON, ids},
			{"POST", wire.PathBatch, wire.TypeNDJSON, known},
			{"GET", wire.HistoryPath(holder.id, nil, 0), "", nil},
			{"GET", wire.PathOrganisations, "", nil},
			{"GET", wire.EventsPath(wire.Cursor{}, 0, false), "", nil},
			{"GET", wire.PathOpenAPI, "", nil},
		} {
			uncompressed := f.do(c.method, c.path, c.body, "Content-Type", c.mediaType).want(t, http.StatusOK)
			if uncompressed.Header.Get("Content-Encoding") != "" {
				t.Errorf("%s: the response is compressed without Accept-Encoding", c.path)
			}
			for coding, accept := range map[string]string{"gzip": "gzip, deflate", "zstd": "gzip, br, zstd"} {
				a := f.doUnchecked(c.method, c.path, c.body, "Content-Type", c.mediaType, "Accept-Encoding", accept).want(t, http.StatusOK)
				if a.Header.Get("Content-Encoding") != coding || !strings.Contains(a.Header.Get("Vary"), "Accept-Encoding") ||
					len(a.body) >= len(uncompressed.body)*3/4 {
					t.Errorf("%s: %d bytes of %d, %v, want %s", c.path, len(a.body), len(uncompressed.body), a.Header, coding)
				}
				if !bytes.Equal(index.ReplaceAll(a.decompressed(t), nil), index.ReplaceAll(uncompressed.body, nil)) {
					t.Errorf("%s: the %s body differs from the uncompressed one", c.path, coding)
				}
				if a.Header.Get("Content-Type") != uncompressed.Header.Get("Content-Type") {
					t.Errorf("%s: got the headers %v, want the Content-Type of the uncompressed response", c.path, a.Header)
				}
			}
		}
		testkit.Eventually(t, "all memory given back", func() bool { return f.Limits.Memory.Used() == 0 })

		// Go's client asks for gzip on its own.
		c, err := client.New(f.url, client.Options{Transport: memnet.Transport()})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()

		lines := 0
		err = c.Resolve(t.Context(), list, func(wire.ResolveLine) error {
			lines++
			return nil
		})
		if err != nil || lines != len(list) {
			t.Errorf("Resolve: got %d lines, %v, want %d", lines, err, len(list))
		}
	})
}

// Each content coding of openapi.yaml has its own strong ETag, which works in If-None-Match.
func TestEachContentEncodingHasItsOwnETag(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		seen := make(map[string]bool)
		for _, coding := range []string{"identity", "gzip", "zstd"} {
			tag := f.get(wire.PathOpenAPI, "Accept-Encoding", coding).want(t, http.StatusOK).Header.Get("Etag")
			if !strings.HasPrefix(tag, `"`) || seen[tag] {
				t.Errorf("%s: got ETag %s (seen before: %v), want a new strong one", coding, tag, seen[tag])
			}
			seen[tag] = true
			a := f.doUnchecked("GET", wire.PathOpenAPI, nil, "Accept-Encoding", coding, "If-None-Match", tag).want(t, http.StatusNotModified)
			if a.Header.Get("Etag") != tag || a.Header.Get("Vary") != "Accept-Encoding" || a.Header.Get("Content-Encoding") != "" {
				t.Errorf("%s: got 304 with %v, want the same ETag, Vary and no Content-Encoding", coding, a.Header)
			}
		}
	})
}

// Short responses, errors and live events are never compressed. Records and DID documents are not compressed either, because they
// are cached exactly as they are sent.
func TestShortAndCachedResponsesAreNotCompressed(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f, holder := newCompressibleFixture(t, fixtureOptions{})
		for _, path := range []string{
			wire.RecordPath(holder.id), wire.PathIdentifiers + string(holder.id), wire.PathRegistry,
			wire.PathOrganisations + "?name=nobody", wire.PathOrganisations + "?role=nobody",
		} {
			a := f.get(path, "Accept-Encoding", "gzip, zstd")
			if a.Header.Get("Content-Encoding") != "" {
				t.Errorf("%s is compressed, %d bytes", path, len(a.body))
			}
		}

		f.followEvents(wire.PathEvents, "Accept-Encoding", "gzip").event() // the event must parse as uncompressed JSON
		if a := f.do("HEAD", wire.PathOrganisations, nil, "Accept-Encoding", "gzip").want(t, 200); a.Header.Get("Content-Length") != "" {
			t.Errorf("HEAD with gzip: got %v, want no Content-Length", a.Header)
		}
	})
}

func TestResponseIsUncompressedWhenMemoryIsShort(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f, holder := newCompressibleFixture(t, fixtureOptions{api: func(c *Config) { c.MemoryBytes = lookup.CompressorBytes }})
		a := f.get(wire.HistoryPath(holder.id, nil, 0), "Accept-Encoding", "gzip").want(t, http.StatusOK)
		if a.Header.Get("Content-Encoding") != "" {
			t.Errorf("got the headers %v, want no Content-Encoding", a.Header)
		}
	})
}

// A resolver on a slow link depends on compressed bundles.
func TestBundlesAreCompressed(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newSigningFixture(t)
		holder, _, _ := f.passportWithProvider("https://vault.example/")
		f.trust()

		ids := []byte(`["` + holder.id + `"]`)
		plain := f.post(wire.PathBundles, wire.TypeJSON, ids).want(t, http.StatusOK)
		a := f.doUnchecked(http.MethodPost, wire.PathBundles, ids, "Content-Type", wire.TypeJSON, "Accept-Encoding", "gzip")
		if a.Header.Get("Content-Encoding") != "gzip" || !bytes.Equal(a.decompressed(t), plain.body) {
			t.Errorf("got %v and %d bytes, want the %d bytes of the plain response in gzip", a.Header, len(a.body), len(plain.body))
		}
	})
}
