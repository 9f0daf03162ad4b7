package api

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"hash/maphash"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/labstack/echo/v4"
	"github.com/maypok86/otter/v2"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// representation is a form in which a record is rendered.
type representation uint8

const (
	asRecord       representation = iota // GET /v1/records/{did}
	asResolution                         // application/did-resolution
	asDID                                // application/did
	asDIDJSON                            // application/did+json
	asDIDLD                              // application/did+ld+json
	asDereferenced                       // application/did-url-dereferencing
	asJWKSet                             // GET /v1/records/{did}/jwks
)

// rendered is a complete answer, except for the headers in asOf. Requests share it, so it is never changed.
type rendered struct {
	status  int
	body    []byte
	stamp   state.Stamp      // the versions it was made from; it is valid while all of them are current
	proof   *state.ProofView // instead of stamp, in a resolver
	expires registry.Millis  // the time finalAt in the body, after which the body is no longer true; 0: never

	// Header values, ready to be assigned. A header whose value is nil is left out.
	contentType, length, etag, vary, coding []string
}

// measured is the length in bytes of the longest body to which net/http itself adds Content-Length. It is the
// size of net/http's buffer.
const measured = 2048

// newRendered completes an answer. The ETag is a hash of the body. Unlike the stamp, it is the same on every
// node of a country. That of a resolver is weak: see etagOf.
func newRendered(status int, contentType, vary []string, body []byte, v *state.View, now registry.Millis) *rendered {
	a := &rendered{
		status: status, body: body, contentType: contentType, vary: vary,
		etag:  []string{etagOf(body, v.Proof)},
		stamp: v.Stamp, proof: v.Proof,
	}
	if vary == nil || len(body) > measured {
		a.length = []string{strconv.Itoa(len(body))}
	}
	if v.FinalAt != 0 && now <= v.FinalAt {
		a.expires = v.FinalAt
	}
	return a
}

// etagOf returns the ETag of an answer. proved is nil for a node. The time and the size in a resolver's proof change
// with each seal, and say nothing of the record. So they are left out, which makes the tag weak (RFC 9110, section
// 8.8.1). Dcann-Staleness has the new age, also in a 304.
func etagOf(body []byte, proved *state.ProofView) string {
	etag := append(make([]byte, 0, 36), '"')
	if proved != nil {
		var p wire.Proof
		_ = wire.Decode(proved.JSON, &p) // this server has encoded it
		p.AsOf = 0
		p.Size = 0
		marks, _ := wire.Encode(p)
		// The marks count also where the body has none: a 304 cannot take a header back.
		body = bytes.Replace(body, proved.JSON, nil, 1)
		body = append(body, marks...)
		body = append(body, proved.Incomplete...)
		etag = append(etag[:0], `W/"`...)
	}
	sum := sha256.Sum256(body)
	return string(append(hex.AppendEncode(etag, sum[:16]), '"'))
}

// send writes a, or 304 if the client already has it. It returns an error if If-Match or If-None-Match is not
// met. This is the hot path: all values are ready to be assigned.
func (s *resolveHandlers) send(c echo.Context, a *rendered, at asOf) error {
	same := false
	if a.status == http.StatusOK {
		var err error
		if same, err = condition(c.Request(), a.etag[0]); err != nil {
			return err
		}
	}
	w := c.Response()
	h := w.Writer.Header()
	// Each header costs time on this path. So two headers are left out: nosniff, which the media types
	// of these answers do not need, and Content-Length where net/http adds it.
	h["Access-Control-Allow-Origin"] = valueAnyOrigin
	h["Access-Control-Expose-Headers"] = valueExposed
	h["Cache-Control"] = valueRevalidate
	s.proved(at, a.proof).put(h)
	h["Etag"] = a.etag
	if a.vary != nil {
		h["Vary"] = a.vary
	}
	if same {
		w.WriteHeader(http.StatusNotModified)
		return nil
	}
	h["Content-Type"] = a.contentType
	if a.length != nil {
		h["Content-Length"] = a.length
	}
	if a.coding != nil {
		h["Content-Encoding"] = a.coding
	}
	if len(a.body) > requestBytes {
		return s.sendLong(c, a)
	}
	w.WriteHeader(a.status)
	_, _ = w.Write(a.body) // an error means that the client has gone
	return nil
}

