package benchcmd

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strconv"
	"time"

	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/internal/program"
)

// host is one node under load: its base URL, parsed once.
type host struct {
	address string      // host:port
	host    string      // as in the Host header
	tls     *tls.Config // nil: plain http
}

// parseHost parses the base URL of one node.
func parseHost(a *program.Session, base string) (host, error) {
	u, err := url.Parse(base)
	isWeb := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	hostOnly := isWeb && u.Host != "" && (u.Path == "" || u.Path == "/")
	if !hostOnly {
		return host{}, program.Usagef("--registry %q: expected one node, http://host:port or https://host:port", base)
	}

	t := host{address: u.Host, host: u.Host}
	if u.Scheme == "https" {
		if t.tls, err = a.Network().TLS(); err != nil {
			return host{}, err
		}
	}
	if u.Port() == "" {
		t.address = net.JoinHostPort(u.Hostname(), u.Scheme)
	}
	return t, nil
}

// connection is a keep-alive HTTP/1.1 connection. It sends prepared requests and reads all answers into one
// buffer. It replaces net/http to save processor time: the load generator shares the machine with the node
// that it measures. A connection is for one goroutine.
type connection struct {
	target host
	conn   net.Conn
	r      *bufio.Reader
	head   []byte // status line and headers of the last answer
	body   []byte // of the last answer

	unwatch func() bool // stops watching the context with which conn was dialled
}

// requestTimeout limits one request, so that a node that hangs does not block a run for ever.
const requestTimeout = 60 * time.Second

// stopGrace is how long a request in flight may still take when its run is interrupted.
const stopGrace = 2 * time.Second

func newConnection(t host) *connection {
	return &connection{target: t, r: bufio.NewReaderSize(nil, 64<<10)}
}

func (c *connection) dial(ctx context.Context) error {
	d := net.Dialer{Timeout: 5 * time.Second}
	var err error
	if c.target.tls != nil {
		c.conn, err = (&tls.Dialer{NetDialer: &d, Config: c.target.tls}).DialContext(ctx, "tcp", c.target.address)
	} else {
		c.conn, err = outbound.Dial(&d, ctx, "tcp", c.target.address)
	}
	if err != nil {
		c.conn = nil
		return err
	}
	c.r.Reset(c.conn)

	conn := c.conn
	c.unwatch = context.AfterFunc(ctx, func() {
		time.AfterFunc(stopGrace, func() { conn.Close() })
	})
	return nil
}

func (c *connection) close() {
	if c.conn != nil {
		c.unwatch()
		c.conn.Close()
		c.conn = nil
	}
}

// do sends a whole request and returns the status of the answer. head and body hold the answer until the next
// call. After an error the connection is closed, and the next call dials again. All calls must pass the same ctx.
func (c *connection) do(ctx context.Context, request []byte) (status int, err error) {
	if c.conn == nil {
		if err := c.dial(ctx); err != nil {
			return 0, err
		}
	}
	defer func() {
		if err != nil {
			c.close()
		}
	}()

	if err := c.conn.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return 0, err
	}
	if _, err := c.conn.Write(request); err != nil {
		return 0, err
	}
	return c.read()
}

var (
	headerLength   = []byte("content-length:")
	headerEncoding = []byte("transfer-encoding:")
	headerClose    = []byte("connection: close")
)

func (c *connection) read() (int, error) {
	c.head = c.head[:0]
	c.body = c.body[:0]

	line, err := c.line()
	if err != nil {
		return 0, err
	}
	if len(line) < 12 || !bytes.HasPrefix(line, []byte("HTTP/1.")) {
		return 0, fmt.Errorf("the server's answer begins with %.40q: expected HTTP/1.1", line)
	}
	status, err := strconv.Atoi(string(line[9:12]))
	if err != nil {
		return 0, fmt.Errorf("status line %.40q", line)
	}

	length := -1
	chunked := false
	closing := false
	for {
		if line, err = c.line(); err != nil {
			return 0, err
		}
		if len(line) == 0 {
			break
		}
		switch {
		case foldPrefix(line, headerLength):
			if length, err = strconv.Atoi(string(bytes.TrimSpace(line[len(headerLength):]))); err != nil {
				return 0, fmt.Errorf("header %.40q", line)
			}
		case foldPrefix(line, headerEncoding):
			chunked = true
		case foldPrefix(line, headerClose):
			closing = true
		}
	}

	switch {
	case chunked:
		err = c.chunks()
	case length > 0:
		err = c.take(length)
	case length < 0 && status != 204 && status != 304:
		err = errors.New("the response has neither Content-Length nor chunked encoding")
	}
	if closing {
		c.close()
	}
	return status, err
}

// line reads one line of the header, appends it to head, and returns it without its line end.
func (c *connection) line() ([]byte, error) {
	line, err := c.r.ReadSlice('\n')
	if err != nil {
		return nil, err
	}
	c.head = append(c.head, line...)
	return bytes.TrimRight(line, "\r\n"), nil
}

func (c *connection) chunks() error {
	for {
		line, err := c.r.ReadSlice('\n')
		if err != nil {
			return err
		}
		size, err := strconv.ParseUint(string(bytes.TrimSpace(line)), 16, 31)
		if err != nil {
			return fmt.Errorf("chunk size %.40q", line)
		}
		if err := c.take(int(size)); err != nil {
			return err
		}
		if _, err := c.r.Discard(2); err != nil || size == 0 {
			return err
		}
	}
}

func (c *connection) take(n int) error {
	at := len(c.body)
	if cap(c.body) < at+n {
		c.body = append(make([]byte, 0, 2*(at+n)), c.body...)
	}
	c.body = c.body[:at+n]
	_, err := io.ReadFull(c.r, c.body[at:])
	return err
}

func foldPrefix(line, prefix []byte) bool {
	return len(line) >= len(prefix) && bytes.EqualFold(line[:len(prefix)], prefix)
}

// get returns a whole GET request.
func (t host) get(path string) []byte {
	return []byte("GET " + path + " HTTP/1.1\r\nHost: " + t.host + "\r\n\r\n")
}

// appendPost appends a whole POST request to dst.
func (t host) appendPost(dst []byte, path, mediaType string, body []byte) []byte {
	dst = append(dst, "POST "...)
	dst = append(dst, path...)
	dst = append(dst, " HTTP/1.1\r\nHost: "...)
	dst = append(dst, t.host...)
	dst = append(dst, "\r\nContent-Type: "...)
	dst = append(dst, mediaType...)
	dst = append(dst, "\r\nContent-Length: "...)
	dst = strconv.AppendInt(dst, int64(len(body)), 10)
	dst = append(dst, "\r\n\r\n"...)
	return append(dst, body...)
}
