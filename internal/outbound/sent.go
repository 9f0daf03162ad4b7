package outbound

import (
	"context"
	"net/http/httptrace"
	"sync/atomic"
)

// TraceRequestSent returns a context for one request. After the request has failed, notSent reports whether it never got a
// connection, in which case the server cannot have acted on it. notSent returns false if the transport does not support
// httptrace.
func TraceRequestSent(ctx context.Context) (_ context.Context, notSent func() bool) {
	var connecting, connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { connecting.Store(true) },
		GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
	})
	return ctx, func() bool { return connecting.Load() && !connected.Load() }
}