// sendLong writes an answer of more than requestBytes, which counts separately in the memory budget. Only
// openapi.yaml, and a record whose strands have many endpoints each, are so long.
func (s *resolveHandlers) sendLong(c echo.Context, a *rendered) error {
	memory := limit.Hold{Of: s.limits.memory, From: s.limits.Source(c.Request())}
	defer memory.Release()
	if err := memory.Resize(len(a.body)); err != nil {
		return err
	}
	w := newStream(c, s.config.WriteTimeout)
	c.Response().WriteHeader(a.status)
	_ = w.write(a.body)
	return nil
}

// cacheKey identifies an answer. Only identifiers that were parsed become keys, so a text that is found in
// the cache needs no parsing.
type cacheKey struct {
	id registry.ID
	as representation
}

// cache holds rendered answers, up to a number of bytes.
type cache struct {
	answers *otter.Cache[cacheKey, *rendered]

	// door admits an answer only when it is requested for the second time. In a census of all passports, each
	// identifier is requested once. If the cache kept these answers, they would push out the ones that are
	// requested often. Each slot of door remembers the last identifier that hashed to it.
	seed maphash.Seed
	door [1 << 16]atomic.Uint32
}

// again reports whether id was requested recently in this representation, and remembers this request.
func (c *cache) again(id registry.ID, as representation) bool {
	h := maphash.String(c.seed, string(id)) + uint64(as)*0x9e3779b97f4a7c15
	mark := uint32(h>>32) | 1 // 0 is an empty slot
	return c.door[h%uint64(len(c.door))].Swap(mark) == mark
}

// overhead is about how many bytes an entry takes in addition to its body: the key, the header values, and
// the cache's own node.
const overhead = 600

func (a *rendered) weight() uint32 {
	if a.proof != nil { // with its stamp
		return uint32(len(a.body) + 2*overhead)
	}
	return uint32(len(a.body) + overhead)
}

func newCache(maxBytes int64) (*cache, error) {
	if maxBytes == 0 {
		return nil, nil
	}
	answers, err := otter.New(&otter.Options[cacheKey, *rendered]{
		MaximumWeight: uint64(maxBytes),
		Weigher:       func(_ cacheKey, a *rendered) uint32 { return a.weight() },
	})
	if err != nil {
		return nil, err
	}
	return &cache{answers: answers, seed: maphash.MakeSeed()}, nil
}

func (c *cache) close() {
	if c != nil {
		c.answers.StopAllGoroutines()
	}
}

// cached returns the answer for id if the cache has one that is still true. All versions that it was made
// from must be current, and it must not have expired. A resolver cannot know that of a fresh answer.
func (s *resolveHandlers) cached(id registry.ID, as representation, fresh bool) (*rendered, bool) {
	if s.cache == nil {
		return nil, false
	}

	a, ok := s.cache.answers.GetIfPresent(cacheKey{id, as})
	if !ok || fresh && a.proof != nil {
		return nil, false
	}
	if !s.records.current(a) {
		return nil, false
	}
	if a.expires != 0 && s.records.now() > a.expires {
		return nil, false
	}
	return a, true
}

// worthKeeping reports whether the answer for id should be kept: see cache.door.
func (s *resolveHandlers) worthKeeping(id registry.ID, as representation) bool {
	return s.cache != nil && s.cache.again(id, as)
}

// keep stores a for id. It copies the key's text, which would otherwise keep the whole request in memory, and
// the body, whose buffer was made for the longest text that it could have become.
func (s *resolveHandlers) keep(id registry.ID, as representation, a *rendered) {
	kept := *a
	kept.body = bytes.Clone(a.body)
	s.cache.answers.Set(cacheKey{registry.ID(strings.Clone(string(id))), as}, &kept)
}
