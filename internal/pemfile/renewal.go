package pemfile

import (
	"errors"
	"os"
	"time"
)

const (
	renewalTimeout = 5 * time.Second // how long a starting server waits for a renewal to end
	renewalPoll    = 100 * time.Millisecond
)

// AwaitRenewal calls load, which reads the files, and returns its last error. It is for a starting server, which has no
// old certificate to go on with.
//
// A renewal replaces one file after the other, and cp empties each before it writes. So for a few seconds, load is called
// again while it finds a mismatched pair or an empty file. Any other error is returned at once.
func AwaitRenewal(load func() error, files ...string) error {
	deadline := time.Now().Add(renewalTimeout)
	for {
		err := load()
		halfRenewed := errors.Is(err, ErrMismatch) || errors.Is(err, errEmpty)
		if !halfRenewed || !canReadAgain(files) || !time.Now().Before(deadline) {
			return err
		}
		time.Sleep(renewalPoll)
	}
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
