package server

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// fakeServiceManager counts the messages of a notifier inside a synctest bubble.
type fakeServiceManager struct {
	net.Conn
	messages map[string]int
}

func (m *fakeServiceManager) SetWriteDeadline(time.Time) error { return nil }

func (m *fakeServiceManager) Write(p []byte) (int, error) {
	m.messages[string(p)]++
	return len(p), nil
}

func TestWatchdogIsNotifiedOnlyWhileNodeIsAlive(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &fakeServiceManager{messages: map[string]int{}}
		n := &notifier{conn: m, every: 30 * time.Second}
		free := make(chan struct{})
		go n.PingWatchdog(t.Context(), func(ctx context.Context) error {
			select {
			case <-free:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})

		time.Sleep(time.Hour)
		synctest.Wait()
		if len(m.messages) > 0 {
			t.Errorf("a node that is stuck says %v: expected no message", m.messages)
		}

		close(free)
		time.Sleep(10*time.Minute + time.Second)
		synctest.Wait()
		if got := m.messages["WATCHDOG=1"]; got < 40 {
			t.Errorf("%d signs of life in 10 minutes: expected at least two in each 30 s", got)
		}
	})
}

// A node that takes hours to open its data keeps extending the service manager's startup timeout.
func TestSlowStartExtendsServiceManagerTimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &fakeServiceManager{messages: map[string]int{}}
		go (&notifier{conn: m}).ExtendStartupTimeout(t.Context())
		time.Sleep(time.Hour)
		synctest.Wait()

		// The notifier sends at least two requests every 30 seconds, which is 240 in an hour.
		if got := m.messages["EXTEND_TIMEOUT_USEC=30000000"]; got < 240 {
			t.Errorf("it asked %d times for 30 s more within an hour: %v: expected at least 240 times", got, m.messages)
		}
	})
}

// A service manager that reads nothing must not block the node. If Send blocked, synctest would report a deadlock.
func TestNotifierDoesNotBlockOnServiceManager(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		node, manager := net.Pipe()
		defer manager.Close()
		n := &notifier{conn: node}
		defer n.Close()
		n.Send("READY=1")
	})
}
