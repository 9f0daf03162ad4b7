package client

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// Freshness describes how recent the response to a read is.
type Freshness struct {
	// Index is the Raft index that the response reflects. A later read with this min_index is at least as recent, whichever node
	// responds. It is the zero Cursor if the registry sent no index.
	Index wire.Cursor

	// Staleness is the maximum age of the response, in whole seconds: the response reflects every write that was acknowledged at
	// least this long before the lookup. It is valid only if Known is true. Known can be false after a stale read, because the
	// node may not know how far behind it is.
	Staleness time.Duration
	Known     bool
}

type freshnessKey struct{}

// WithFreshness returns a context that makes a read store its response's Freshness in f. If a read takes several requests, f
// describes the last response. Use f for one read at a time. During the read, only the read's callback may access f.
func WithFreshness(ctx context.Context, f *Freshness) context.Context {
	return context.WithValue(ctx, freshnessKey{}, f)
}

func noteFreshness(ctx context.Context, h http.Header) {
	f, ok := ctx.Value(freshnessKey{}).(*Freshness)
	if !ok {
		return
	}
	*f = Freshness{}
	f.Index = indexOf(h)
	// Parse at most 32 bits, so that the seconds fit into a Duration. If the header is not a number, the staleness is unknown.
	if seconds, err := strconv.ParseInt(h.Get(wire.HeaderStaleness), 10, 32); err == nil && seconds >= 0 {
		f.Staleness = time.Duration(seconds) * time.Second
		f.Known = true
	}
}
