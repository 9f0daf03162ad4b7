package lookup

import (
	"context"
	"net/http"
	"net/url"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
)

// Source is where the read handlers get records from. That of a node reads the local replica. That of a resolver fetches and
// verifies them.
type Source interface {
	Viewer

	// ReadBarrier waits until the source is fresh enough, and returns the freshness headers.
	ReadBarrier(context.Context, Freshness) (AsOf, error)

	// TryBarrier is ReadBarrier for a read with the default freshness. It returns false instead of waiting.
	TryBarrier() (AsOf, bool)

	// AsOf returns the freshness headers without any check.
	AsOf() AsOf

	// Now returns the time for which answers are rendered.
	Now() registry.Millis

	// Current reports whether a cached response is still valid. It gets the Stamp and the Proof of the view that was rendered.
	Current(*view.Stamp, *view.Proof) bool

	// BatchHandler returns the handler for a batch with these query parameters. The error's kind is Invalid.
	BatchHandler(url.Values) (BatchHandler, error)
}

// Viewer looks records up.
type Viewer interface {
	// View returns a record. The error has a kind of package registry.
	View(*http.Request, Query) (*view.Record, error)
}

// Query names a record, and optionally an earlier version of it, by operation or by time.
type Query struct {
	ID      registry.ID
	Version registry.OpID
	Time    registry.Millis
	Fresh   bool             // include every acknowledged write
	Hint    registry.Country // only for a resolver: the country to ask first

	// Unmarked says that the response has keys, and that stock clients would not see that it is stale.
	Unmarked bool

	// Bare says that the body of the response has no place to say that a provider's endpoint is stale.
	Bare bool

	// KeysOnly says that the response has no strands, so that it must not depend on their providers.
	KeysOnly bool

	// ForDocument says that the view is for a DID document, which must not list keys that were stolen. To find these, a node
	// may have to read an organisation's whole history.
	ForDocument bool
}
