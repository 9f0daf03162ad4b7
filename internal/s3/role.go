package s3

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"sync"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/internal/outbound"
)

const (
	// agentTimeout limits one fetch of a role's keys. It is long enough for the fallback to a second DNS server, which takes five
	// seconds.
	agentTimeout = 10 * time.Second

	// agentPause is the minimum interval between two fetches.
	agentPause = time.Second

	// renewalWait is how long a request waits for a renewal while the current keys are still valid.
	renewalWait = time.Second
)

// roleCredentialsProvider provides the temporary keys of a cloud role. It fetches them from a credentials agent: the instance
// metadata service, a container's credentials endpoint, or a token service. If a renewal fails, the old keys stay in use until
// they expire. A role is safe for concurrent use.
type roleCredentialsProvider struct {
	client *http.Client

	mu      sync.Mutex
	keys    credentials.Value
	renewAt time.Time // wall-clock time, because the keys expire by the wall clock
	fetched time.Time // when the last fetch ended
	err     error     // error from the last fetch

	fetch     chan struct{} // closed when the running fetch ends; nil if there is none
	waitUntil time.Time     // when callers with valid keys stop waiting for the running fetch
}

// roleError is a failure to fetch a cloud role's keys.
type roleError struct {
	cause     string
	temporary bool
}

func (e roleError) Error() string {
	return "the credentials agent of the cloud role has issued no keys: " + e.cause
}

func newRole() *roleCredentialsProvider {
	t := outbound.NewTransport(nil)
	t.DisableKeepAlives = true // fetches are rare: keys last for an hour or more
	return &roleCredentialsProvider{client: &http.Client{Transport: agentTransport{t}}}
}

// IsExpired is always true, so that the S3 client asks for the keys before each request, and sees a renewal at once.
func (r *roleCredentialsProvider) IsExpired() bool { return true }

func (r *roleCredentialsProvider) Retrieve() (credentials.Value, error) {
	return r.RetrieveWithCredContext(nil)
}

// RetrieveWithCredContext returns the keys, and renews them if that is due.
func (r *roleCredentialsProvider) RetrieveWithCredContext(caller *credentials.CredContext) (credentials.Value, error) {
	ctx := context.Background()
	if caller != nil && caller.Context != nil {
		ctx = caller.Context
	}

	if fetch, timeout := r.renewIfDue(); fetch != nil {
		select {
		case <-fetch:
		case <-timeout:
		case <-ctx.Done():
			return credentials.Value{}, ctx.Err()
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err != nil && !r.hasValidKeys() {
		return credentials.Value{}, r.err
	}
	return r.keys, nil
}

// renewIfDue starts a fetch if the keys are due for renewal. The fetch runs in the background, for at most agentTimeout.
//
// If "fetch" is not nil, the caller should wait until it is closed or "timeout" fires. There is no waiting if no fetch is
// running, or if the previous fetch failed and the current keys are still valid. If the keys are about to expire, timeout is nil.
func (r *roleCredentialsProvider) renewIfDue() (fetch <-chan struct{}, timeout <-chan time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()

	due := time.Now().After(r.renewAt) && time.Since(r.fetched) >= agentPause
	if due && r.fetch == nil {
		r.fetch = make(chan struct{})
		r.waitUntil = time.Now().Add(renewalWait)
		go r.renew()
	}

	switch {
	case r.fetch == nil:
		return nil, nil
	case r.err != nil && r.hasValidKeys():
		return nil, nil
	case r.keys.Expiration.After(time.Now().Add(renewalWait)):
		return r.fetch, time.After(time.Until(r.waitUntil))
	}
	return r.fetch, nil
}

// hasValidKeys reports whether the keys have not expired. The caller holds r.mu.
func (r *roleCredentialsProvider) hasValidKeys() bool { return time.Now().Before(r.keys.Expiration) }

func (r *roleCredentialsProvider) renew() {
	keys, err := r.askAgent()

	r.mu.Lock()
	defer r.mu.Unlock()
	close(r.fetch)
	r.fetch = nil
	r.fetched = time.Now()

	if err != nil {
		hadKeys := r.keys.AccessKeyID != ""
		r.err = roleError{cause: describeAgentError(err), temporary: hadKeys || isAgentOutage(err)}
		return
	}

	r.keys = keys
	r.err = nil
	r.renewAt = keys.Expiration.Add(-time.Until(keys.Expiration) / 5)
}

func (r *roleCredentialsProvider) askAgent() (credentials.Value, error) {
	ctx, cancel := context.WithTimeout(context.Background(), agentTimeout)
	defer cancel()

	agent := &credentials.IAM{Client: r.client}
	keys, err := agent.RetrieveWithCredContext(&credentials.CredContext{Client: r.client, Context: ctx})
	if err == nil && (keys.AccessKeyID == "" || keys.SecretAccessKey == "") {
		err = errors.New("its response has none")
	}
	return keys, err
}

// isAgentOutage reports whether an error from an agent that has never issued keys is temporary. A connection failure is temporary
// only if the environment configures the agent. Otherwise this machine may simply not be in a cloud.
func isAgentOutage(err error) bool {
	if _, busy := errors.AsType[agentStatusError](err); busy {
		return true
	}

	_, unanswered := errors.AsType[*url.Error](err)
	if !unanswered && !errors.Is(err, context.DeadlineExceeded) {
		return false
	}
	return isAgentNamed()
}

func isAgentNamed() bool {
	return os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "" || os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "" ||
		os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != ""
}

// describeAgentError returns a message for err without the agent's URL, whose path can be a secret.
func describeAgentError(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Sprintf("it has not responded within %s", agentTimeout)
	}
	if failure, ok := errors.AsType[*url.Error](err); ok {
		err = failure.Err
	}
	return fmt.Sprintf("%.300s", err)
}

// agentStatusError is a 5xx or 429 status from the credentials agent.
type agentStatusError int

func (e agentStatusError) Error() string {
	return fmt.Sprintf("%d %s", int(e), http.StatusText(int(e)))
}

// agentTransport turns a 5xx or 429 response into an agentStatusError, because minio-go reports the status only as text.
type agentTransport struct{ next http.RoundTripper }

func (t agentTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err != nil {
		return nil, err
	}

	if response.StatusCode >= 500 || response.StatusCode == http.StatusTooManyRequests {
		response.Body.Close()
		return nil, agentStatusError(response.StatusCode)
	}
	return response, nil
}
