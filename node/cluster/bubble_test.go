package cluster

import (
	"fmt"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// inBubble runs a test in the virtual time of testing/synctest, in parallel with other tests. Time advances only while all of the
// test's goroutines are blocked, so the result does not depend on the machine's speed. DESIGN.md lists what stalls the virtual
// clock.
func inBubble(t *testing.T, test func(t *testing.T)) {
	t.Parallel()
	bubble(t, test)
}

// runInBubble is inBubble for a subtest.
func runInBubble(t *testing.T, name string, test func(t *testing.T)) {
	t.Run(name, func(t *testing.T) { inBubble(t, test) })
}

// bubble is like inBubble, but does not mark the test as parallel.
func bubble(t *testing.T, test func(t *testing.T)) { bubbleWithin(t, 20*time.Minute, test) }

// bubbleWithin is like bubble(), with a given limit on the test's virtual time.
func bubbleWithin(t *testing.T, limit time.Duration, test func(t *testing.T)) {
	defer func() {
		// Raft never completes a future that was queued when it shut down, so a goroutine may be left blocked.
		if r := recover(); r != nil && !strings.Contains(fmt.Sprint(r), "blocked goroutines remain") {
			panic(r)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		// A node's tickers keep virtual time advancing, so synctest cannot detect a deadlocked test. Use a timer instead.
		hangs := time.AfterFunc(limit, func() {
			debug.SetTraceback("all")
			panic(t.Name() + " hangs")
		})
		t.Cleanup(func() { hangs.Stop() })
		test(t)
	})
}

// withAndWithoutGuard runs the test of a safety check twice. When guardOff is true, the test disables the check, and expects the
// failure that the check prevents. That proves that the test can detect this failure.
func withAndWithoutGuard(t *testing.T, test func(t *testing.T, guardOff bool)) {
	t.Parallel()
	runInBubble(t, "guarded", func(t *testing.T) { test(t, false) })
	runInBubble(t, "unguarded", func(t *testing.T) { test(t, true) })
}

// A gate blocks goroutines while it is shut. A mutex is not used, because waiting for one would stop virtual time.
type gate struct{ opened atomic.Pointer[chan struct{}] }

// The method shut makes g.pass block until the returned function is called or the test ends.
func (g *gate) shut(t testing.TB) (open func()) {
	opened := make(chan struct{})
	g.opened.Store(&opened)
	open = sync.OnceFunc(func() { close(opened) })
	t.Cleanup(open)
	return open
}

// The method pass blocks while the gate is shut.
func (g *gate) pass() {
	if opened := g.opened.Load(); opened != nil {
		<-*opened
	}
}
