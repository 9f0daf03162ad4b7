package program

import (
	"errors"
	"syscall"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// The exit codes. Scripts depend on them.
const (
	ExitOK          = 0
	ExitRefused     = 1 // the request was rejected, or something is broken: see the message
	ExitUsage       = 2 // the command line or the configuration is wrong; nothing was done
	ExitUnavailable = 3 // a registry or vault is unreachable or temporarily unavailable; safe to retry
)

// limitedLookup tags the error of a rate-limited lookup.
var limitedLookup = errtag.New("It is safe to repeat the command later.")

// MarkQuotaErrorRetryable makes a Quota error exit with ExitUnavailable instead of ExitRefused. Use it only for the error of a
// read-only command, which is safe to repeat.
func MarkQuotaErrorRetryable(err error) error {
	if errors.Is(err, registry.Quota) {
		return limitedLookup.Wrap(err)
	}
	return err
}

// ExitCode returns the exit code of a command that ended with err.
func ExitCode(err error) int {
	var usage errtag.UsageError
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &usage):
		return ExitUsage
	case errors.Is(err, registry.Unavailable), errors.Is(err, registry.Stale), vault.Temporary(err), errors.Is(err, limitedLookup):
		return ExitUnavailable
	}
	return ExitRefused
}

// ClassifyConfigError turns an error of kind Invalid into a usage error, because the same command would fail again. A full disk
// becomes Unavailable, because the same command succeeds once there is space. Other errors stay as they are.
func ClassifyConfigError(err error) error {
	switch {
	case errors.Is(err, registry.Invalid):
		return errtag.Usage(err)
	case errors.Is(err, syscall.ENOSPC) && !errors.Is(err, registry.Unavailable):
		return registry.Errorf(registry.Unavailable, "%v", err)
	}
	return err
}
