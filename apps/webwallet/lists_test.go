package webwallet

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	resolverserver "github.com/dcann/dcann/resolver/server"
)

func TestSlowProviderScanDoesNotBlockVisitors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type outcome struct {
			providers []provider
			err       error
		}
		outcomes := make(chan outcome)
		lists := providerLists{list: func(ctx context.Context, _ resolverserver.ServedCountry) ([]provider, error) {
			select {
			case o := <-outcomes:
				return o.providers, o.err
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}}
		lists.prove = func(_ context.Context, _ resolverserver.ServedCountry, id registry.ID) (provider, bool) {
			return provider{ID: id}, id != "suspended later"
		}
		defer lists.close()

		// endScan ends the running scan after a minute, and reports whether there was one.
		endScan := func(err error, providers ...provider) bool {
			time.Sleep(time.Minute)
			defer synctest.Wait()
			select {
			case outcomes <- outcome{providers, err}:
				return true
			default:
				return false
			}
		}
		expect := func(when string, wantCount int, wantComplete bool, wantWait time.Duration) {
			t.Helper()
			began := time.Now()
			got, complete := lists.of(resolverserver.ServedCountry{Code: "xz"})
			if waited := time.Since(began); len(got) != wantCount || complete != wantComplete || waited != wantWait {
				t.Fatalf("%s: got %v, complete %t, after %v, want %d, %t, %v", when, got, complete, waited, wantCount, wantComplete, wantWait)
			}
		}

		expect("first visitor", 0, false, listWait)
		expect("second visitor", 0, false, 0)
		endScan(nil, provider{ID: "a"}, provider{ID: "b"}, provider{ID: "suspended later"})
		expect("after the scan", 3, true, 0)
		if endScan(nil) {
			t.Fatal("a long scan was repeated at once")
		}

		time.Sleep(10 * time.Minute)
		expect("during the next scan", 3, true, 0)
		endScan(errors.New("the node has gone"), provider{ID: "b"}, provider{ID: "c"})
		expect("after a failure", 3, false, 0) // "b" and "c" come from the scan, and "a" from the previous list

		time.Sleep(time.Minute)
		expect("during the retry", 3, false, 0)
		endScan(nil, provider{ID: "c"})
		expect("after the retry", 1, true, 0)

		time.Sleep(listOutdated)
		expect("after a quiet night", 0, false, listWait)
	})
}

// timedScans simulates a country whose scans take a fixed time. Each scan finds one provider, or fails if the registry is down.
type timedScans struct {
	providerLists
	count atomic.Int32
	down  atomic.Bool
}

// startIdleHost keeps the list of one country fresh until the test ends. The host learns of the country after 3 seconds.
func startIdleHost(t *testing.T, scanTime time.Duration) *timedScans {
	s := new(timedScans)
	s.list = func(ctx context.Context, _ resolverserver.ServedCountry) ([]provider, error) {
		s.count.Add(1)
		if s.down.Load() {
			return nil, errors.New("connection refused")
		}
		timeutil.Sleep(ctx, scanTime)
		return []provider{{ID: "a"}}, nil
	}
	t.Cleanup(s.close)

	zoneArrives := time.Now().Add(3 * time.Second)
	go s.keepFresh(t.Context(), func(context.Context) []resolverserver.ServedCountry {
		if time.Now().Before(zoneArrives) {
			return nil
		}
		return []resolverserver.ServedCountry{{Code: "xz"}}
	})
	return s
}

func (s *timedScans) expectVault(t *testing.T, when string) {
	t.Helper()
	if got, complete := s.of(resolverserver.ServedCountry{Code: "xz"}); len(got) != 1 || !complete {
		t.Errorf("%s: got %v, complete %t, want the complete list", when, got, complete)
	}
}

func TestSlowProviderListIsPrefetchedForFirstVisitor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startIdleHost(t, 30*time.Second)
		time.Sleep(40 * time.Second)
		s.expectVault(t, "after the start")

		time.Sleep(24 * time.Hour)
		if got := s.count.Load(); got > 25 {
			t.Errorf("got %d scans in an idle day, want at most the first and one in each hour", got)
		}
		s.expectVault(t, "after an idle day")
	})
}

func TestIdleHostRetriesScanAfterRegistryOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startIdleHost(t, 30*time.Second)
		s.down.Store(true)
		time.Sleep(10 * time.Second)

		s.down.Store(false)
		time.Sleep(2 * time.Minute)
		s.expectVault(t, "two minutes after the registry's start")
	})
}

func TestBackgroundScanBacksOffAfterFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startIdleHost(t, 30*time.Second)
		s.down.Store(true)
		time.Sleep(90 * time.Minute)
		if got := s.count.Swap(0); got > 8 {
			t.Errorf("got %d scans in the first 90 minutes, want at most 8", got)
		}

		time.Sleep(10 * time.Hour)
		if got := s.count.Load(); got != 10 {
			t.Errorf("got %d scans in the next 10 hours, want 10", got)
		}
	})
}

// If scans are fast, the first visitor triggers a fresh scan, whether the earlier prefetch succeeded or failed.
func TestFirstVisitorGetsFreshScanIfScansAreFast(t *testing.T) {
	for name, down := range map[string]bool{"succeeded": false, "failed": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := startIdleHost(t, time.Second)
				s.down.Store(down)
				time.Sleep(5 * time.Second)

				s.down.Store(false)
				s.expectVault(t, "first visitor")
				s.expectVault(t, "second visitor")
				if got := s.count.Load(); got != 2 {
					t.Errorf("got %d scans, want one in advance and one for both visitors", got)
				}
			})
		})
	}
}

func TestVisitorWaitsForRunningBackgroundScan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startIdleHost(t, 30*time.Second)
		time.Sleep(31 * time.Second)
		s.expectVault(t, "two seconds before the scan ends")
	})
}
