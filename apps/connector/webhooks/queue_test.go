package webhooks

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
)

// The application is down for ten minutes, and returns a Retry-After of one hour for customer "c". Then revocations arrive for
// customers "a" and "c". The events of "c" must keep waiting, and all others must be delivered.
func TestRevocationSkipsBackoffUnlessRetryAfterWasSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var up atomic.Bool
		q := newQueue(func(_ context.Context, id string) (bool, time.Duration) {
			if id == "3" && !up.Load() {
				return false, time.Hour
			}
			return up.Load(), 0
		})
		go q.run(t.Context())
		q.add([]customers.PendingEvent{{ID: "1", Customer: "a"}, {ID: "2", Customer: "b"}, {ID: "3", Customer: "c"}})
		time.Sleep(10 * time.Minute)

		up.Store(true)
		q.add([]customers.PendingEvent{
			{ID: "4", Customer: "a", Type: customers.EventRevoked},
			{ID: "5", Customer: "c", Type: customers.EventRevoked},
		})
		synctest.Wait()
		if n, oldest, _ := q.backlog(); n != 2 || oldest.ID != "3" {
			t.Errorf("%d events wait, from %q on, want only the two of c", n, oldest.ID)
		}
	})
}

func TestRevocationsAreDequeuedFirstAndInOrder(t *testing.T) {
	q := newQueue(nil)
	q.add([]customers.PendingEvent{
		{ID: "1", Customer: "a"},
		{ID: "2", Customer: "b", Type: customers.EventRevoked},
		{ID: "3", Customer: "c", Type: customers.EventRevoked},
		{ID: "4", Customer: "b", Type: customers.EventRevoked},
	})

	var got []string
	for range 3 {
		_, id := q.next(t.Context(), &q.first)
		got = append(got, id)
	}
	if want := []string{"2", "3", "1"}; !slices.Equal(got, want) {
		t.Errorf("got the events %v, want %v", got, want)
	}
}
