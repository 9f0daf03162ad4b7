package holder

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/vault"
)

// failOnceTransport responds to the first request with 503 and the configured cause, and to later requests with 404.
type failOnceTransport struct {
	cause cause.Cause
	tries int
}

func (g *failOnceTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	status, reason, why := http.StatusNotFound, vault.NotFound, cause.Cause("")
	g.tries++
	if g.tries == 1 {
		status, reason, why = http.StatusServiceUnavailable, vault.Unavailable, g.cause
	}

	w := httptest.NewRecorder()
	w.Header().Set(vault.HeaderGate, "1")
	w.Header().Set("Content-Type", "application/problem+json")
	w.Header().Set("Retry-After", "1")
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"status":%d,"reason":%q,"cause":%q}`, status, string(reason), string(why))
	answer := w.Result()
	answer.Request = r
	return answer, nil
}

func TestRetriedWriteStillReportsUnknownOutcome(t *testing.T) {
	for _, c := range []struct {
		method      string
		first, want cause.Cause
	}{
		{http.MethodDelete, cause.OutcomeUnknown, cause.OutcomeUnknown},
		{http.MethodDelete, cause.Stopping, ""},
		{http.MethodGet, "", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			gate := &failOnceTransport{cause: c.first}
			r := httptest.NewRequestWithContext(t.Context(), c.method, "https://vault.example/s/a.txt", nil)
			r.Body = nil
			answer, err := retryTransport{gate, &Device{RetryTimeout: time.Minute}}.RoundTrip(r)
			if err != nil {
				t.Fatal(err)
			}

			if got := cause.Of(vault.Refusal(answer)); got != c.want || gate.tries != 2 {
				t.Errorf("%s after the cause %q: got %q after %d tries, want %q",
					c.method, string(c.first), string(got), gate.tries, string(c.want))
			}
		})
	}
}
