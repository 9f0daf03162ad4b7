package client

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// The pauses between tries. They double, with jitter, so that many clients do not come back at once.
const (
	firstPause = 100 * time.Millisecond
	lastPause  = 10 * time.Second
)

// retry calls try until it succeeds, fails with an error that trying again cannot help, or Options.Retry is
// over. If a node is unavailable, it asks all others before it pauses.
func (c *Client) retry(ctx context.Context, try func(*turns) error) error {
	deadline := time.Now().Add(c.options.Retry)
	nodes := turns{baseURLs: &c.baseURLs}
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		err := try(&nodes)
		for err != nil && ctx.Err() == nil && nodes.next(err) {
			err = try(&nodes)
		}
		if err == nil || !passing(err) {
			return err
		}

		wait := max(jitter(pause), retryAfter(err))
		if time.Now().Add(wait).After(deadline) {
			return err
		}
		if !timeutil.Sleep(ctx, wait) {
			return err
		}
	}
}

// passing reports whether the same call may succeed later.
func passing(err error) bool {
	return errors.Is(err, registry.Unavailable) || errors.Is(err, registry.Quota)
}

func retryAfter(err error) time.Duration {
	if e, ok := errors.AsType[*registry.Error](err); ok {
		return e.RetryAfter
	}
	return 0
}

// jitter returns a random duration between half of pause and pause.
func jitter(pause time.Duration) time.Duration { return pause/2 + rand.N(pause/2) }
