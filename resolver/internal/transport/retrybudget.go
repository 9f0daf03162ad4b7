package transport

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/resolver/internal/flight"
)

const (
	retryBurst        = 16
	responsesPerRetry = 10

	// One retry in each freeRetryEvery interval needs no token. Only successful responses earn tokens, so without this retry,
	// requests that are all waiting for tokens would never notice that the rate limit has ended.
	freeRetryEvery = time.Second

	// After this many consecutive successes, the rate limit has probably ended. Each further success then earns a whole
	// token.
	goodStreak = 16
)

type retryBudgetKey struct{}

// WithRetryBudget returns a context whose requests need a token for each retry after a 429. Use it for single lookups, which keep
// arriving however slowly the registry responds. A batch has few requests in flight, and so needs no budget. Nor does work that
// several lookups share.
func WithRetryBudget(ctx context.Context) context.Context {
	return context.WithValue(ctx, retryBudgetKey{}, true)
}

func hasRetryBudget(ctx context.Context) bool { return ctx.Value(retryBudgetKey{}) != nil }

// retryBudget is a token bucket for the retries to one country. The zero value is full.
//
// The newest waiting request gets the next token (LIFO). Under a sustained rate limit, serving the oldest request would waste
// quota, because its caller is about to give up.
type retryBudget struct {
	mu        sync.Mutex
	debt      int // how many responses must arrive to refill the budget
	streak    int // successful responses since the last 429
	lastRetry time.Time
	waiting   []chan struct{} // one channel per waiting request, oldest first; send on it to wake the request
}

// await blocks until it can take a token. It returns false if ctx ends first, or if all of the request's callers stop waiting.
func (b *retryBudget) await(ctx context.Context) bool {
	wake := b.join()
	defer b.leave(wake)

	for !flight.HaveAllCallersLeft(ctx) {
		if b.take(wake) {
			return true
		}

		select {
		case <-wake:
		case <-time.After(checkEvery):
		case <-ctx.Done():
			return false
		}
	}
	return false
}

func (b *retryBudget) join() (wake chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	wake = make(chan struct{}, 1)
	b.waiting = append(b.waiting, wake)
	return wake
}

func (b *retryBudget) leave(wake chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.Index(b.waiting, wake)
	b.waiting = slices.Delete(b.waiting, i, i+1)
	b.wakeNewest()
}

// wakeNewest lets the newest waiting request try for a token. The caller holds b.mu.
func (b *retryBudget) wakeNewest() {
	if len(b.waiting) == 0 {
		return
	}
	select {
	case b.waiting[len(b.waiting)-1] <- struct{}{}:
	default:
	}
}

// The method take reports whether a waiting request gets a token now.
func (b *retryBudget) take(wake chan struct{}) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if wake != b.waiting[len(b.waiting)-1] {
		return false
	}

	if b.debt+responsesPerRetry <= retryBurst*responsesPerRetry {
		b.debt += responsesPerRetry
	} else if time.Since(b.lastRetry) < freeRetryEvery {
		return false
	}
	b.lastRetry = time.Now()
	return true
}

// noteRefusal records a 429, which ends the success streak and discards the extra tokens that the streak earned.
func (b *retryBudget) noteRefusal() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.streak = 0
	b.debt = max(0, b.debt)
}

// The method earn credits the budget for a successful response.
func (b *retryBudget) earn() {
	b.mu.Lock()
	defer b.mu.Unlock()

	b.streak++
	if b.streak >= goodStreak {
		b.repay(responsesPerRetry)
	} else {
		b.repay(1)
	}
}

// The method refund puts a token back into the budget after a retry got no 429. Another request can then use the token. When a
// rate limit ends, each round trip therefore releases more of the waiting requests.
func (b *retryBudget) refund() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.repay(responsesPerRetry)
}

// repay reduces the debt by the given number of responses. The debt can become negative, by up to one token for each success
// since the last 429. The caller holds b.mu.
func (b *retryBudget) repay(responses int) {
	b.debt = max(-b.streak*responsesPerRetry, b.debt-responses)
	b.wakeNewest()
}
