package httpservice

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"
)

// The kernel must buffer only a small part of a response that the client does not read.
func TestSendBufferIsBoundedForStalledReader(t *testing.T) {
	t.Parallel()
	l, err := ListenHTTP(Config{HTTP: "127.0.0.1:0"}, 10)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	reader, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()

	if err := reader.(*net.TCPConn).SetReadBuffer(4096); err != nil {
		t.Fatal(err)
	}
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	buffered := 0
	for piece := make([]byte, 16<<10); buffered < 8<<20; {
		if err := conn.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		n, err := conn.Write(piece)
		buffered += n
		if errors.Is(err, os.ErrDeadlineExceeded) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
	}

	t.Logf("%d KiB", buffered>>10)
	if most := 4 * MaxUnsentBytes; buffered > most {
		t.Errorf("the system has taken %d bytes, want at most %d", buffered, most)
	}
}

// A client that has reached its per-address limit must not evict other clients' connections. The test is Linux-only because it
// needs several loopback addresses.
func TestConnectionsAreLimitedPerAddress(t *testing.T) {
	t.Parallel()
	c, gate := startLimitedServer(t, 16, false) // 16 connections in total, so 4 per address
	defer close(gate)
	other := connect(t, c, "127.0.0.2", "/")
	for range 4 {
		connect(t, c, "127.0.0.3", "/wait")
	}

	if connect(t, c, "127.0.0.3", "").isAnswered(t, "/") {
		t.Error("an address got more than its share")
	}
	for range 8 {
		connect(t, c, "127.0.0.4", "/")
	}

	// Nine connections are open: one from 127.0.0.2, and four from each of the other addresses. The fifth from 127.0.0.3 was
	// refused, since its first four were busy. The last four from 127.0.0.4 evicted idle connections from the same address.
	if open, evicted, refused := c.ConnectionCounts(); open != 9 || evicted != 4 || refused != 1 {
		t.Errorf("%d are open, %d gave way, %d were refused, want 9, 4 and 1", open, evicted, refused)
	}
	if !other.isAnswered(t, "/") {
		t.Error("another address lost its connection")
	}
}
