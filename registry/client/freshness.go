package client

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

// Freshness says how recent the answer to a read is.
type Freshness struct {
	// Index is the Raft index that the answer shows. A later read with this min_index is at least as recent,
	// whichever node answers. It is the zero Cursor if the registry did not state an index.
	Index wire.Cursor

	// Staleness is how old the answer may be, in whole seconds: it shows everything that was acknowledged
	// this long before the node looked it up. It has a meaning only if Known is true. A stale read may be
	// answered by a node that does not know its staleness.
	Staleness time.Duration
	Known     bool
}

type freshnessKey struct{}

// WithFreshness returns a context with which a read stores the Freshness of its answer in f. If a read takes
// several requests, f describes the last answer. Use f for one read at a time. While the read goes on, only
// its callback may look at f.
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
	// 32 bits, since the seconds must fit into a Duration. A header that is not a number means unknown.
	if seconds, err := strconv.ParseInt(h.Get(wire.HeaderStaleness), 10, 32); err == nil && seconds >= 0 {
		f.Staleness = time.Duration(seconds) * time.Second
		f.Known = true
	}
}
