package files

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const (
	// These constants set how long a test result is cached. The result is kept only in memory, because a restart often comes with
	// a change of upstream. A failure expires quickly, so that the gate notices a repair without a restart.
	keepPassedTest = 7 * 24 * time.Hour
	keepFailedTest = time.Minute

	// holderWaitTimeout is how long a holder's request waits for a running test. The wallet then retries the request.
	holderWaitTimeout = 5 * time.Second
)

var errFailedTest = errors.New("the upstream has failed the gate's test")

// UpstreamTester tests the upstream before the gate relies on its listings and deletions, and caches the result. A move copies
// only the listed files, so an incomplete listing would leave files behind.
type UpstreamTester struct {
	log      *slog.Logger
	requests chan testRequest
	stopped  chan struct{}
	failed   atomic.Bool // the last test has failed
}

type testRequest struct {
	folder string     // the folder about to be moved or deleted, or empty
	result chan error // buffered, so that sending never blocks
}

// NewUpstreamTester returns a tester, which handles requests only while UpstreamFolders.RunUpstreamTester is running.
func NewUpstreamTester(log *slog.Logger) *UpstreamTester {
	return &UpstreamTester{log: log, requests: make(chan testRequest), stopped: make(chan struct{})}
}

// RunUpstreamTester tests the upstream whenever a result is needed, until ctx is cancelled. A test continues even if the request
// that started it ends.
func (u UpstreamFolders) RunUpstreamTester(ctx context.Context) {
	defer close(u.Tester.stopped)

	memory := cachedTest{paging: upstream.QuickPagingFiles}
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-u.Tester.requests:
			r.result <- u.cachedOrNewResult(ctx, &memory, r.folder)
		}
	}
}

// cachedTest is the result of the last upstream test.
type cachedTest struct {
	result error
	tested time.Time
	keep   time.Duration
	// The field "paging" is how many files the test uses to check that listings are complete. It never decreases, so that a quick
	// test with few files cannot clear the failure of a full test.
	paging int
}

// cachedOrNewResult returns the cached result if it is valid for this folder, and otherwise runs the test. For a small folder it
// runs only the quick test, because the full test can outlast a wallet's request.
func (u UpstreamFolders) cachedOrNewResult(ctx context.Context, m *cachedTest, folder string) error {
	current := u.Now().Sub(m.tested).Abs() < m.keep
	if current && m.result != nil {
		return m.result
	}
	if folder != "" && m.paging < upstream.FullPagingFiles && u.Vault.FileCountForPagingTest(ctx, folder) > m.paging {
		m.paging = upstream.FullPagingFiles
		current = false
	}

	if !current {
		m.keep, m.result = u.runTest(ctx, folder, m.paging)
		m.tested = u.Now()
	}
	return m.result
}

// runTest tests the upstream, and returns how long the result may be cached. An outage is not cached, because it says nothing
// about the upstream's behaviour.
func (u UpstreamFolders) runTest(ctx context.Context, folder string, paging int) (keep time.Duration, _ error) {
	// Check for data loss first. The test may create a customer's folder, which would hide that the upstream has lost its disk.
	if err := u.verify(ctx); err != nil {
		return 0, err
	}

	err := u.Vault.VerifyListAndDelete(ctx, folder, paging)
	if err == nil || errors.Is(err, upstream.ErrNoListing) {
		u.Tester.failed.Store(false)
		// Cache ErrNoListing only briefly. The upstream's listings may be enabled at any time, and the test is cheap to repeat.
		if err != nil {
			return keepFailedTest, err
		}
		return keepPassedTest, nil
	}
	if outage := u.Vault.Ping(ctx); outage != nil {
		return 0, wrapUpstreamError(outage)
	}

	// The test could not write its files. Do not cache that: the next request may find free space, or name a writable folder.
	if errors.Is(err, upstream.ErrNoScratch) {
		u.Tester.log.Warn("cannot test the upstream", "error", err)
		return 0, err
	}

	u.Tester.log.Error("the upstream has failed the gate's test: run dcann gate check", "error", err)
	u.Tester.failed.Store(true)
	return keepFailedTest, fmt.Errorf("%w: %w", errFailedTest, err)
}

// testResult waits for the result of the upstream test. The optional path is the folder that is about to be moved or deleted. Use
// isVerdict to interpret the error.
func (u UpstreamFolders) testResult(ctx context.Context, path string) error {
	r := testRequest{result: make(chan error, 1)}
	if path != "" {
		folder, err := rows.Query(ctx, u.Store, func(t *rows.Txn) string { return t.UpstreamFolderName(path) })
		if err != nil {
			return err
		}
		r.folder = folder + "/"
	}

	select {
	case u.Tester.requests <- r:
	case <-u.Tester.stopped:
		return context.Canceled
	case <-ctx.Done():
		return context.Cause(ctx)
	}

	select {
	case err := <-r.result:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// isVerdict reports whether an error from testResult describes the upstream's behaviour. Any other error means that the test did
// not finish.
func isVerdict(err error) bool {
	return errors.Is(err, errFailedTest) || errors.Is(err, upstream.ErrNoListing) || errors.Is(err, upstream.ErrNoScratch)
}

var (
	errTestRunning = &grant.Error{Reason: vault.Testing, RetryAfter: 5 * time.Second,
		Detail: "the vault is testing its storage before it moves or deletes a folder: try again in a minute"}
	errUnsafeMove = grant.Errorf(vault.UnsafeStorage, "this vault cannot move or delete a folder safely, "+
		"because its storage has failed the gate's test: ask its provider to run dcann gate check. The folder was kept")
	errUntested = grant.Errorf(vault.UnsafeStorage, "this vault cannot test whether it has listed all files, "+
		"because its storage is full or refuses writes: ask its provider to run dcann gate check. The folder was kept")
)

// CheckMoveAllowed returns an error for the holder if the upstream has failed the gate's test. folderPath names the holder's
// folder, and is empty if the holder has no folder yet. If the upstream is too full to be tested, a move away from it is still
// allowed, because the gate then keeps the old folder.
func (u UpstreamFolders) CheckMoveAllowed(ctx context.Context, folderPath string) error {
	err := u.resultForHolder(ctx, folderPath)
	switch {
	case errors.Is(err, upstream.ErrNoListing):
		return grant.Errorf(vault.UnsafeStorage, "this vault cannot take part in a move, because its storage lists no folders")
	case errors.Is(err, upstream.ErrNoScratch):
		return nil
	}
	return err
}

// CheckDeletionAllowed is like CheckMoveAllowed, but for a holder's deletion of a folder.
//
// If the upstream is too full to be tested, an ordinary deletion is allowed. A deletion that ends a move is refused, because a
// move relies on complete listings. If the upstream has no listings at all, any deletion is allowed, because no move can have
// relied on listings.
func (u UpstreamFolders) CheckDeletionAllowed(ctx context.Context, folder rows.Folder) error {
	err := u.resultForHolder(ctx, folder.Path)
	switch {
	case errors.Is(err, upstream.ErrNoScratch) && folder.To != nil:
		return errUntested
	case errors.Is(err, upstream.ErrNoScratch), errors.Is(err, upstream.ErrNoListing):
		return nil
	}
	return err
}

func (u UpstreamFolders) resultForHolder(ctx context.Context, path string) error {
	if u.Vault == nil {
		return nil
	}

	ctx, cancel := context.WithTimeoutCause(ctx, holderWaitTimeout, errTestRunning)
	defer cancel()
	err := u.testResult(ctx, path)
	if errors.Is(err, errFailedTest) {
		return errUnsafeMove
	}
	return err
}
