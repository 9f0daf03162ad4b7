package federation

import "net/http"

// RootsUpTo lets tests call Roots with a low limit.
var RootsUpTo = rootsUpTo

// SetTransport replaces the transport that the follower uses for Config.Sources.
func (f *Follower) SetTransport(t http.RoundTripper) { f.unguarded = t }
