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

	// One retry in this time needs no token. It finds out whether the limit has ended, if all callers are waiting.
	freeRetryEvery = time.Second

	// After so many good responses in a row, the limit has probably ended. Each further one then earns a whole token.
	goodStreak = 16
)

type retryBudgetKey struct{}

// WithRetryBudget returns a context whose requests need a token for each retry after a 429. It is for work that arrives however
// slowly the registry responds. Lists and shared steps need no budget, because they have few requests under way.
func WithRetryBudget(ctx context.Context) context.Context {
	return context.WithValue(ctx, retryBudgetKey{}, true)
}

func hasRetryBudget(ctx context.Context) bool { return ctx.Value(retryBudgetKey{}) != nil }

// retryBudget is a token bucket for the retries of one country. The zero value is full.
//
// The newest waiting request gets the next token. Under a lasting limit, the caller of the oldest is about to leave, so its response
// would waste the quota.
type retryBudget struct {
	mu        sync.Mutex
	debt      int // in responses
	streak    int // good responses since the last refusal
	lastRetry time.Time
	waiting   []chan struct{} // one for each request, oldest first; a value in it wakes that request
}

// await takes a token. It returns false if ctx ends first, or if the request's callers leave.
func (b *retryBudget) await(ctx context.Context) bool {
	wake := b.join()
	defer b.leave(wake)

	for !flight.Abandoned(ctx) {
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

// take reports whether a waiting request gets a token now.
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

// noteRefusal counts any 429.
func (b *retryBudget) noteRefusal() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.streak = 0
	b.debt = max(0, b.debt)
}

// earn counts a good response.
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

// refund returns the token of a retry that was not refused. So when a limit ends, each round trip frees more of the waiting requests.
func (b *retryBudget) refund() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.repay(responsesPerRetry)
}

// repay lowers the debt. The bucket grows with a streak, until the next refusal. The caller holds b.mu.
func (b *retryBudget) repay(responses int) {
	b.debt = max(-b.streak*responsesPerRetry, b.debt-responses)
	b.wakeNewest()
}
