package server

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// notifier reports the state of this process to the service manager that started it, as sd_notify(3)
// describes. A nil notifier does nothing.
type notifier struct {
	conn  net.Conn
	every time.Duration // watchdog interval; 0 if there is no watchdog
	ready atomic.Bool   // whether READY=1 was sent
}

// newNotifier connects to the service manager at NOTIFY_SOCKET. It returns nil without that variable.
func newNotifier(env map[string]string) (*notifier, error) {
	socket := env["NOTIFY_SOCKET"]
	if socket == "" {
		return nil, nil //nolint:nilnil // a nil notifier is valid
	}
	conn, err := net.Dial("unixgram", socket) // a name that begins with "@" is an abstract socket
	if err != nil {
		return nil, fmt.Errorf("NOTIFY_SOCKET: %w", err)
	}
	n := &notifier{conn: conn}

	// If WATCHDOG_PID names another process, such as the parent, the watchdog does not apply to this process.
	if pid := env["WATCHDOG_PID"]; pid == "" || pid == strconv.Itoa(os.Getpid()) {
		if us, err := strconv.ParseInt(env["WATCHDOG_USEC"], 10, 64); err == nil && us > 0 {
			n.every = time.Duration(us) * time.Microsecond
		}
	}
	return n, nil
}

// sendTime limits the time to send one message, so that a busy service manager cannot block the server.
const sendTime = 5 * time.Second

// Send sends one message and ignores errors. A lost message is no reason to stop the server, and the service manager itself
// reports missing messages.
func (n *notifier) Send(state string) {
	if n != nil {
		_ = n.conn.SetWriteDeadline(time.Now().Add(sendTime))
		_, _ = n.conn.Write([]byte(state))
	}
}

// startTime is how much extra time a starting server requests from the service manager. The server repeats the request every
// startTime/3.
const startTime = 30 * time.Second

// ExtendStartupTimeout keeps extending the service manager's startup timeout until SendReady is called or ctx is done. Opening
// the data or waiting for other nodes can take longer than that timeout.
func (n *notifier) ExtendStartupTimeout(ctx context.Context) {
	for n != nil && !n.ready.Load() && ctx.Err() == nil {
		n.Send(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", startTime.Microseconds()))
		timeutil.Sleep(ctx, startTime/3)
	}
}

// SendReady reports, once, that the server has started.
func (n *notifier) SendReady(url string) {
	if n != nil && !n.ready.Swap(true) {
		n.Send("READY=1\nSTATUS=answering at " + url)
	}
}

// PingWatchdog sends watchdog keep-alives until ctx is done, if the watchdog is enabled. It sends one each time the "alive"
// callback returns nil. If the callback blocks, the keep-alives stop, and the service manager kills the process.
func (n *notifier) PingWatchdog(ctx context.Context, alive func(context.Context) error) {
	if n != nil && n.every > 0 {
		timeutil.RunPeriodically(ctx, n.every/3, func() {
			if alive(ctx) == nil {
				n.Send("WATCHDOG=1")
			}
		})
	}
}

func (n *notifier) Close() {
	if n != nil {
		_ = n.conn.Close()
	}
}
