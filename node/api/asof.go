package api

import (
	"strconv"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry/wire"
)

// This file formats the headers that say how fresh this node's replica is.

// AsOf returns the freshness headers of this node's state. Call it before the lookup, so that the response is at least as
// fresh as its headers claim.
func (s *localState) AsOf() lookup.FreshnessHeaders { return s.asOfAge(s.cluster.Staleness()) }

func (s *localState) asOfAge(age time.Duration, known bool) lookup.FreshnessHeaders {
	return lookup.FreshnessHeaders{Index: s.indexValue(), Staleness: lookup.StalenessHeaderValue(age, known), Sealed: s.sealedValue()}
}

// indexHeader caches the last formatted value of Dcann-Index.
type indexHeader struct {
	index wire.Cursor
	value []string
}

// indexValue returns the applied index as a header value. The value is cached, because only a write changes it.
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
	p := s.state.Log().CurrentPublication()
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

// writtenValue returns the Dcann-Index header for the response to a write at the given Raft index. The value is the later of that
// index and this node's applied index, because this node may not have applied the write yet.
func (s *localState) writtenValue(index wire.Cursor) []string {
	if s.appliedCursor().Before(index) {
		return []string{index.String()}
	}
	return s.indexValue()
}
