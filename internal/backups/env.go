package backups

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/internal/timeutil"
)

// Env holds the settings and dependencies that all backups and restores share.
type Env struct {
	Now    func() time.Time
	Say    func(format string, args ...any) // reports a warning or progress; it must be safe for concurrent use
	Bucket s3.Options
	Retry  *time.Duration // how long to wait for an unavailable bucket; nil means the job's default

	Timeout time.Duration // how long a bucket request may stall; 0 means the job's default

	listLimit time.Duration // how long listing a directory may take; 0 means stallLimit
}

// WithDefaultRetryPeriod returns e with Retry set to retryFor, unless it is already set.
func (e Env) WithDefaultRetryPeriod(retryFor time.Duration) Env {
	e.Retry = cmp.Or(e.Retry, &retryFor)
	return e
}

// Usagef returns an errtag.UsageError, which reports a mistake in the operator's options.
func Usagef(format string, args ...any) error {
	return errtag.UsageError{Err: fmt.Errorf(format, args...)}
}

// WaitUntil sleeps until t, for at most two seconds, or until ctx is done. Files are dated in whole seconds, and a restore orders
// them by date. A command therefore waits until the date of its file, so that the next command's file cannot be dated earlier.
func (e Env) WaitUntil(ctx context.Context, t time.Time) {
	const limit = 2 * time.Second // limit the wait, because the clock may have been set back
	timeutil.Sleep(ctx, min(t.Sub(e.Now()), limit))
}
