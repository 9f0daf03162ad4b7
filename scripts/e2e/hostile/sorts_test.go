//go:build e2e && linux

package hostile

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"syscall"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/wire"
)

// sort is one kind of attack on a node. Its "act" function performs the attack once, on one connection. Errors are ignored, since
// the node may rightly close the connection.
type sort struct {
	name string
	act  func(ctx context.Context, h *hostile) error
}

var sorts = []sort{
	{"says nothing", drip("", 0)},
	{"half a head", drip("GET / HTTP/1.1\r\nHost: x\r\nX-Long: ", 5*time.Second)},
	{"half an operation", drip(head(wire.PathOperations, wire.TypeOperation, 30_000), 5*time.Second)},
	{"half a batch of operations", drip(head(wire.PathBatch, wire.TypeNDJSON, 60_000_000), 5*time.Second)},
	{"half a batch of identifiers", drip(head(wire.PathResolve, wire.TypeJSON, 900_000)+"[", 5*time.Second)},
	{"reads nothing: organisations", unread(wire.OrganisationQuery{Limit: wire.MaxPage}.Path())},
	{"reads nothing: events", unread(wire.EventsPath(wire.Cursor{}, 0, true))},
	{"reads nothing: identifiers", resolveUnread},
	{"reads nothing: proofs", bundleUnread},
	{"waits for events", listen},
	{"asks for much and hangs up", hangUp},
	{"forged operations", forge},
	{"random bytes", noise},
	{"node port: says nothing", nodePort("")},
	{"node port: random bytes", nodePort("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03")},
}

// hostile is one hostile client of one node. It belongs to one goroutine.
type hostile struct {
	from net.IP
	node target
	load *load

	tally *tally
}

// send connects to one of the node's addresses, and writes the text. The "window" argument is the socket's receive buffer size in
// bytes, or 0 for the default.
func (h *hostile) send(ctx context.Context, address string, window int, text string) (net.Conn, error) {
	d := net.Dialer{Timeout: 10 * time.Second, LocalAddr: &net.TCPAddr{IP: h.from}}
	if window > 0 {
		d.Control = func(_, _ string, c syscall.RawConn) error {
			var failed error
			err := c.Control(func(fd uintptr) {
				failed = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, window)
			})
			return errors.Join(err, failed)
		}
	}

	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	h.tally.opened.Add(1)
	h.tally.open.Add(1)
	c := &counted{Conn: conn, of: h.tally}
	context.AfterFunc(ctx, func() { c.Close() })

	if _, err := io.WriteString(c, text); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func head(path, contentType string, length int) string {
	return fmt.Sprintf("POST %s HTTP/1.1\r\nHost: x\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n", path, contentType, length)
}

// drip returns an attack that sends the beginning of a request, and then one more byte per interval until the node closes the
// connection. If the interval is 0, it sends nothing more.
func drip(begin string, every time.Duration) func(context.Context, *hostile) error {
	return func(ctx context.Context, h *hostile) error { return h.hold(ctx, h.node.HTTP, begin, every) }
}

// The method hold sends the given text, and keeps the connection open until the node closes it. The method writes one newline per
// interval, or nothing if the interval is 0.
func (h *hostile) hold(ctx context.Context, address, begin string, every time.Duration) error {
	conn, err := h.send(ctx, address, 0, begin)
	if err != nil {
		return err
	}
	defer conn.Close()

	answer := make([]byte, 512)
	for {
		if every > 0 {
			if err := conn.SetReadDeadline(time.Now().Add(every)); err != nil {
				return err
			}
		}
		_, err := conn.Read(answer)
		if e, ok := err.(net.Error); !ok || !e.Timeout() {
			return err
		}
		if _, err := conn.Write([]byte("\n")); err != nil {
			return err
		}
	}
}

// unreadFor is how long a client keeps a connection open without reading the response.
const unreadFor = 2 * time.Minute

func unread(path string) func(context.Context, *hostile) error {
	return func(ctx context.Context, h *hostile) error {
		return h.ignore(ctx, "GET "+path+" HTTP/1.1\r\nHost: x\r\n\r\n")
	}
}

func bundleUnread(ctx context.Context, h *hostile) error {
	return unread(wire.PathRecords+string(h.load.IDs[0])+wire.SuffixBundle+"?sealed=true")(ctx, h)
}

func resolveUnread(ctx context.Context, h *hostile) error {
	body, err := json.Marshal(h.load.IDs)
	if err != nil {
		return err
	}
	return h.ignore(ctx, head(wire.PathResolve, wire.TypeJSON, len(body))+string(body))
}

// The method ignore sends a request, and reads one byte to be sure that the node has begun to respond. It then stops reading, and
// keeps the connection open for the duration unreadFor.
func (h *hostile) ignore(ctx context.Context, request string) error {
	conn, err := h.send(ctx, h.node.HTTP, 4096, request)
	if err != nil {
		return err
	}
	defer conn.Close()

	if _, err := conn.Read(make([]byte, 1)); err != nil {
		return err
	}
	timeutil.Sleep(ctx, unreadFor)
	return nil
}

func listen(ctx context.Context, h *hostile) error {
	conn, err := h.send(ctx, h.node.HTTP, 0, "GET "+wire.PathEvents+" HTTP/1.1\r\nHost: x\r\n\r\n")
	if err != nil {
		return err
	}
	defer conn.Close()

	_, err = io.Copy(io.Discard, conn)
	return err
}

// hangUp requests a page of organisations and disconnects at once. No organisation matches the query, so the node has to scan
// them all.
func hangUp(ctx context.Context, h *hostile) error {
	path := wire.OrganisationQuery{Role: "recipient", Limit: wire.MaxPage}.Path()
	conn, err := h.send(ctx, h.node.HTTP, 0, "GET "+path+" HTTP/1.1\r\nHost: x\r\n\r\n")
	if err != nil {
		return err
	}
	return conn.Close()
}

// forge sends an operation with a wrong signature.
func forge(ctx context.Context, h *hostile) error {
	conn, err := h.send(ctx, h.node.HTTP, 0, head(wire.PathOperations, wire.TypeOperation, len(h.load.Forged))+string(h.load.Forged))
	if err != nil {
		return err
	}
	defer conn.Close()

	res, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode < 400 {
		h.load.taken.Add(1)
	}
	return nil
}

func noise(ctx context.Context, h *hostile) error {
	b := make([]byte, 4096)
	_, _ = rand.Read(b)
	return h.hold(ctx, h.node.HTTP, string(b), 0)
}

// nodePort returns an attack that connects to the node's peer port, sends the given text, and then stays idle.
func nodePort(begin string) func(context.Context, *hostile) error {
	return func(ctx context.Context, h *hostile) error { return h.hold(ctx, h.node.Peers, begin, 0) }
}
