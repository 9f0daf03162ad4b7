package client

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry"
)

// Bounds of the backoff between attempts. The backoff doubles after each attempt. It has jitter, so that many clients do not
// retry at the same moment.
const (
	firstPause = 100 * time.Millisecond
	lastPause  = 10 * time.Second
)

// The method retry calls the function "try" repeatedly. It stops after a success, after an error that is not retryable, or when
// Options.Retry has elapsed. If a node is unavailable, all other nodes are tried before the next backoff.
func (c *Client) retry(ctx context.Context, try func(*failover) error) error {
	policy := retry.Policy{For: c.options.Retry, First: firstPause, Max: lastPause, Jitter: true,
		If: func(err error) (bool, time.Duration) { return isRetryable(err), retryAfter(err) }}
	nodes := failover{baseURLs: &c.baseURLs}
	return retry.Run(ctx, policy, func() error {
		err := try(&nodes)
		for err != nil && ctx.Err() == nil && nodes.next(err) {
			err = try(&nodes)
		}
		return err
	})
}

// isRetryable reports whether the same call may succeed later.
func isRetryable(err error) bool {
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
