package pemfile

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/dcann/dcann/internal/retry"
)

const (
	renewalTimeout = 5 * time.Second // how long a starting server waits for a renewal to finish
	renewalPoll    = 100 * time.Millisecond
)

// RetryLoadDuringRenewal calls the "load" callback to read the files, and waits for any certificate renewal in progress to
// finish. Servers use it at startup, when they have no previous certificate to fall back on.
//
// A renewal replaces the files one at a time, and "cp" truncates each file before writing it. The function therefore retries
// while the certificate and key do not match, or while a file is empty. It gives up after a few seconds, and returns the last
// error. Errors with any other cause are returned at once.
func RetryLoadDuringRenewal(load func() error, files ...string) error {
	halfRenewed := func(err error) (bool, time.Duration) {
		return (errors.Is(err, ErrKeyMismatch) || errors.Is(err, errEmpty)) && canReadAgain(files), 0
	}
	return retry.Run(context.Background(), retry.Policy{For: renewalTimeout, First: renewalPoll, If: halfRenewed}, load)
}

// canReadAgain reports whether all files are regular. Opening a pipe for the second time may block forever.
func canReadAgain(files []string) bool {
	for _, path := range files {
		info, err := os.Stat(path)
		if err != nil || !info.Mode().IsRegular() {
			return false
		}
	}
	return true
}
