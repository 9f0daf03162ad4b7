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
	every time.Duration // how often the watchdog expects a sign of life; 0: never
	ready atomic.Bool   // whether READY=1 was sent
}

// newNotifier connects to the service manager at NOTIFY_SOCKET. It returns nil without that variable.
func newNotifier(env map[string]string) (*notifier, error) {
	socket := env["NOTIFY_SOCKET"]
	if socket == "" {
		return nil, nil //nolint:nilnil // a nil notifier is valid
	}
	conn, err := net.Dial("unixgram", socket) // a name that begins with @ is an abstract socket
	if err != nil {
		return nil, fmt.Errorf("NOTIFY_SOCKET: %w", err)
	}
	n := &notifier{conn: conn}

	// WATCHDOG_PID may name another process, such as the parent of this one. Then the watchdog does not watch
	// this one.
	if pid := env["WATCHDOG_PID"]; pid == "" || pid == strconv.Itoa(os.Getpid()) {
		if us, err := strconv.ParseInt(env["WATCHDOG_USEC"], 10, 64); err == nil && us > 0 {
			n.every = time.Duration(us) * time.Microsecond
		}
	}
	return n, nil
}

// sendTime limits how long a message to the service manager may take, so that a busy one cannot block the server.
const sendTime = 5 * time.Second

// Send sends one message and ignores errors. A lost message is no reason to stop the server, and the service
// manager reports what it misses.
func (n *notifier) Send(state string) {
	if n != nil {
		_ = n.conn.SetWriteDeadline(time.Now().Add(sendTime))
		_, _ = n.conn.Write([]byte(state))
	}
}

// startTime is how much more time a starting server asks for. It asks again after a third of it.
const startTime = 30 * time.Second

// Starting asks the service manager for more time until Ready is called or ctx is done. A server may open its data or wait
// for other nodes longer than the service manager allows.
func (n *notifier) Starting(ctx context.Context) {
	for n != nil && !n.ready.Load() && ctx.Err() == nil {
		n.Send(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", startTime.Microseconds()))
		timeutil.Sleep(ctx, startTime/3)
	}
}

// Ready reports, once, that the server has started.
func (n *notifier) Ready(url string) {
	if n != nil && !n.ready.Swap(true) {
		n.Send("READY=1\nSTATUS=answering at " + url)
	}
}

// Live sends signs of life until ctx is done, if the watchdog expects them. It sends one each time that alive
// returns nil. While alive blocks it sends none, and the service manager ends the process.
func (n *notifier) Live(ctx context.Context, alive func(context.Context) error) {
	if n != nil && n.every > 0 {
		timeutil.Every(ctx, n.every/3, func() {
			if alive(ctx) == nil {
				n.Send("WATCHDOG=1")
			}
		})
	}
}

// Close closes the connection.
func (n *notifier) Close() {
	if n != nil {
		_ = n.conn.Close()
	}
}
