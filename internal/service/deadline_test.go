package service

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestLastDeadlineSetApplies sets several deadlines one after the other, a second apart, and checks when the last one
// passes.
func TestLastDeadlineSetApplies(t *testing.T) {
	t.Parallel()
	const never = time.Duration(0)
	tests := map[string]struct {
		after      []time.Duration // deadlines, each from the moment when it is set
		wantExpiry time.Duration   // from the first of them
	}{
		"one":                 {[]time.Duration{5 * time.Second}, 5 * time.Second},
		"a later one":         {[]time.Duration{5 * time.Second, 20 * time.Second}, 21 * time.Second},
		"an earlier one":      {[]time.Duration{20 * time.Second, 5 * time.Second}, 6 * time.Second},
		"none any more":       {[]time.Duration{5 * time.Second, never}, never},
		"again after none":    {[]time.Duration{5 * time.Second, never, 20 * time.Second}, 22 * time.Second},
		"after one passed":    {[]time.Duration{time.Second / 2, 5 * time.Second}, 6 * time.Second},
		"in the past":         {[]time.Duration{5 * time.Second, -time.Second}, time.Second},
		"after one long past": {[]time.Duration{5 * time.Second, -1 << 62, 5 * time.Second}, 7 * time.Second},
	}

	for name, c := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var expiredAfter time.Duration // when the connection got a deadline in the past
				began := time.Now()
				d := &deadline{apply: func(at time.Time) error {
					expiredAfter = 0
					if !at.IsZero() {
						expiredAfter = time.Since(began)
					}
					return nil
				}}
				defer d.stop()

				for i, after := range c.after {
					if i > 0 {
						time.Sleep(time.Second)
					}
					var at time.Time
					if after != never {
						at = time.Now().Add(after)
					}
					if err := d.set(at); err != nil {
						t.Fatal(err)
					}
				}

				time.Sleep(time.Hour)
				synctest.Wait() // for the goroutine of the timer
				if expiredAfter != c.wantExpiry {
					t.Errorf("the deadline expired after %v, want %v", expiredAfter, c.wantExpiry)
				}
			})
		})
	}
}

// TestPastDeadlineAppliesAtOnce checks that a deadline long ago applies at once, and ends with the next one.
func TestPastDeadlineAppliesAtOnce(t *testing.T) {
	t.Parallel()
	var applied []time.Time
	d := &deadline{apply: func(at time.Time) error {
		applied = append(applied, at)
		return nil
	}}
	defer d.stop()

	// A deadline in the future stays in a timer. Only longAgo, and the zero time that clears it, reach the connection.
	for _, at := range []time.Time{time.Now().Add(time.Hour), longAgo, {}, time.Now().Add(time.Hour), {}} {
		if err := d.set(at); err != nil {
			t.Fatal(err)
		}
	}

	if len(applied) != 2 || !applied[0].Equal(longAgo) || !applied[1].IsZero() {
		t.Errorf("the connection got the deadlines %v, want one long ago and none after it", applied)
	}
}
