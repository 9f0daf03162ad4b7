package listretry

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetryTimeLimitAppliesPerServerNotPerItem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(20 * time.Second)
		for _, step := range []struct {
			name, server     string
			after, wait      time.Duration // in seconds
			recovered        bool
			again, exhausted bool
		}{
			{name: "the first failure", server: "a", wait: 1, again: true},
			{name: "a wait that ends just after the retry time", server: "a", after: 19, wait: 5, again: true},
			{name: "a wait that ends long after it", server: "a", wait: 20},
			{name: "the last try", server: "a", after: 5, exhausted: true},
			{name: "another server", server: "b", again: true},
			{name: "a later row", server: "a", after: 60, exhausted: true},
			{name: "a second outage", server: "a", recovered: true, again: true},
			{name: "an outage after a long pause", server: "b", after: 3600, again: true},
		} {
			time.Sleep(step.after * time.Second)
			if step.recovered {
				w.RecordSuccess(step.server, "")
			}

			again := w.RecordFailure(step.server, step.name, step.wait*time.Second)
			if exhausted := slices.Contains(w.AbandonedServers(), step.server); again != step.again || exhausted != step.exhausted {
				t.Errorf("%s: got again = %t, exhausted = %t; want %t, %t", step.name, again, exhausted, step.again, step.exhausted)
			}
		}
	})
}

func TestFailingItemIsNotRetriedForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(20 * time.Second)
		began := time.Now()
		for w.RecordFailure("a", "bad", UnknownWait) && time.Since(began) < time.Minute {
			w.RecordSuccess("a", "good")
			time.Sleep(time.Second)
		}
		if took := time.Since(began); took != 27*time.Second {
			t.Errorf("it was retried for %s, want 20 s and 7 s of grace", took)
		}
	})
}
