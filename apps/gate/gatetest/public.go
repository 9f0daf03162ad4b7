package gatetest

import (
	"net/http"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

// RunInSynctest runs a parallel test in a synctest bubble.
func RunInSynctest(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	RunSerialInSynctest(t, test)
}

// RunSerialInSynctest is like RunInSynctest, but does not run the test in parallel. Use it for tests that set environment
// variables.
func RunSerialInSynctest(t *testing.T, test func(*testing.T)) {
	makeCoders.Do(func() {
		w := NewForSynctest(t)
		rogue.Must(w.NewResolver().Resolve(t.Context(), string(w.NewPassport().ID)))
	})
	synctest.Test(t, test)
}

// makeCoders runs one lookup outside any synctest bubble. The first lookup in a process creates the encoder and decoder that all
// resolvers share for their caches. Their channels must not belong to a bubble.
var makeCoders sync.Once

// NewWithHTTPS is like NewForSynctest, but its gates have https URLs. Tests of company code need such URLs. With an
// http://localhost URL, company code would bypass its transport and dial real sockets. World.Transport reaches these gates
// without TLS, and also carries their notices.
func NewWithHTTPS(t testing.TB) *World {
	w := NewForSynctest(t)
	w.public = true
	w.Transport.DialTLSContext = w.Transport.DialContext
	return w
}

// ServeDomain serves h at https://domain. The world must come from NewWithHTTPS.
func (w *World) ServeDomain(domain string, h http.Handler) {
	w.vaults.Store(domain+":443", w.StartServer(h).Listener.Addr().String())
}
