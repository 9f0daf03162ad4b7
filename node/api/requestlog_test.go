package api

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

func TestSlowAndFailedLookupsAreLoggedWithoutPassportID(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		expectLine := func(id registry.ID, want string) {
			t.Helper()
			requestID := b.askResolver(t, wire.RecordPath(id)).Header.Get(wire.HeaderRequestID)
			log := b.resolver.log.String()
			if !strings.Contains(log, want) || !strings.Contains(log, " request_id="+requestID) || strings.Contains(log, "did:dcann") {
				t.Errorf("got the log\n%s\nwant %s with the ID %q, and no passport", log, want, requestID)
			}
		}

		alice, _ := b.home.passport()
		b.delay.Store(int64(1100 * time.Millisecond))
		expectLine(alice.id, `msg="slow request" route=/v1/records/:did method=GET status=200`)

		bob, _ := b.home.passport()
		b.delay.Store(0)
		b.failure.Store(resolver.Unreachable)
		expectLine(bob.id, `msg="request not answered" route=/v1/records/:did method=GET status=503`)
	})
}

func TestMinIndexWaitIsNotLoggedAsSlowRequest(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		alice, _ := f.passport()

		began := time.Now()
		f.get(wire.RecordPath(alice.id)+"?min_index=1000000").want(t, http.StatusServiceUnavailable)
		if took := time.Since(began); took < wire.MaxWait || strings.Contains(f.log.String(), "slow request") {
			t.Errorf("after %s, got the log\n%s\nwant a long wait and no slow request", took, f.log)
		}
	})
}

func TestWarningsAboutUnavailabilityAreRateLimited(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{raft: func(c Cluster) Cluster {
			cl.Cluster = c
			return cl
		}})
		alice, _ := f.passport()
		lookUp := func(times, status int) {
			for range times {
				f.get(wire.RecordPath(alice.id)).want(t, status)
			}
		}

		cl.bounded = registry.Errorf(registry.Unavailable, "cut off")
		lookUp(25, http.StatusServiceUnavailable)
		cl.bounded = errors.New("a bug")
		lookUp(25, http.StatusInternalServerError)
		time.Sleep(time.Minute + time.Second)
		cl.bounded = registry.Errorf(registry.Unavailable, "cut off")
		lookUp(1, http.StatusServiceUnavailable)
		// The node logs no warning for a planned outage.
		cl.bounded = peerrpc.WrapAsPlannedStop(registry.Errorf(registry.Unavailable, "the leader stops"))
		lookUp(1, http.StatusServiceUnavailable)

		for text, want := range map[string]int{
			`level=WARN msg="request not answered"`: 22, `msg="request failed"`: 25, `answered" not_logged_before=5`: 1,
		} {
			if got := strings.Count(f.log.String(), text); got != want {
				t.Errorf("%d lines have %s, want %d", got, text, want)
			}
		}
	})
}
