package client

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/dcann/dcann/internal/retry"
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
	policy := retry.Policy{For: c.options.Retry, First: firstPause, Max: lastPause, Jitter: true,
		If: func(err error) (bool, time.Duration) { return passing(err), retryAfter(err) }}
	nodes := turns{baseURLs: &c.baseURLs}
	return retry.Run(ctx, policy, func() error {
		err := try(&nodes)
		for err != nil && ctx.Err() == nil && nodes.next(err) {
			err = try(&nodes)
		}
		return err
	})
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
