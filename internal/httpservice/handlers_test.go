package httpservice

import (
	"runtime"
	"testing"
)

// TestEndWaitsForRunningHandlers checks that End waits for running handlers, and that no handler begins afterwards.
func TestEndWaitsForRunningHandlers(t *testing.T) {
	t.Parallel()
	var h Handlers
	entered, leave := make(chan struct{}), make(chan struct{})
	go h.Run(func() {
		close(entered)
		<-leave
	})
	<-entered

	ended := make(chan struct{})
	go func() {
		h.End()
		close(ended)
	}()

	for h.running.TryRLock() { // which fails once End waits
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
	if h.Run(func() { t.Error("a handler ran after the end") }) {
		t.Error("Run after End = true, want false")
	}
}
