package upstream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/vault"
)

// CheckResult is the result of one test of an upstream. Quirk and Err are both zero if the upstream behaves as it should.
type CheckResult struct {
	Test  string
	Quirk string // describes a non-standard behaviour and its effect on the gate's customers
	Err   error  // if set, the gate cannot work with this upstream
}

// A test is one named test of an upstream. Its "run" function returns a description of the quirk that it found, or "".
type test struct {
	name string
	run  func(context.Context) (quirk string, _ error)
}

// A trial is a run of tests in one scratch folder. The trial records the paths that it writes, because clean-up cannot rely on
// the listings of the server under test.
type trial struct {
	folder
	unlisted bool        // the server cannot list folders
	refused  atomic.Bool // the server has rejected a PUT
	slowed   atomic.Bool // the server has returned 429 or 503
	gaveUp   atomic.Bool // retries have timed out, so later requests are not retried

	mu      sync.Mutex
	written map[string]bool // the paths of files and folders
}

// beginTrial creates a scratch folder in dir, and writes one file to it. If that succeeds, the caller must call trial.run.
func (v *Client) beginTrial(ctx context.Context, dir string) (*trial, error) {
	t := &trial{written: map[string]bool{}}
	noting := *v
	noting.trial = t

	const create = true
	var err error
	t.folder, err = noting.open(ctx, dir+scratchName()+"/", create)
	err = t.failure("PROPFIND", "", "405, or WebDAV's response", err)
	if err == nil {
		err = t.put(ctx, keptFile, testContent)
	}
	if err != nil {
		v.cleanUp(ctx, t.dir)
		return nil, err
	}
	return t, nil
}

// A trial's burst of requests can hit a rate limit that customers never reach. That is not a contract violation, so the trial
// retries.
const (
	busyRetryTimeout = 30 * time.Second // how long one request is retried
	busyRest         = 2 * time.Second  // pause after the trial, so that a subsequent move does not hit the rate limit
)

var errBusy = errors.New("the upstream is busy")

// sendWithRetry retries a request while the server returns 429 or 503, and returns the last response.
func (t *trial) sendWithRetry(ctx context.Context, r request,
	send func(context.Context, request) (*http.Response, error)) (*http.Response, error) {
	if r.method == http.MethodPut {
		t.note(r.path)
	}
	body, rewinds := r.body.(io.Seeker)
	if r.body != nil && !rewinds || t.gaveUp.Load() {
		return send(ctx, r)
	}

	var last *http.Response
	busy := func(err error) (bool, time.Duration) {
		if !errors.Is(err, errBusy) {
			return false, 0
		}
		t.slowed.Store(true)
		return true, vault.RetryAfter(last.Header)
	}
	policy := retry.Policy{For: busyRetryTimeout, First: 250 * time.Millisecond, Max: busyRest, Jitter: true, If: busy}
	err := retry.Run(ctx, policy, func() (err error) {
		if last != nil && rewinds {
			if _, err := body.Seek(0, io.SeekStart); err != nil {
				return err
			}
		}

		last, err = send(ctx, r)
		if err == nil && isBusy(last.StatusCode) {
			discard(last)
			last.Body = http.NoBody
			return errBusy
		}
		return err
	})
	if errors.Is(err, errBusy) {
		t.gaveUp.Store(true)
		return last, nil
	}
	return last, err
}

// The note method adds a file, and its parents up to the scratch folder, to t.written.
func (t *trial) note(path string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for ; strings.HasPrefix(path, t.dir); path = parent(path) {
		t.written[path] = true
	}
}

// The run method runs the tests until one fails, and then removes the scratch folder.
func (t *trial) run(ctx context.Context, tests []test) (findings []CheckResult) {
	failed := false
	for _, test := range tests {
		quirk, err := test.run(ctx)
		findings = append(findings, CheckResult{Test: test.name, Quirk: quirk, Err: err})
		if err != nil {
			failed = true
			break
		}
	}

	if ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), t.options.Timeout)
		defer cancel()
	}

	var err error
	if failed || t.unlisted || t.RemoveAll(ctx, t.dir) != nil {
		err = t.removeWritten(ctx)
	}
	if err == nil {
		err = t.expect(ctx, http.MethodHead, keptFile, isAbsent, "404 after its deletion")
	}
	if err != nil {
		err = fmt.Errorf("%w. Delete the test folder %s yourself", err, t.dir)
	}
	if t.slowed.Load() {
		timeutil.Sleep(ctx, busyRest)
	}
	return append(findings, CheckResult{Test: "cleaning up", Err: err})
}

// removeWritten deletes each file and folder in t.written with a separate request, children first.
func (t *trial) removeWritten(ctx context.Context) (failure error) {
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(t.written))) {
		status, err := t.status(ctx, request{method: http.MethodDelete, path: path})
		if err != nil {
			return err
		}
		if failure == nil && isOutage(status) {
			failure = t.failure(http.MethodDelete, path[len(t.dir):], "204 or 404", unexpected(http.MethodDelete, status))
		}
	}
	return failure
}

// expect sends a request without a body for a name in the scratch folder, and checks the status with the ok function. The "want"
// argument describes the expected statuses, for the error message.
func (t *trial) expect(ctx context.Context, method, name string, ok func(status int) bool, want string) error {
	status, err := t.status(ctx, request{method: method, path: t.dir + name})
	if err == nil && !ok(status) {
		err = errors.New(strings.TrimSpace(fmt.Sprintf("got %d %s", status, http.StatusText(status))))
	}
	return t.failure(method, name, want, err)
}

// The failure method wraps err with the request and the expected response. It returns nil if err is nil.
func (f folder) failure(method, name, want string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: expected %s, but %w", method, f.urlOf(f.dir+name).EscapedPath(), want, err)
}
