package backups

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/internal/timeutil"
)

// This file decides whether a request to a bucket is retried, and for how long. The S3 client itself never retries.

// Defaults for --retry, which is how long a command waits for an unavailable bucket.
const (
	LongRetry  = 5 * time.Minute  // for a full backup or a restore
	ShortRetry = 30 * time.Second // for a job that runs each minute
	minRetry   = 2 * time.Second  // for any other command; also the minimum for --retry
)

// The backoff between attempts doubles from minPause to maxPause.
const (
	minPause = 250 * time.Millisecond
	maxPause = 5 * time.Second
)

// stallTimeout returns how long an attempt may stall without transferring a byte.
func (b *bucket) stallTimeout() time.Duration {
	return cmp.Or(b.env.Timeout, min(max(b.retryFor, ShortRetry), time.Minute))
}

// isTransient reports whether the same request may succeed later. The service's error code takes precedence over the
// HTTP status, because S3 sends some errors with status 200 or 400.
func isTransient(err error) bool {
	refusal := minio.ToErrorResponse(err)
	switch refusal.Code {
	case "InternalError", "ServiceUnavailable", "SlowDown", "SlowDownRead", "SlowDownWrite", "RequestTimeout", "IncompleteBody",
		"OperationAborted", "Throttling", "ThrottlingException", "RequestLimitExceeded", "RequestThrottled":
		return true
	}
	switch refusal.StatusCode {
	case http.StatusRequestTimeout:
		return true
	case http.StatusNotImplemented, http.StatusInsufficientStorage:
		return false
	}

	_, badCertificate := errors.AsType[*tls.CertificateVerificationError](err)
	if badCertificate || errors.Is(err, http.ErrSchemeMismatch) || errors.Is(err, context.Canceled) {
		return false
	}
	cutOff := errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF)
	return cutOff || stall.IsUnresponsiveError(err) || s3.IsUnavailable(err)
}

// The method retry repeats a request while the service is unavailable. The request must call the "alive" callback to show
// progress. An attempt times out if the time limit passes without such a call.
func (b *bucket) retry(ctx context.Context, limit time.Duration, request func(_ context.Context, alive func()) error) error {
	wait := outage{bucket: b}
	return wait.retry(ctx, limit, request)
}

// retry is like bucket.retry, but lets the request reset the retry period by calling o.end when it makes progress.
func (o *outage) retry(ctx context.Context, limit time.Duration, request func(_ context.Context, alive func()) error) error {
	redirected := false
	for {
		watched, cancel := context.WithCancel(ctx)
		watchdog := time.AfterFunc(limit, cancel)
		err := request(watched, func() { watchdog.Reset(limit) })
		if err != nil && watched.Err() != nil && ctx.Err() == nil {
			err = stall.UnresponsiveError(limit)
		}
		watchdog.Stop()
		cancel()

		// If backup-region is not set, the client may learn the region only from an error response, so retry once. Requests that
		// bypass this function need no such retry: every command starts with a listing, so the client already knows the region.
		namesRegion := o.bucket.client.Region == "" && minio.ToErrorResponse(err).Region != ""
		if namesRegion && !redirected && !isTransient(err) {
			redirected = true
			continue
		}
		if !isTransient(err) || !o.pause(ctx, err) {
			return err
		}
	}
}

// An outage tracks the consecutive failures of one request.
type outage struct {
	bucket    *bucket
	began     time.Time
	nextPause time.Duration
	announced bool
}

// The method end resets the retry period, so that the next failure starts a new period.
func (o *outage) end() { o.began = time.Time{} }

// The method pause waits before the next attempt. It returns false if the retry period is over or ctx is done.
func (o *outage) pause(ctx context.Context, failure error) bool {
	if o.began.IsZero() {
		silent, _ := errors.AsType[stall.UnresponsiveError](failure)
		o.began = time.Now().Add(-time.Duration(silent))
		o.nextPause = minPause
	}

	b := o.bucket
	left := b.retryFor - time.Since(o.began)
	if left <= 0 {
		return false
	}
	if time.Since(o.began) > minRetry && !o.announced {
		o.announced = true
		b.env.Say("%s is unavailable: %s. Trying again for %s", b.path(""), reasonOf(failure), left.Round(time.Second))
	}

	if !timeutil.Sleep(ctx, min(o.nextPause, left)) {
		return false
	}
	o.nextPause = min(2*o.nextPause, maxPause)
	return true
}
