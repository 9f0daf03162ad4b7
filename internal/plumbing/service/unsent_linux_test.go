package service

import (
	"errors"
	"net"
	"os"
	"testing"
	"time"
)

// The system takes only a little of an answer that nobody reads.
func TestLittleIsKeptForWhoReadsNothing(t *testing.T) {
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
	taken := 0
	for piece := make([]byte, 16<<10); taken < 8<<20; {
		if err := conn.SetWriteDeadline(time.Now().Add(time.Second)); err != nil {
			t.Fatal(err)
		}
		n, err := conn.Write(piece)
		taken += n
		if errors.Is(err, os.ErrDeadlineExceeded) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d KiB", taken>>10)
	if most := 4 * MostUnsent; taken > most {
		t.Errorf("the system has taken %d bytes: expected at most %d", taken, most)
	}
}
