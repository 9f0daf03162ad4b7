package httpservice

import (
	"runtime"
	"testing"
)

func TestShutdownWaitsForRunningHandlers(t *testing.T) {
	t.Parallel()
	var h HandlerTracker
	entered, leave := make(chan struct{}), make(chan struct{})
	go h.RunUnlessShutDown(func() {
		close(entered)
		<-leave
	})
	<-entered

	ended := make(chan struct{})
	go func() {
		h.Shutdown()
		close(ended)
	}()

	for h.running.TryRLock() { // TryRLock fails once Shutdown is waiting for the lock
		h.running.RUnlock()
		select {
		case <-ended:
			t.Fatal("End did not wait for the handler")
		default:
			runtime.Gosched()
		}
	}

	close(leave)
	<-ended
	if h.RunUnlessShutDown(func() { t.Error("a handler ran after the end") }) {
		t.Error("RunUnlessShutDown after Shutdown = true, want false")
	}
}
