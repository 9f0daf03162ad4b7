//go:build e2e && linux

package life

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// link is a TCP proxy that simulates a slow, distant network link. It runs in this process, because not every kernel has netem.
type link struct {
	delay time.Duration // in each direction

	rate    atomic.Int64 // bytes per second for each connection; 0 is unlimited
	carried atomic.Int64 // total bytes delivered
	stalled sync.RWMutex // write-locked while the link is stalled
	down    atomic.Bool  // if set, new connections are closed at once
}

// newLink listens at the address "near", and forwards each connection to the address "far", until the test ends.
func newLink(t *testing.T, near, far string, delay time.Duration) *link {
	listener, err := net.Listen("tcp", near)
	if err != nil {
		t.Fatal(err)
	}

	l := &link{delay: delay}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { l.connect(t.Context(), conn, far) })
		}
	})

	t.Cleanup(func() {
		listener.Close()
		running.Wait()
	})
	return l
}

// The method stall holds back all data until the returned function is called. No data is lost.
func (l *link) stall() (resume func()) {
	l.stalled.Lock()
	return l.stalled.Unlock
}

// connect serves one connection, until either side closes it.
func (l *link) connect(ctx context.Context, near net.Conn, address string) {
	if l.down.Load() {
		near.Close()
		return
	}

	far, err := net.Dial("tcp", address)
	if err != nil {
		near.Close()
		return
	}

	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	var running sync.WaitGroup
	for from, to := range map[net.Conn]net.Conn{near: far, far: near} {
		inFlight := make(chan packet, 64)
		running.Go(func() { l.send(ctx, from, inFlight) })
		running.Go(func() {
			l.deliver(ctx, inFlight, to)
			hangUp()
		})
	}

	<-ctx.Done()
	near.Close()
	far.Close()
	running.Wait()
}

type packet struct {
	data    string
	arrival time.Time
}

// The method send takes data from a connection at the link's rate, and stamps each packet with its arrival time.
func (l *link) send(ctx context.Context, from net.Conn, inFlight chan<- packet) {
	defer close(inFlight)
	buffer := make([]byte, 16<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		if rate := l.rate.Load(); rate > 0 {
			timeutil.Sleep(ctx, time.Duration(n)*time.Second/time.Duration(rate))
		}

		select {
		case inFlight <- packet{string(buffer[:n]), time.Now().Add(l.delay)}:
		case <-ctx.Done():
			return
		}
	}
}

// The method deliver writes each packet at its arrival time, and waits while the link is stalled.
func (l *link) deliver(ctx context.Context, inFlight <-chan packet, to net.Conn) {
	for p := range inFlight {
		timeutil.Sleep(ctx, time.Until(p.arrival))
		l.stalled.RLock()
		l.carried.Add(int64(len(p.data)))
		l.stalled.RUnlock()

		if _, err := to.Write([]byte(p.data)); err != nil {
			return
		}
	}
}
