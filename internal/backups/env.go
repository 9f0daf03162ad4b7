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

// Env is what every backup and restore needs from its caller.
type Env struct {
	Now    func() time.Time
	Say    func(format string, args ...any) // reports a warning or progress; it must be safe for concurrent use
	Bucket s3.Options
	Retry  *time.Duration // how long to wait for an unavailable bucket; nil means the job's default

	Timeout time.Duration // how long a bucket may stay silent in one attempt; 0 means the job's default

	listLimit time.Duration // how long listing a directory may take; 0 means stallLimit
}

// WithDefaultRetry returns e with Retry set to retry, unless it is already set.
func (e Env) WithDefaultRetry(retry time.Duration) Env {
	e.Retry = cmp.Or(e.Retry, &retry)
	return e
}

// Usagef returns an error for a mistake in the options.
func Usagef(format string, args ...any) error {
	return errtag.UsageError{Err: fmt.Errorf(format, args...)}
}

// WaitUntil waits until t, for at most two seconds, or until ctx is done. Files are dated in whole seconds, and a restore
// orders them by date. A fast command therefore waits, so that the next command's file does not get too early a date.
func (e Env) WaitUntil(ctx context.Context, t time.Time) {
	const limit = 2 * time.Second // the clock may have been set back
	timeutil.Sleep(ctx, min(t.Sub(e.Now()), limit))
}
