package timeutil

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepReturnsEarlyIfContextEnds(t *testing.T) {
	for _, c := range []struct {
		name                    string
		duration, timeout, took time.Duration
		live                    bool
	}{
		{name: "the whole time", duration: time.Second, timeout: time.Minute, took: time.Second, live: true},
		{name: "the context ends first", duration: time.Minute, timeout: time.Second, took: time.Second},
		{name: "no time", duration: -time.Second, timeout: time.Minute, live: true},
		{name: "no time, and the context has ended"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
				defer cancel()

				began := time.Now()
				live := Sleep(ctx, c.duration)
				if took := time.Since(began); live != c.live || took != c.took {
					t.Errorf("got %t after %v, want %t after %v", live, took, c.live, c.took)
				}
			})
		})
	}
}
