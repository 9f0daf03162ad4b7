package memnet

import (
	"errors"
	"io"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// As with TCP, a writer learns only after a delay that its peer has closed, and can still read what the peer had sent.
func TestWriteToClosedPeerFailsAfterDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := Listen()
		defer l.Close()
		client, err := Dial(t.Context(), "tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		server, _ := l.Accept()
		io.WriteString(server, "answer")
		server.Close()

		if _, err := io.WriteString(client, "more"); err != nil {
			t.Errorf("write right after the close: got %v, want success", err)
		}
		if answer, err := io.ReadAll(client); string(answer) != "answer" || err != nil {
			t.Errorf("read after the close: got %q, %v, want \"answer\"", answer, err)
		}

		time.Sleep(resetDelay)
		if _, err := io.WriteString(client, "more"); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("write after the reset delay: got %v, want EPIPE", err)
		}
	})
}

func TestWriteToClosedPeerFailsWhenBufferIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &conn{out: newPipe()}
		c.out.close(&c.out.reader)
		if _, err := c.Write(make([]byte, bufferBytes+1)); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("got %v, want a broken pipe", err)
		}
	})
}
