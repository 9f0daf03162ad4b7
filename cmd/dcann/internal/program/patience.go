package program

import (
	"errors"
	"net"
	"net/http"
	"time"

	"code.dny.dev/ssrf"

	"github.com/dcann/dcann/internal/listretry"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/timeutil"
)

// retryPause is the delay between attempts to reach a server.
const retryPause = 200 * time.Millisecond

// WithRetries wraps the transport so that it honours --retry. It is for clients that do not retry by themselves. It repeats only
// requests that failed to connect, and so were never sent.
func (n *Network) WithRetries(next http.RoundTripper) http.RoundTripper {
	if n.session.Retry <= 0 {
		return next
	}
	return dialRetryTransport{next, n.outages()}
}

// The method outages returns the outage tracker that all transports of this run share, so that the run waits for each outage only
// once.
func (n *Network) outages() *listretry.OutageTracker {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.windows == nil {
		n.windows = listretry.New(n.session.Retry)
	}
	return n.windows
}

// RetryPolicy returns a retry policy that honours --retry. The given function selects the errors to retry. If it is nil, all
// errors are retried.
func (s *Session) RetryPolicy(shouldRetry func(error) (bool, time.Duration)) retry.Policy {
	return retry.Policy{For: s.Retry, First: retryPause, If: shouldRetry}
}

type dialRetryTransport struct {
	next    http.RoundTripper
	outages *listretry.OutageTracker
}

func (t dialRetryTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	for {
		answer, err := t.next.RoundTrip(r)
		if failed, ok := errors.AsType[*net.OpError](err); !ok || failed.Op != "dial" || errors.Is(err, ssrf.ErrProhibitedIP) {
			t.outages.RecordSuccess(r.URL.Host, r.URL.Host)
			return answer, err
		}
		canRepeat := r.Body == nil || r.GetBody != nil
		if !canRepeat || !t.outages.RecordFailure(r.URL.Host, r.URL.Host, retryPause) || !timeutil.Sleep(r.Context(), retryPause) {
			return nil, err
		}

		if r.GetBody != nil {
			r = r.Clone(r.Context())
			if r.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}
