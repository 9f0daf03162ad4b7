package customers

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

const (
	leaseTime    = 15 * time.Second       // the time after which another connector takes over a dead connector's lease
	pollInterval = 250 * time.Millisecond // how often a shared store is polled for other connectors' writes
)

// A signal is a broadcast: signal.raise wakes every goroutine that is waiting.
type signal struct {
	mu   sync.Mutex
	next chan struct{}
}

func (s *signal) wait() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next == nil {
		s.next = make(chan struct{})
	}
	return s.next
}

func (s *signal) raise() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next != nil {
		close(s.next)
		s.next = nil
	}
}

// WatchForWork calls checkForWork repeatedly until ctx ends. The first call is immediate. Further calls happen at least once a
// second, and whenever an event, a job, a vault or an event stream may have been added to the store.
func (s *Store) WatchForWork(ctx context.Context, checkForWork func()) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	if s.db.shared {
		tick.Reset(pollInterval)
	}

	for ctx.Err() == nil {
		added := s.db.commits.wait()
		checkForWork()
		select {
		case <-added:
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

type lease struct {
	Holder string    `json:"holder"`
	Until  time.Time `json:"until"`
}

// RunAsLeader runs the work function whenever this connector holds the named lease, until ctx ends. Only one of the connectors
// that share the store holds the lease at a time. The function must return once its context is done. It is called again if this
// connector regains the lease. The connectors' clocks must agree within a few seconds.
func (s *Store) RunAsLeader(ctx context.Context, leaseName string, work func(context.Context)) {
	if !s.db.shared {
		work(ctx)
		return
	}
	self := rand.Text()
	for ctx.Err() == nil {
		if s.db.claim(ctx, leaseName, self, leaseTime) {
			s.db.hold(ctx, leaseName, self, work)
			s.db.claim(context.WithoutCancel(ctx), leaseName, self, 0)
		}
		timeutil.Sleep(ctx, time.Second)
	}
}

// The method hold runs the work function, and keeps renewing the lease. If a renewal fails, it cancels the function's context. At
// that point at least a third of leaseTime is left on the lease.
func (d *db) hold(ctx context.Context, name, self string, work func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	var worker sync.WaitGroup
	worker.Go(func() { work(ctx) })
	for timeutil.Sleep(ctx, leaseTime/5) {
		late := time.AfterFunc(leaseTime/5, cancel) // a commit ignores its context, so it needs a separate timeout
		if !d.claim(ctx, name, self, leaseTime) {
			cancel()
		}
		late.Stop()
	}
	cancel()
	worker.Wait()
}

// claim acquires or renews a lease for the given lifetime, and reports whether it succeeded.
func (d *db) claim(ctx context.Context, name, self string, life time.Duration) (held bool) {
	ctx, cancel := context.WithTimeout(ctx, leaseTime/5)
	defer cancel()
	err := d.update(ctx, func(t *tx) {
		var l lease
		now := t.options.Now()
		held = !t.Get(leases+name, &l) || l.Holder == self || !l.Until.After(now)
		if held {
			t.Put(leases+name, lease{self, now.Add(life)})
		}
	})
	return held && err == nil
}
