package program

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// This file refreshes a command's copy of the root zone. The refresh runs once, concurrently with the command's first reads. A
// long-running command refreshes the zone as often as a server does.

// sharedZone holds a run's latest zone refresh. It is safe for concurrent use.
type sharedZone struct {
	optional atomic.Bool // set by AwaitZoneRefresh, to stop a failed refresh from being retried

	mu     sync.Mutex
	latest *zoneRefresh // nil before the first refresh
}

// zoneRefresh is one refresh of the root zone that is cached in the wallet directory.
type zoneRefresh struct {
	follower *federation.Follower
	began    time.Time
	done     chan struct{} // closed when the refresh ends; read the "err" field only after that
	err      error
	reported atomic.Bool // a caller has received the result
}

// reusable reports whether another caller can share this refresh. A running refresh can always be shared. A finished one can be
// shared while it is recent, unless it produced no zone and a caller has already received that result.
func (r *zoneRefresh) reusable() bool {
	select {
	case <-r.done:
	default:
		return true
	}

	recent := timeutil.Since(r.began) < federation.DefaultRefresh
	return recent && (r.follower.Zone() != nil || !r.reported.Load())
}

func (r *zoneRefresh) wait(ctx context.Context) error {
	select {
	case <-r.done:
		return nil
	case <-ctx.Done():
		return registry.Errorf(registry.Unavailable, "the root zone was not refreshed in time: %v", context.Cause(ctx))
	}
}

// StartZoneRefresh starts refreshing the root zone in the background, if a zone is configured. AwaitZoneFollower reports any
// error.
func (s *Session) StartZoneRefresh() { _, _ = s.beginZone() }

// AwaitZoneRefresh stops a running refresh from retrying, waits for it to end, and ignores its result. Commands that write to the
// registry call it, because they need the zone only to verify the proof of the write. A zone outage must not delay a write such
// as the removal of a stolen key.
func (s *Session) AwaitZoneRefresh(ctx context.Context) error {
	s.zone.optional.Store(true)

	s.zone.mu.Lock()
	refresh := s.zone.latest
	s.zone.mu.Unlock()

	if refresh == nil {
		return nil
	}
	return refresh.wait(ctx)
}

// CachedZoneFollower starts a refresh, as StartZoneRefresh does. It returns a follower that holds the wallet directory's cached
// zone, or nil if no zone is cached. The cached zone may be out of date: use it to route reads, never to verify the responses.
func (s *Session) CachedZoneFollower() *federation.Follower {
	refresh, err := s.beginZone()
	if err != nil || refresh.follower.Load() != nil || refresh.follower.Zone() == nil {
		return nil
	}
	return refresh.follower
}

// AwaitZoneFollower waits for the zone refresh, and returns the root zone's follower. If the refresh fails but the wallet
// directory has a cached zone, AwaitZoneFollower warns and uses the cached zone. The error can be ErrNoZone.
func (s *Session) AwaitZoneFollower(ctx context.Context) (*federation.Follower, error) {
	refresh, err := s.beginZone()
	if err != nil {
		return nil, err
	}
	if err := refresh.wait(ctx); err != nil {
		return nil, err
	}

	reported := refresh.reported.Swap(true)
	switch {
	case refresh.follower.Zone() == nil:
		return nil, ClassifyConfigError(refresh.err)
	case refresh.err == nil || reported:
	case errors.Is(refresh.err, federation.ErrNotStored):
		s.Say("WARNING: %v", refresh.err)
	default:
		s.Say("WARNING: using the cached root zone, since it could not be refreshed: %v", refresh.err)
	}
	return refresh.follower, nil
}

// beginZone returns the latest refresh if it is reusable, and otherwise starts a new one.
func (s *Session) beginZone() (*zoneRefresh, error) {
	s.zone.mu.Lock()
	defer s.zone.mu.Unlock()
	if s.zone.latest != nil && s.zone.latest.reusable() {
		return s.zone.latest, nil
	}

	follower, err := s.newFollower()
	if err != nil {
		return nil, err
	}

	refresh := &zoneRefresh{follower: follower, began: time.Now(), done: make(chan struct{})}
	s.Network().Go(func(ctx context.Context) {
		defer close(refresh.done)
		waitingHelps := func(err error) (bool, time.Duration) {
			needed := follower.Zone() == nil && !s.zone.optional.Load() // no retries if a cached zone is available
			return needed && errors.Is(err, registry.Unavailable), 0
		}
		refresh.err = retry.Run(ctx, s.RetryPolicy(waitingHelps), func() error { return follower.RefreshQuickly(ctx) })
	})
	s.zone.latest = refresh
	return refresh, nil
}

// newFollower returns a follower that uses the wallet directory and the connections of this run.
func (s *Session) newFollower() (*federation.Follower, error) {
	c, err := s.Zone.Config(s)
	if err != nil {
		return nil, err
	}
	if s.Wallet == "" {
		return nil, errtag.Usagef("there is no wallet directory in which to cache the root zone: name one with --wallet")
	}

	zones := filepath.Join(string(s.Wallet), "zones")
	c.Dir = federation.Dir(filepath.Join(zones, fmt.Sprintf("%.16x", sha256.Sum256(c.Root))))
	followed, _ := os.ReadDir(zones)
	// Reuse a cache that already has this root, even if that cache was created with an older root.
	for _, entry := range followed {
		if d := federation.Dir(filepath.Join(zones, entry.Name())); d.HasRoot(c.Root) {
			c.Dir = d
		}
	}

	shared, err := s.Network().transports()
	if err != nil {
		return nil, err
	}
	c.Transport = keepOpen{shared.unguarded}
	c.GuardedTransport = keepOpen{shared.guarded}

	follower, err := federation.NewFollower(c)
	if err != nil {
		return nil, errtag.Usagef("--zone-root: %w", err)
	}
	return follower, nil
}
