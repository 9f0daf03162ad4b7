package gate

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"syscall"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// A file passes in parts. Between two parts the gate looks whether the grant has ended, and gives the
// connection more time.
const (
	partBytes = 256 << 10
	partPause = 100 * time.Millisecond // after which a shorter part counts as whole
	partTime  = time.Minute            // for one part
)

// smallFile is the size up to which one write of header and content is cheaper than the kernel's help.
const smallFile = 16 << 10

var errClientGone = errors.New("the client has gone")

// watcher cuts a transfer that is no longer allowed.
type watcher struct {
	ended   func() error // for each part: has the grant ended? nil for a holder
	allowed func() error // each second: the whole check again

	checked, rechecked time.Time
	passed             int64 // bytes since checked
}

func (w *watcher) watch(ended, allowed func() error) {
	now := time.Now()
	*w = watcher{ended: ended, allowed: allowed, checked: now, rechecked: now}
}

// pass is called before more bytes pass. It calls renew with a new deadline for each part.
func (w *watcher) pass(renew func(time.Time) error) error {
	now := time.Now()
	if w.passed < partBytes && now.Sub(w.checked) < partPause {
		return nil
	}
	w.passed, w.checked = 0, now
	_ = renew(now.Add(partTime)) // not every server has deadlines
	switch {
	case now.Sub(w.rechecked) >= time.Second:
		w.rechecked = now
		return w.allowed()
	case w.ended != nil:
		return w.ended()
	}
	return nil
}

// transfer is the http.ResponseWriter for files and listings. It lets no byte and no header of a successful
// answer out before begin has returned nil. It turns every failure into an error, for a problem document.
type transfer struct {
	*call
	watcher
	begin func() error // nil for a holder
	err   error
}

func (t *transfer) Header() http.Header { return t.w.Header() }

func (t *transfer) renew(deadline time.Time) error {
	return http.NewResponseController(t.w).SetWriteDeadline(deadline)
}

func (t *transfer) WriteHeader(status int) {
	if t.status != 0 || t.err != nil || status < http.StatusOK {
		return
	}
	success := status/100 == 2 || status == http.StatusNotModified
	if success || status == http.StatusPreconditionFailed || status == http.StatusRequestedRangeNotSatisfiable {
		if t.begin != nil { // these two tell a file's time and size, so they need a receipt too
			if t.err = t.pass(t.renew); t.err == nil {
				t.err = t.begin()
			}
		}
	}
	if !success {
		t.err = cmp.Or(t.err, failureOf(status))
	} else if t.err == nil {
		t.resetHeader() // a vault behind the gate must not weaken them
		t.Header()["Cache-Control"] = revalidate
		_ = t.empty(status)
	}
}

var revalidate = []string{"private, no-cache"}

func failureOf(status int) error {
	reason := vault.ReasonOf(status)
	if status/100 == 4 {
		reason = cmp.Or(reason, vault.Invalid)
	}
	if reason == "" || reason == vault.Unauthorised {
		return fmt.Errorf("%w: it answered %d", vault.UpstreamFailed, status)
	}
	return grant.Errorf(reason, "the vault answers for this file: %s", http.StatusText(status))
}

// mayWrite is called before each write.
func (t *transfer) mayWrite() bool {
	if t.WriteHeader(http.StatusOK); t.err == nil {
		t.err = t.pass(t.renew)
	}
	return t.err == nil
}

func (t *transfer) Write(b []byte) (int, error) {
	if !t.mayWrite() {
		return 0, t.err
	}
	n, err := t.w.Write(b)
	if t.passed += int64(n); err != nil {
		t.err = errClientGone
	}
	return n, err
}

// ReadFrom lets the kernel send a file, part by part. http.ServeContent calls it with a limited reader.
func (t *transfer) ReadFrom(r io.Reader) (sent int64, _ error) {
	rest, limited := r.(*io.LimitedReader)
	if !limited || rest.N <= smallFile {
		return io.Copy(struct{ io.Writer }{t}, r)
	}
	for rest.N > 0 && t.mayWrite() {
		n, err := io.CopyN(t.w, rest.R, min(rest.N, partBytes))
		sent, rest.N, t.passed = sent+n, rest.N-n, t.passed+n
		if t.err = err; errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, os.ErrDeadlineExceeded) {
			t.err = errClientGone
		}
	}
	return sent, t.err
}

// result returns why the answer is not whole, or nil. err is that of whatever has written to t.
func (t *transfer) result(err error) error {
	if t.err != nil {
		err = t.err
	}
	if err != nil && t.status == 0 { // the headers tell of the file
		clear(t.Header())
		t.resetHeader()
	}
	return err
}
