package api

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file builds the headers that tell a client how fresh a response is. A node answers from its own replica, and a
// resolver from proofs that it has fetched and cached, so both may be behind the leader.

// asOf holds the freshness headers of a response. The values are preformatted and shared between requests, so that a cached
// read allocates nothing.
type asOf struct {
	index      []string // Dcann-Index: the Raft index that this node has applied
	staleness  []string // Dcann-Staleness: how many seconds the data may be behind
	sealed     []string // Dcann-Sealed: the size of the transparency log at its last published checkpoint
	stale      []string // Dcann-Stale: a resolver has answered from an outdated proof
	incomplete []string // Dcann-Incomplete: why a document may lack a service
}

func (at asOf) put(h http.Header) {
	h["Dcann-Index"] = at.index
	h["Dcann-Staleness"] = at.staleness
	if at.sealed != nil {
		h[wire.HeaderSealed] = at.sealed
	}
	if at.stale != nil {
		h[wire.HeaderStale] = at.stale
	}
	if at.incomplete != nil {
		h[wire.HeaderIncomplete] = at.incomplete
	}

	if at.stale != nil || at.incomplete != nil {
		h["Access-Control-Expose-Headers"] = []string{valueExposed[0] + ", " + wire.HeaderStale + ", " + wire.HeaderIncomplete}
	}
}

// proved returns at, with the headers that describe a resolver's proof: its age, and whether it is stale or incomplete. On a
// node p is nil, and at is returned unchanged.
func (s *resolveHandlers) proved(at asOf, p *state.ProofView) asOf {
	if p == nil {
		return at
	}

	age := time.Duration(s.records.now()-p.AsOf) * time.Millisecond
	const ageKnown = true
	at.staleness = stalenessValue(age, ageKnown)
	if p.Stale {
		at.stale = []string{"true"}
	}
	if p.Incomplete != "" {
		at.incomplete = []string{string(p.Incomplete)}
	}
	return at
}

// markNotFound returns err. If err is a "not found", it also sets the freshness headers, because the absence of a record
// can be out of date too.
func (at asOf) markNotFound(c *echo.Context, err error) error {
	re, isResolution := errors.AsType[*resolutionError](err)
	didNotFound := isResolution && re.code == wire.DIDNotFound
	if registry.KindOf(err) == registry.NotFound || didNotFound {
		at.put(c.Response().Header())
	}
	return err
}

// asOf returns the freshness headers of this node's state. Call it before the lookup, so that the response is at least as
// fresh as its headers claim.
func (s *localState) asOf() asOf { return s.asOfAge(s.cluster.Staleness()) }

func (s *localState) asOfAge(age time.Duration, known bool) asOf {
	return asOf{index: s.indexValue(), staleness: stalenessValue(age, known), sealed: s.sealedValue()}
}

// indexHeader caches the last formatted value of Dcann-Index.
type indexHeader struct {
	index wire.Cursor
	value []string
}

// indexValue returns the applied index as a header value. Only a write changes it, so reads share the value.
func (s *localState) indexValue() []string {
	last := s.index.Load()
	now := s.appliedCursor()
	if last.index == now {
		return last.value
	}

	next := &indexHeader{index: now, value: []string{now.String()}}
	s.index.Store(next)
	return next.value
}

// sealedHeader caches the last formatted value of Dcann-Sealed.
type sealedHeader struct {
	size  int64
	value []string
}

// sealedValue returns the value of Dcann-Sealed, or nil if no checkpoint has been published yet.
func (s *localState) sealedValue() []string {
	p := s.state.Log().Published()
	last := s.sealed.Load()
	if p == nil {
		return nil
	}

	if last == nil || last.size != p.Size {
		last = &sealedHeader{p.Size, []string{strconv.FormatInt(p.Size, 10)}}
		s.sealed.Store(last)
	}
	return last.value
}

// writtenValue returns Dcann-Index for the response to a write that was applied at index. The leader has applied the
// write, but this node may still be behind it.
func (s *localState) writtenValue(index wire.Cursor) []string {
	if s.appliedCursor().Before(index) {
		return []string{index.String()}
	}
	return s.indexValue()
}

// stalenessValues holds the preformatted common values of Dcann-Staleness, indexed by seconds.
var stalenessValues = func() (values [64][]string) {
	for s := range values {
		values[s] = []string{strconv.Itoa(s)}
	}
	return values
}()

var valueUnknown = []string{wire.StalenessUnknown}

// stalenessValue returns age in whole seconds, rounded up.
func stalenessValue(age time.Duration, known bool) []string {
	if !known {
		return valueUnknown
	}
	seconds := int64((max(age, 0) + time.Second - 1) / time.Second)
	if seconds < int64(len(stalenessValues)) {
		return stalenessValues[seconds]
	}
	return []string{strconv.FormatInt(seconds, 10)}
}
