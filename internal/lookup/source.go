package lookup

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
)

// RecordSource supplies records to the read handlers. A node's implementation reads the local replica. A resolver's
// implementation fetches and verifies the records.
type RecordSource interface {
	RecordViewer

	// ReadBarrier waits until the source is fresh enough, and returns the freshness headers.
	ReadBarrier(context.Context, RequiredFreshness) (FreshnessHeaders, error)

	// TryBarrier is a non-blocking ReadBarrier with the default freshness. It returns false if the read would have to wait.
	TryBarrier() (FreshnessHeaders, bool)

	// AsOf returns the freshness headers without any check.
	AsOf() FreshnessHeaders

	// Now returns the current time, for rendering responses.
	Now() registry.Millis

	// Current reports whether a cached response is still valid, given the Stamp and Proof of the view.Record that it shows.
	Current(*view.ChangeStamp, *view.Proof) bool

	// BatchHandler returns the handler for a batch with these query parameters. The error's kind is Invalid.
	BatchHandler(url.Values) (BatchHandler, error)
}

// RecordViewer looks up records.
type RecordViewer interface {
	// View returns the record that the query selects. Its errors have a registry.Kind.
	View(*http.Request, Query) (*view.Record, error)
}

// Query names a record, and optionally an earlier version of it, by operation or by time.
type Query struct {
	ID      registry.ID
	Version registry.OpID
	Time    registry.Millis
	Fresh   bool             // include every acknowledged write
	Hint    registry.Country // the country that a resolver queries first; ignored by nodes

	// HidesStaleness is set if the response contains keys, and a standard client could not tell a stale response from a fresh
	// one. A resolver then rejects a record whose proof is too old.
	HidesStaleness bool

	// NoMetadata is set if the response body has no metadata, and so cannot mark a provider's endpoint as stale. With
	// HidesStaleness, a resolver then also withholds the endpoints whose proofs are too old.
	NoMetadata bool

	// KeysOnly is set if the response contains no strands, and so must not depend on the records of the strands' providers.
	KeysOnly bool

	// ForDocument is set if the view is for a DID document, which must not list stolen keys. To identify stolen keys, a node may
	// have to read an organisation's whole history.
	ForDocument bool
}
