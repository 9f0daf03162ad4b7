package stall

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

// slowReader is a reader that takes some time for each read, unless its context ends.
type slowReader struct {
	io.Reader
	ctx   context.Context
	pause time.Duration
}

func (s slowReader) Read(p []byte) (int, error) {
	select {
	case <-time.After(s.pause):
		return s.Reader.Read(p)
	case <-s.ctx.Done():
		return 0, context.Cause(s.ctx)
	}
}

// slowEcho is a transport that echoes the request's body. Its value is the pause before each byte that it reads or sends.
type slowEcho time.Duration

func (e slowEcho) RoundTrip(r *http.Request) (*http.Response, error) {
	text, err := io.ReadAll(slowReader{iotest.OneByteReader(r.Body), r.Context(), time.Duration(e)})
	back := slowReader{iotest.OneByteReader(strings.NewReader(string(text))), r.Context(), time.Duration(e)}
	return &http.Response{Body: io.NopCloser(back)}, err
}

// The timeout is a minute. The caller's own pauses of an hour must not count towards it.
func TestIdleTimeoutExcludesTimeSpentByCaller(t *testing.T) {
	for serverPause, passes := range map[time.Duration]bool{59 * time.Second: true, 61 * time.Second: false} {
		synctest.Test(t, func(t *testing.T) {
			pipe := func(r io.Reader) io.Reader { return slowReader{r, t.Context(), time.Hour} }
			r, _ := http.NewRequestWithContext(t.Context(), http.MethodPut, "/", pipe(strings.NewReader("shoes")))
			var text []byte
			answer, err := IdleTimeoutTransport{Next: slowEcho(serverPause), Limit: time.Minute, StallError: UnresponsiveError(time.Minute)}.RoundTrip(r)
			if err == nil {
				defer answer.Body.Close()
				text, err = io.ReadAll(pipe(answer.Body))
			}

			completed := err == nil && string(text) == "shoes"
			if completed != passes || !passes && !IsUnresponsiveError(err) {
				t.Errorf("server pauses for %v: got %q, %v; want a complete transfer: %t", serverPause, text, err, passes)
			}
		})
	}
}
