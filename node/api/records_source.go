package api

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// recordSource is where the read handlers get records from. On a node it is nodeRecords, which reads the local replica. In a
// resolver it is resolverRecords, which fetches and verifies them.
type recordSource interface {
	// readBarrier waits until the source is fresh enough, and returns the freshness headers.
	readBarrier(context.Context, freshness) (asOf, error)

	// tryBarrier is readBarrier for a read with the default freshness. It returns false instead of waiting.
	tryBarrier() (asOf, bool)

	// asOf returns the freshness headers without any check.
	asOf() asOf

	// now returns the time for which answers are rendered.
	now() registry.Millis

	// view returns a record. The error has a kind of package registry.
	view(*http.Request, lookup) (*state.View, error)

	// current reports whether a cached response is still valid.
	current(*rendered) bool

	// cacheIdleTime returns how long a cached response is kept without a request. 0: as long as there is room.
	cacheIdleTime() time.Duration

	// changesCursor returns the parameter after of a batch, or nil. The error's kind is Invalid.
	changesCursor(url.Values) (*resolver.Cursor, error)

	// lines looks up a batch of ids, and writes a line of NDJSON for each to w. In how, only fresh, hint and after are set.
	// An error means that the response is incomplete.
	lines(b batchResolver, c *echo.Context, ids []string, how lookup, w lineWriter, memory *limit.Reservation) error
}

// lookup names a record, and optionally an earlier version of it, by operation or by time.
type lookup struct {
	id      registry.ID
	version registry.OpID
	time    registry.Millis
	fresh   bool             // include every acknowledged write
	hint    registry.Country // only for a resolver: the country to ask first
	batch   *resolver.Batch  // only for a resolver; can be nil
	after   *resolver.Cursor // only for a resolver: asks for the tokens to watch; can be nil

	// unmarked says that the response has keys, and that stock clients would not see that it is stale.
	unmarked bool

	// bare says that the body of the response has no place to say that a provider's endpoint is stale.
	bare bool

	// forDocument says that the view is for a DID document, which must not list keys that were stolen. To find these, a node
	// may have to read an organisation's whole history.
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

// nodeRecords is the recordSource of a node.
type nodeRecords struct{ *localState }

func (o nodeRecords) tryBarrier() (asOf, bool) {
	at, err := o.bounded()
	return at, err == nil
}

func (o nodeRecords) view(_ *http.Request, want lookup) (*state.View, error) {
	v, err := o.version(want)
	if err != nil || !want.forDocument || v.Organisation == nil {
		return v, err
	}

	// Reading the keyring (the history of the organisation's keys) is expensive. A stolen key is either retired, or only in
	// an earlier version. So the newest version (the head) needs no keyring, unless it has retired keys.
	hasRetired := slices.ContainsFunc(v.Keys, func(k registry.Key) bool { return k.Retired != nil })
	if v.Version == v.Head && !hasRetired {
		return v, nil
	}

	ring, err := o.state.Keyring(v.ID)
	if err != nil {
		return nil, err
	}
	v.Keys = withoutStolen(v, ring)
	return v, nil
}

// version reads the record at the version that want names.
func (o nodeRecords) version(want lookup) (*state.View, error) {
	switch {
	case o.state.Policy() == nil:
		return nil, o.noPolicy()
	case want.version != "":
		return o.state.RecordAtVersion(want.id, want.version)
	case want.time != 0:
		return o.state.RecordAtTime(want.id, want.time)
	}
	return o.state.Record(want.id)
}

func (o nodeRecords) current(a *rendered) bool { return o.state.Current(a.stamp) }

func (nodeRecords) cacheIdleTime() time.Duration { return nodeCacheIdleTime }

func (nodeRecords) changesCursor(q url.Values) (*resolver.Cursor, error) {
	if q.Has(wire.ParamAfter) {
		return nil, invalid("%s: a node has no cursor of changes: send this request to the resolver that gave you the cursor", wire.ParamAfter)
	}
	return nil, nil
}

func (o nodeRecords) lines(b batchResolver, c *echo.Context, ids []string, _ lookup, w lineWriter, _ *limit.Reservation) error {
	return b.resolveAll(c.Request().Context(), ids, w, requestID(c))
}
