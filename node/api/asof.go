package api

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// asOf holds the values of Dcann-Index, Dcann-Staleness, Dcann-Sealed, Dcann-Stale and Dcann-Incomplete, which say
// how current an answer is. They are ready to be assigned.
type asOf struct{ index, staleness, sealed, stale, incomplete []string }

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

// proved returns how current a resolver's answer is. For that of a node, p is nil, and it returns at.
func (s *resolveHandlers) proved(at asOf, p *state.ProofView) asOf {
	if p == nil {
		return at
	}
	at.staleness = stalenessValue(time.Duration(s.records.now()-p.AsOf)*time.Millisecond, true)
	if p.Stale {
		at.stale = []string{"true"}
	}
	if p.Incomplete != "" {
		at.incomplete = []string{string(p.Incomplete)}
	}
	return at
}

// failed returns err. If err means that something does not exist, failed also sets the headers of asOf,
// because this answer may be out of date, too.
func (at asOf) failed(c echo.Context, err error) error {
	re, ok := errors.AsType[*resolutionError](err)
	if registry.KindOf(err) == registry.NotFound || ok && re.code == wire.DIDNotFound {
		at.put(c.Response().Header())
	}
	return err
}

// asOf says how current this node's state is now. Call it before you look anything up, so that the answer is
// at least as current as it says.
func (s *localState) asOf() asOf { return s.aged(s.cluster.Staleness()) }

func (s *localState) aged(age time.Duration, known bool) asOf {
	return asOf{index: s.indexValue(), staleness: stalenessValue(age, known), sealed: s.sealedValue()}
}

// indexHeader is the last value of Dcann-Index, ready to be used again.
type indexHeader struct {
	index wire.Cursor
	value []string
}

// indexValue returns the applied index as a header value. Only a write changes it, so reads share the value.
func (s *localState) indexValue() []string {
	last := s.index.Load()
	now := s.shown()
	if last.index == now {
		return last.value
	}
	next := &indexHeader{index: now, value: []string{now.String()}}
	s.index.Store(next)
	return next.value
}

// sealedHeader is the last value of Dcann-Sealed, ready to be used again.
type sealedHeader struct {
	size  int64
	value []string
}

// sealedValue returns the published size as a header value, or nil if nothing is published.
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

// writtenValue returns Dcann-Index for the answer to a write that reads show from index on. If another node
// applied the write, this node may not have applied it yet.
func (s *localState) writtenValue(index wire.Cursor) []string {
	if s.shown().Before(index) {
		return []string{index.String()}
	}
	return s.indexValue()
}

// stalenessValues holds the values of Dcann-Staleness that nearly all answers have, by seconds.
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
