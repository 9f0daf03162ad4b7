package federation

import "net/http"

// RootsUpTo is Roots with a limit that a test can reach.
var RootsUpTo = rootsUpTo

// SetTransport replaces the transport for the sources.
func (f *Follower) SetTransport(t http.RoundTripper) { f.unguarded = t }
