package transport

import (
	"context"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/resolver/internal/flight"
)

// retryAfter is the Retry-After value in the 429 responses of the scripted node.
const retryAfter = 2 * time.Second

var (
	refused  = reply{0, http.StatusTooManyRequests}
	accepted = reply{0, http.StatusOK}
)

// sendWithinQuota sends a request through RateLimitRetrier, and returns the response's status, or 0 on error.
func sendWithinQuota(ctx context.Context, node *Node, s http.RoundTripper, timeout time.Duration) int {
	ctx, cancel := context.WithTimeout(WithRetryBudget(ctx), timeout)
	defer cancel()

	r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://node", nil)
	response, err := RateLimitRetrier{Node: node, Next: HedgingTransport{Node: node, Next: s, MaxBytes: 100}}.RoundTrip(r)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}

func TestRateLimitedRequestIsRetriedAfterDelay(t *testing.T) {
	for name, c := range map[string]struct {
		replies []reply
		timeout time.Duration
		status  int
		took    time.Duration
	}{
		"one refusal":     {[]reply{refused, accepted}, time.Minute, http.StatusOK, retryAfter},
		"three refusals":  {[]reply{refused, refused, refused, accepted}, time.Minute, http.StatusOK, 3 * retryAfter},
		"too little time": {[]reply{refused, accepted}, retryAfter / 2, http.StatusTooManyRequests, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			status := sendWithinQuota(t.Context(), NewCountryState(time.Now).Node("a"), &script{replies: c.replies}, c.timeout)
			if took := time.Since(began); status != c.status || took != c.took {
				t.Errorf("%s: got status %d after %s, want %d after %s", name, status, took, c.status, c.took)
			}
		})
	}
}

func TestRateLimitedRequestIsNotRetriedAfterCallerGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runner := flight.NewRunner()
		defer runner.Close()
		s := &script{replies: []reply{refused}}
		fetch := flight.New(func(ctx context.Context) (int, error) {
			return sendWithinQuota(ctx, NewCountryState(time.Now).Node("a"), s, time.Minute), nil
		}).Start(runner)

		ctx, cancel := context.WithTimeout(t.Context(), retryAfter*3/2)
		defer cancel()
		fetch.Wait(ctx)

		time.Sleep(time.Minute)
		if got := s.sent.Load(); got != 2 {
			t.Errorf("got %d requests, want one retry while the caller waits", got)
		}
	})
}

// endingLimit is a fake node that rejects all requests until its rate limit ends, and accepts all later ones.
type endingLimit struct {
	until          time.Time
	before, beyond script
}

func (l *endingLimit) RoundTrip(r *http.Request) (*http.Response, error) {
	if time.Now().After(l.until) {
		return l.beyond.RoundTrip(r)
	}
	return l.before.RoundTrip(r)
}

func TestRetriesAreBoundedWhileRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const (
			requests = 100
			limited  = 10 * time.Second
			most     = requests + retryBurst + int(limited/freeRetryEvery)
		)
		node := NewCountryState(time.Now).Node("a")
		s := &endingLimit{until: time.Now().Add(limited)}
		s.before.replies = []reply{refused}
		s.beyond.replies = []reply{accepted}

		var callers sync.WaitGroup
		for range requests {
			callers.Go(func() {
				if status := sendWithinQuota(t.Context(), node, s, limited+5*time.Second); status != http.StatusOK {
					t.Errorf("got status %d, want a success soon after the end of the limit", status)
				}
			})
		}

		callers.Wait()
		if got := int(s.before.sent.Load()); got > most {
			t.Errorf("under the limit: got %d requests, want at most %d", got, most)
		}
	})
}
