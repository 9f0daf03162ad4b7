package retry

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/cause"
)

func demand(pause time.Duration) func(error) (bool, time.Duration) {
	return func(error) (bool, time.Duration) { return true, pause }
}

func TestPausesFollowRetryPolicy(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		policy   Policy
		takes    time.Duration // duration of each attempt
		deadline time.Duration // the context's timeout
		starts   []int         // expected start time of each attempt, in seconds
		end      int
	}{
		"no limit is one try":   {policy: Policy{First: s}, starts: []int{0}},
		"fixed pauses":          {policy: Policy{For: 4 * s, First: 2 * s}, starts: []int{0, 2, 4}, end: 4},
		"last pause is shorter": {policy: Policy{For: 5 * s, First: 3 * s}, starts: []int{0, 3, 5}, end: 5},
		"doubling up to Max":    {policy: Policy{For: 9 * s, First: s, Max: 3 * s}, starts: []int{0, 1, 3, 6, 9}, end: 9},
		"tries count":           {policy: Policy{For: 5 * s, First: s}, takes: 3 * s, starts: []int{0, 4}, end: 7},
		"matching error":        {policy: Policy{For: s, First: s, If: IfErrorIs(io.EOF)}, starts: []int{0, 1}, end: 1},
		"other error":           {policy: Policy{For: s, First: s, If: IfErrorIs(io.ErrClosedPipe)}, starts: []int{0}},
		"demanded pause":        {policy: Policy{For: 7 * s, First: s, If: demand(3 * s)}, starts: []int{0, 3, 6}, end: 6},
		"demand below pause":    {policy: Policy{For: 4 * s, First: 2 * s, If: demand(s)}, starts: []int{0, 2, 4}, end: 4},
		"demand past deadline":  {policy: Policy{For: Forever, If: demand(3 * s)}, deadline: 5 * s, starts: []int{0, 3}, end: 3},
		"context ends a pause":  {policy: Policy{For: Forever, First: 3 * s}, deadline: 5 * s, starts: []int{0, 3}, end: 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx := t.Context()
				if c.deadline > 0 {
					var cancel func()
					ctx, cancel = context.WithTimeout(ctx, c.deadline)
					defer cancel()
				}

				began := time.Now()
				var starts []int
				var last error
				tries, err := Do(ctx, c.policy, func() (int, error) {
					starts = append(starts, int(time.Since(began)/s))
					time.Sleep(c.takes)
					last = fmt.Errorf("try %d: %w", len(starts), io.EOF)
					return len(starts), last
				})

				if end := time.Since(began); !slices.Equal(starts, c.starts) || end != time.Duration(c.end)*s {
					t.Errorf("tries at %v s and the end at %v, want %v and %d s", starts, end, c.starts, c.end)
				}
				if tries != len(starts) || !errors.Is(err, last) {
					t.Errorf("got %d and %v, want the result and error of the last try: %v", tries, err, last)
				}
			})
		})
	}
}

func TestJitterShortensPausesByAtMostHalf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pauses []time.Duration
		previous := time.Now()
		err := Run(t.Context(), Policy{For: Forever, First: time.Second, Jitter: true}, func() error {
			pauses = append(pauses, time.Since(previous))
			previous = time.Now()
			if len(pauses) < 100 {
				return io.EOF
			}
			return nil
		})

		shortest, longest := slices.Min(pauses[1:]), slices.Max(pauses[1:])
		if err != nil || len(pauses) != 100 || shortest < time.Second/2 || longest > time.Second || shortest == longest {
			t.Errorf("%d tries with pauses from %v to %v, and the error %v", len(pauses), shortest, longest, err)
		}
	})
}

func TestRetryPreservesEarlierUnknownOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		next := cause.OutcomeUnknown.Attach(io.EOF)
		err := Run(t.Context(), Policy{For: time.Minute, First: time.Second}, func() error {
			failure := next
			next = cause.RateLimit.Attach(io.ErrClosedPipe)
			return failure
		})
		if cause.Of(err) != cause.OutcomeUnknown || !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("got %v with the cause %q, want the last error with an unknown outcome", err, cause.Of(err))
		}
	})
}
