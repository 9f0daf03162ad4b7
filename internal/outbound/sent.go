package outbound

import (
	"context"
	"net/http/httptrace"
	"sync/atomic"
)

// TraceRequestSent returns a context for one request. Call notSent after the request has failed. If notSent returns true, the
// request never got a connection, so the server cannot have acted on the request. notSent always returns false if the transport
// does not support httptrace.
func TraceRequestSent(ctx context.Context) (_ context.Context, notSent func() bool) {
	var connecting, connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { connecting.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
	})
	return ctx, func() bool { return connecting.Load() && !connected.Load() }
}
