package testkit

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"runtime"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// The vector is test 1 of RFC 8032, section 7.1.
func TestSeededKeyMatchesRFC8032(t *testing.T) {
	key := SeededKey(must(hex.DecodeString("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60")))
	const want = "e5564300c360ac729086e2cc806e828a"
	if got := hex.EncodeToString(must(key.Sign(nil))[:16]); got != want {
		t.Errorf("the signature begins with %s, want %s", got, want)
	}
}

// Polling ends soon after the condition holds. If the condition never holds, polling ends at the time limit or when the context
// is done, and returns the last error.
func TestPollingEndsOnSuccessOrTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		due := time.Now().Add(time.Second)
		Eventually(t, "a second has passed", func() bool { return time.Now().After(due) })
		if late := time.Since(due); late < 0 || late > 20*time.Millisecond {
			t.Errorf("Eventually returned %v after the condition came true, want at most 20ms", late)
		}

		began := time.Now()
		never := func() error { return io.EOF }
		if err := PollUntilOK(t.Context(), time.Minute, never); !errors.Is(err, io.EOF) || time.Since(began).Round(time.Second) != time.Minute {
			t.Errorf("after %v: got %v, want the last error after a minute", time.Since(began), err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := PollUntilOK(ctx, time.Minute, never); !errors.Is(err, io.EOF) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the last error and the end of the context", err)
		}
	})
}

// reserveAt relies only on the OS to detect a taken port, so a second reservation in this process can stand in for one made by
// another process.
func TestReservedPortCannotBeReservedTwice(t *testing.T) {
	address := must(ReserveAddress("127.0.0.1"))
	_, port, _ := net.SplitHostPort(address)

	// The reservation must survive a garbage collection, and a server that listens on the port and then stops.
	runtime.GC()
	for range 2 {
		if _, err := reserveAt("127.0.0.1", must(strconv.Atoi(port)), []int{0}); err == nil {
			t.Fatalf("%s was reserved twice", address)
		}
		must(net.Listen("tcp", address)).Close()
	}
}

func TestPortWithListenerCannotBeReserved(t *testing.T) {
	// Reserve two consecutive ports, listen on the second one, and then release the reservation.
	base, held, err := reserve("127.0.0.1", 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer must(net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(base+1))).Close()
	held.release()
	if _, err := reserveAt("127.0.0.1", base, []int{0, 1}); err == nil {
		t.Errorf("port %d was reserved although a server listens there", base+1)
	}
}
