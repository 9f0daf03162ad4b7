package api

import (
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// sharedCache simulates a shared HTTP cache (RFC 9111). It stores the response headers for one URL.
type sharedCache struct {
	node        *fixture
	path        string
	via         bool // the cache adds a Via header
	dropsOrigin bool
	revalidates bool // if false, the cache serves the stored response without asking the node
	stored      http.Header
}

// get returns the headers that a client receives. origin is empty unless the client is a browser.
func (c *sharedCache) get(origin string) http.Header {
	c.node.Helper()
	var header []string
	if c.via {
		header = append(header, "Via", "1.1 cache.example")
	}
	if origin != "" && !c.dropsOrigin {
		header = append(header, "Origin", origin)
	}

	switch {
	case c.stored == nil:
		c.stored = c.node.get(c.path, header...).want(c.node, 200).Header
	case c.revalidates:
		header = append(header, "If-None-Match", c.stored.Get("Etag"))
		maps.Copy(c.stored, c.node.get(c.path, header...).want(c.node, 304).Header)
	}
	return c.stored
}

// A lookup response has Access-Control-Expose-Headers only if the response may reach a browser. A shared cache may give a browser
// a response that it fetched for a different client. The browser must still be able to read the exposed headers.
func TestBrowserCanReadHeadersBehindSharedCache(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		holder, _ := f.passport()
		record := wire.RecordPath(holder.id)

		for _, path := range []string{record, record + wire.SuffixJWKS, wire.PathIdentifiers + string(holder.id)} {
			for _, c := range []struct {
				name   string
				cache  sharedCache
				filled bool
			}{
				{"an empty cache without Via", sharedCache{}, false},
				{"an empty cache that drops Origin", sharedCache{via: true, dropsOrigin: true}, false},
				{"a cache that collapses requests", sharedCache{via: true}, true},
				{"a cache without Via", sharedCache{revalidates: true}, true},
				{"a cache without Via that drops Origin", sharedCache{revalidates: true, dropsOrigin: true}, true},
			} {
				c.cache.node = f
				c.cache.path = path
				if c.filled {
					c.cache.get("")
				}

				h := c.cache.get("https://shop.example")
				exposed := h.Get("Access-Control-Expose-Headers")
				if h.Get("Access-Control-Allow-Origin") != "*" || !strings.Contains(exposed, "Dcann-Staleness") {
					t.Errorf("%s behind %s: got %v, want any origin to read Dcann-Staleness", path, c.name, h)
				}
				if got := h.Get("Cache-Control"); !strings.Contains(got, "no-cache") {
					t.Errorf("%s: got Cache-Control %q, want no-cache, so that a cache revalidates", path, got)
				}
			}
		}
	})
}
