package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// records is where a Server finds what it renders: in the state of a node, or with a resolver.
type records interface {
	// readBarrier waits until the source is fresh enough, and returns the freshness headers.
	readBarrier(context.Context, freshness) (asOf, error)

	// tryBarrier is readBarrier for a read with the default freshness. It returns false instead of waiting.
	open() (asOf, bool)

	// asOf returns the freshness headers without any check.
	asOf() asOf

	// now returns the time for which answers are rendered.
	now() registry.Millis

	// view returns a record. The error has a kind of package registry.
	view(*http.Request, wanted) (*state.View, error)

	// current reports whether a rendered answer is still true.
	current(*rendered) bool

	// lines writes the answer to a batch, of which how has fresh and hint. An error means that it is incomplete.
	lines(b batchResolver, c echo.Context, ids []string, how wanted, w lineWriter, memory *limit.Hold) error
}

// wanted is a record at one of its versions.
type wanted struct {
	id      registry.ID
	version registry.OpID
	time    registry.Millis
	fresh   bool             // past all caches
	hint    registry.Country // only a resolver uses it
	batch   *resolver.Batch  // the same; can be nil

	// forDocument leaves stolen keys out of the view's Keys. For a node that may mean reading an organisation's history.
	forDocument bool
}

// parseHint returns the parameter hint, or "". The error's kind is Invalid.
func parseHint(q url.Values) (registry.Country, error) {
	if !q.Has(wire.ParamHint) {
		return "", nil
	}
	hint, err := registry.ParseCountry(q.Get(wire.ParamHint))
	if err != nil {
		return "", invalid("%s: %v", wire.ParamHint, err)
	}
	return hint, nil
}

// ownRecords are those of a node.
type ownRecords struct{ *localState }

func (o ownRecords) open() (asOf, bool) {
	at, err := o.bounded()
	return at, err == nil
}

func (o ownRecords) view(_ *http.Request, w wanted) (*state.View, error) {
	v, err := o.version(w)
	if err != nil || !w.forDocument || v.Organisation == nil {
		return v, err
	}

	// A key that is in use at the head is never stolen, so most documents need no keyring.
	hasRetired := slices.ContainsFunc(v.Keys, func(k registry.Key) bool { return k.Retired != nil })
	if v.Version == v.Head && !hasRetired {
		return v, nil
	}

	ring, err := o.state.Keyring(v.ID)
	if err != nil {
		return nil, err
	}
	v.Keys = withoutStolen(v.Keys, ring)
	return v, nil
}

// version reads the record at the version that w names.
func (o ownRecords) version(w wanted) (*state.View, error) {
	switch {
	case o.state.Policy() == nil:
		return nil, o.noPolicy()
	case w.version != "":
		return o.state.RecordAtVersion(w.id, w.version)
	case w.time != 0:
		return o.state.RecordAtTime(w.id, w.time)
	}
	return o.state.Record(w.id)
}

func (o ownRecords) current(a *rendered) bool { return o.state.Current(a.stamp) }

func (o ownRecords) lines(b batchResolver, c echo.Context, ids []string, _ wanted, w lineWriter, _ *limit.Hold) error {
	return b.resolveAll(c.Request().Context(), ids, w, requestID(c))
}
