package gatetest

import (
	"net/http"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

// Bubble runs a parallel test in a synctest bubble.
func Bubble(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	SerialBubble(t, test)
}

// SerialBubble is Bubble for a test that sets environment variables, and so cannot run in parallel.
func SerialBubble(t *testing.T, test func(*testing.T)) {
	makeCoders.Do(func() {
		w := InBubble(t)
		rogue.Must(w.Resolver().Resolve(t.Context(), string(w.Passport().ID)))
	})
	synctest.Test(t, test)
}

// All resolvers share the coders of their caches, which the first answer makes. Their channels must belong to no bubble.
var makeCoders sync.Once

// Public is InBubble for the tests of companies, which dial http://localhost with real sockets, whatever their
// transport is. Its gates have https addresses. Transport reaches them without TLS, and carries their notices.
func Public(t testing.TB) *World {
	w := InBubble(t)
	w.public = true
	w.Transport.DialTLSContext = w.Transport.DialContext
	return w
}

// Site lets h answer at https://domain in a world that Public has made.
func (w *World) Site(domain string, h http.Handler) {
	w.vaults.Store(domain+":443", w.Server(h).Listener.Addr().String())
}
