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

// sort is one way to attack a node. act does it once, from the connection to its end. Its error does not
// matter: the node is right to hang up.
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

// send connects to an address of the node, and writes text. window is how many bytes the client's system accepts while the
// client does not read; 0: the usual.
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

// drip sends the beginning of a request. Then it sends one more byte after each interval every, until the
// node hangs up. If every is 0, it only waits.
func drip(begin string, every time.Duration) func(context.Context, *hostile) error {
	return func(ctx context.Context, h *hostile) error { return h.hold(ctx, h.node.HTTP, begin, every) }
}

// hold sends begin, and keeps the connection open until the node ends it. It writes a newline after each interval every, or
// nothing if every is 0.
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

// unreadFor is how long a client keeps a connection open whose answer it does not read.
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

// ignore sends a request and reads one byte of the answer, which shows that the node has begun it. Then it
// keeps the connection open for unreadFor.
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

// hangUp asks for a page of organisations and hangs up at once. No organisation matches, so the node has to
// look at all of them.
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

// nodePort connects to the port for other nodes, and waits there.
func nodePort(begin string) func(context.Context, *hostile) error {
	return func(ctx context.Context, h *hostile) error { return h.hold(ctx, h.node.Peers, begin, 0) }
}
