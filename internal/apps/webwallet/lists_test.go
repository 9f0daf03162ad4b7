package webwallet

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/node/resolving"
	"github.com/dcann/dcann/registry"
)

func TestSlowListIsScannedInBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type outcome struct {
			providers []provider
			err       error
		}
		outcomes := make(chan outcome)
		lists := providerLists{list: func(ctx context.Context, _ resolving.Country) ([]provider, error) {
			select {
			case o := <-outcomes:
				return o.providers, o.err
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}}
		lists.prove = func(_ context.Context, _ resolving.Country, id registry.ID) (provider, bool) {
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
			got, complete := lists.of(resolving.Country{Code: "xz"})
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
		expect("after a failure", 3, false, 0) // only a fills a gap

		time.Sleep(time.Minute)
		expect("during the retry", 3, false, 0)
		endScan(nil, provider{ID: "c"})
		expect("after the retry", 1, true, 0)

		time.Sleep(listOutdated)
		expect("after a quiet night", 0, false, listWait)
	})
}
