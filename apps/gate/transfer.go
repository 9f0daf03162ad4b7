package gate

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"os"
	"syscall"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/uploads"
	"github.com/dcann/dcann/registry/vault"
)

// smallFile is the size up to which a single write of headers and content is cheaper than sendfile(2).
const smallFile = 16 << 10

// transfer is the http.ResponseWriter through which a file or a listing is sent to a client.
//
// A company's read must leave a signed receipt, so a successful response is held back until transfer.begin has stored that
// receipt. Between chunks, transfer rechecks the access (CheckAccessIfDue), and stops if the grant was revoked. It turns every
// error status into a Go error, so that the router responds in the gate's own error format.
type transfer struct {
	// The embedded call holds the request and the real ResponseWriter (w). It also records the status and the number of bytes
	// sent.
	*call
	uploads.TransferMonitor // decides when the next check is due
	// The callback "begin" runs before a successful response is sent, for example to store a receipt. It may be nil.
	begin func() error
	err   error // the first failure; nothing is sent after it
}

func (t *transfer) Header() http.Header { return t.w.Header() }

// renew extends the connection's write deadline.
func (t *transfer) renew(deadline time.Time) error {
	return http.NewResponseController(t.w).SetWriteDeadline(deadline)
}

func (t *transfer) WriteHeader(status int) {
	if t.status != 0 || t.err != nil || status < http.StatusOK {
		return
	}

	success := status/100 == 2 || status == http.StatusNotModified
	// 412 and 416 reveal a file's modification time and size, so they need a receipt just as a successful read does.
	reveals := success || status == http.StatusPreconditionFailed || status == http.StatusRequestedRangeNotSatisfiable
	if reveals && t.begin != nil {
		t.err = t.CheckAccessIfDue(t.renew)
		if t.err == nil {
			t.err = t.begin()
		}
	}

	if !success {
		t.err = cmp.Or(t.err, files.ErrorForBackendStatus(status))
	} else if t.err == nil {
		t.resetHeader() // set the gate's security headers again, in case a storage server's headers replaced them
		t.Header()["Cache-Control"] = revalidate
		_ = t.writeStatus(status)
	}
}

var revalidate = []string{"private, no-cache"}

// mayWrite writes the header if necessary, runs the checks that are due, and reports whether the transfer may continue.
func (t *transfer) mayWrite() bool {
	t.WriteHeader(http.StatusOK)
	if t.err == nil {
		t.err = t.CheckAccessIfDue(t.renew)
	}
	return t.err == nil
}

func (t *transfer) Write(b []byte) (int, error) {
	if !t.mayWrite() {
		return 0, t.err
	}

	n, err := t.w.Write(b)
	t.AddTransferred(int64(n))
	t.sent += int64(n)
	if err != nil {
		t.err = uploads.ErrClientGone
	}
	return n, err
}

// ReadFrom lets the kernel send a file, one chunk at a time. http.ServeContent calls it with a limited reader.
func (t *transfer) ReadFrom(r io.Reader) (sent int64, _ error) {
	rest, limited := r.(*io.LimitedReader)
	if !limited || rest.N <= smallFile {
		return io.Copy(struct{ io.Writer }{t}, r) // the wrapper hides ReadFrom, so that io.Copy does not call this method again
	}

	for rest.N > 0 && t.mayWrite() {
		n, err := io.CopyN(t.w, rest.R, min(rest.N, uploads.ChunkBytes))
		sent += n
		rest.N -= n
		t.AddTransferred(n)
		t.sent += n

		t.err = err
		if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, os.ErrDeadlineExceeded) {
			t.err = uploads.ErrClientGone
		}
	}
	return sent, t.err
}

// The method result takes the error from the code that wrote to t. It returns why the response is incomplete, or nil.
func (t *transfer) result(err error) error {
	if t.err != nil {
		err = t.err
	}

	// If nothing was sent yet, an error response follows. It must not reveal the headers that describe the file.
	if err != nil && t.status == 0 {
		size := t.Header()["Content-Range"]
		clear(t.Header())
		t.resetHeader()

		// A 416 may state the file's size (RFC 9110, section 15.5.17), because WriteHeader has already stored a receipt for this
		// response.
		if size != nil && errors.Is(err, vault.BadRange) {
			t.Header()["Content-Range"] = size
		}
	}
	return err
}
