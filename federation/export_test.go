package federation

import "net/http"

// RootsUpTo lets tests call Roots with a low limit.
var RootsUpTo = rootsUpTo

// SetTransport replaces the transport for the sources.
func (f *Follower) SetTransport(t http.RoundTripper) { f.unguarded = t }
