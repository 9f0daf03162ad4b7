package settings

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// Notifier reports the state of this process to the service manager that started it, as sd_notify(3)
// describes. A nil notifier does nothing.
type Notifier struct {
	conn  net.Conn
	every time.Duration // how often the watchdog expects a sign of life; 0: never
}

// NewNotifier connects to the service manager at NOTIFY_SOCKET. It returns nil without that variable.
func NewNotifier(a *program.Session) (*Notifier, error) {
	socket := a.Env["NOTIFY_SOCKET"]
	if socket == "" {
		return nil, nil //nolint:nilnil // a nil notifier is valid
	}
	conn, err := net.Dial("unixgram", socket) // a name that begins with @ is an abstract socket
	if err != nil {
		return nil, fmt.Errorf("NOTIFY_SOCKET: %w", err)
	}
	n := &Notifier{conn: conn}

	// WATCHDOG_PID may name another process, such as the parent of this one. Then the watchdog does not watch
	// this one.
	if pid := a.Env["WATCHDOG_PID"]; pid == "" || pid == strconv.Itoa(os.Getpid()) {
		if us, err := strconv.ParseInt(a.Env["WATCHDOG_USEC"], 10, 64); err == nil && us > 0 {
			n.every = time.Duration(us) * time.Microsecond
		}
	}
	return n, nil
}

// sendTime limits how long a message to the service manager may take, so that a busy one cannot block the
// node.
const sendTime = 5 * time.Second

// Send sends one message and ignores errors. A lost message is no reason to stop the node, and the service
// manager reports what it misses.
func (n *Notifier) Send(state string) {
	if n != nil {
		_ = n.conn.SetWriteDeadline(time.Now().Add(sendTime))
		_, _ = n.conn.Write([]byte(state))
	}
}

// startTime is how much more time a starting node asks for. It asks again after a third of it.
const startTime = 30 * time.Second

// Starting asks the service manager for more time until ctx is done. A node may open its data or wait for
// other nodes longer than the service manager allows.
func (n *Notifier) Starting(ctx context.Context) {
	if n != nil {
		Every(ctx, startTime/3, func() { n.Send(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", startTime.Microseconds())) })
	}
}

// Live sends signs of life until ctx is done, if the watchdog expects them. It sends one each time that alive
// returns nil. While alive blocks it sends none, and the service manager ends the process.
func (n *Notifier) Live(ctx context.Context, alive func(context.Context) error) {
	if n != nil && n.every > 0 {
		Every(ctx, n.every/3, func() {
			if alive(ctx) == nil {
				n.Send("WATCHDOG=1")
			}
		})
	}
}

// Every calls do at once, and again after each pause, until ctx is done.
func Every(ctx context.Context, pause time.Duration, do func()) {
	tick := time.NewTicker(pause)
	defer tick.Stop()
	for {
		do()
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// Close closes the connection.
func (n *Notifier) Close() {
	if n != nil {
		_ = n.conn.Close()
	}
}
