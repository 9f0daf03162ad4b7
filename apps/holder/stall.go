package holder

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// stallGuard is an http.RoundTripper with an idle timeout. It cancels a request if the gate neither accepts nor sends
// any data for the duration limit. The total transfer time is unlimited, and time spent waiting for the local side,
// such as a pipe, does not count.
type stallGuard struct {
	next    http.RoundTripper
	limit   time.Duration
	setting string // the name of the setting for limit, for the error message
}

func (g stallGuard) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	stalled := func() { cancel(fmt.Errorf("no data was transferred for %v (%s)", g.limit, g.setting)) }

	sending := time.AfterFunc(g.limit, stalled)
	r = r.WithContext(ctx)
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = upload{r.Body, sending, g.limit}
	}
	answer, err := g.next.RoundTrip(r)
	sending.Stop()
	if err != nil {
		cancel(err)
		return nil, context.Cause(ctx)
	}

	receiving := time.AfterFunc(g.limit, stalled)
	receiving.Stop()
	answer.Body = download{answer.Body, receiving, g.limit, r.URL.Host, cancel}
	return answer, nil
}

// upload wraps a request body. Its idle timer runs between reads, while the gate accepts the data.
type upload struct {
	io.ReadCloser
	timer *time.Timer
	limit time.Duration
}

func (u upload) Read(p []byte) (int, error) {
	u.timer.Stop()
	defer u.timer.Reset(u.limit)
	return u.ReadCloser.Read(p)
}

// download wraps a response body. Its idle timer runs during reads.
type download struct {
	body   io.ReadCloser
	timer  *time.Timer
	limit  time.Duration
	host   string
	cancel context.CancelCauseFunc
}

func (d download) Read(p []byte) (int, error) {
	d.timer.Reset(d.limit)
	defer d.timer.Stop()
	n, err := d.body.Read(p)
	if err != nil && err != io.EOF {
		err = grant.Errorf(vault.Unreachable, "the response from the vault at %s was cut off: %v", d.host, err)
	}
	return n, err
}

func (d download) Close() error {
	defer d.cancel(nil)
	return d.body.Close()
}
