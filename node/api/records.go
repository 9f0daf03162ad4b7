package api

import (
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// nodeRecords is the lookup.RecordSource of a node.
type nodeRecords struct{ *localState }

// TryBarrier implements lookup.RecordSource. It reports whether this node can serve a bounded read without waiting.
func (o nodeRecords) TryBarrier() (lookup.FreshnessHeaders, bool) {
	at, err := o.bounded()
	return at, err == nil
}

// View implements lookup.RecordSource.
func (o nodeRecords) View(_ *http.Request, want lookup.Query) (*view.Record, error) {
	v, err := o.version(want)
	if err != nil || !want.ForDocument || v.Organisation == nil {
		return v, err
	}

	// A DID document omits stolen keys. Only the keyring (the history of the organisation's keys) shows which keys were stolen,
	// and it is expensive to read. In the head version, a stolen key is always marked as retired. So if that version was
	// requested and has no retired keys, the keyring is not needed.
	hasRetired := slices.ContainsFunc(v.Keys, func(k registry.Key) bool { return k.Retired != nil })
	if v.Version == v.Head && !hasRetired {
		return v, nil
	}

	ring, err := o.state.Keyring(v.ID)
	if err != nil {
		return nil, err
	}
	v.Keys = lookup.KeysExcludingStolen(v, ring)
	return v, nil
}

// The method version returns the record at the version that the query selects.
func (o nodeRecords) version(want lookup.Query) (*view.Record, error) {
	switch {
	case o.state.Policy() == nil:
		return nil, o.noPolicy()
	case want.Version != "":
		return o.state.RecordAtVersion(want.ID, want.Version)
	case want.Time != 0:
		return o.state.RecordAtTime(want.ID, want.Time)
	}
	return o.state.Record(want.ID)
}

// Current implements lookup.RecordSource. It reports whether a cached response with this stamp is still valid.
func (o nodeRecords) Current(stamp *view.ChangeStamp, _ *view.Proof) bool {
	return o.state.IsStampCurrent(*stamp)
}

// BatchHandler implements lookup.RecordSource.
func (o nodeRecords) BatchHandler(q url.Values) (lookup.BatchHandler, error) {
	if q.Has(wire.ParamAfter) {
		return nil, lookup.InvalidRequestf("%s: a node has no cursor of changes: send this request to the resolver that gave you the cursor",
			wire.ParamAfter)
	}
	return (*lookup.Batch).RenderInChunks, nil
}

// nodeCacheIdleTime is how long a node caches a response that is not requested again. Every garbage collection scans the whole
// cache. Keeping an idle response therefore soon costs more than rendering it again. Without this limit, random lookups in a
// large registry would fill the cache with idle responses.
const nodeCacheIdleTime = 30 * time.Second
