package client

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// stream makes the request once, and passes every non-empty response line to the callback. It aborts a stream that is idle for
// longer than Options.Timeout. For a live stream, that timeout is at least two heartbeat intervals.
func (c *Client) stream(ctx context.Context, nodes *failover, r call, f form, each func(line []byte) error) error {
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	res, err := nodes.request(ctx, r, func(try context.Context, r call) (answer, error) { return c.openStream(ctx, try, r) })
	if err != nil {
		return err
	}
	defer res.Body.Close()
	r.base = nodes.urls[nodes.last]
	r.form = f

	if r.writes != nil {
		c.recordWrite(res.Header)
	}
	noteFreshness(ctx, res.Header)
	if r.opened != nil {
		r.opened()
	}

	timeout := c.options.Timeout
	if r.live {
		timeout = max(timeout, 2*wire.Heartbeat)
	}
	lines := bufio.NewReaderSize(res.Body, 64<<10)
	next := func() ([]byte, error) {
		timer := stallTimer(timeout, giveUp) // time spent in the callback does not count as idle
		defer timer.Stop()
		return lines.ReadSlice('\n')
	}
	err = eachLine(r, res.Response, next, each)
	return explainStall(ctx, r, err)
}

// openStream opens a stream that lasts until ctx ends. The context named "try" limits only the wait for the response headers.
func (c *Client) openStream(ctx, try context.Context, r call) (answer, error) {
	ctx, giveUp := context.WithCancelCause(ctx)
	timer := stallTimer(c.options.Timeout, giveUp)
	defer timer.Stop()

	detach := context.AfterFunc(try, func() { giveUp(try.Err()) })
	res, err := c.open(ctx, r)
	if !detach() && err == nil {
		res.Body.Close()
		return answer{}, unreachable(r.base, try.Err())
	}
	return answer{Response: res}, explainStall(ctx, r, err)
}

func stallTimer(d time.Duration, giveUp context.CancelCauseFunc) *time.Timer {
	return time.AfterFunc(d, func() { giveUp(stall.UnresponsiveError(d)) })
}

// eachLine passes every non-empty response line to the callback. The function "next" reads a line, or as much of it as fits into
// the buffer.
func eachLine(r call, res *http.Response, next func() ([]byte, error), each func(line []byte) error) error {
	var long []byte // the beginning of a line that is longer than the buffer
	checked := false
	for {
		part, err := next()
		if !checked && (len(bytes.TrimRight(part, "\r\n")) > 0 || errors.Is(err, io.EOF)) {
			if err := r.checkForm(res, part); err != nil {
				return err
			}
			checked = true
		}

		if len(long)+len(part) > maxLine {
			return registry.Errorf(registry.Unverifiable, "a line of the registry's answer is longer than %d bytes", maxLine)
		}
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			long = append(long, part...)
			continue
		case errors.Is(err, io.EOF):
			if len(long)+len(part) > 0 {
				return registry.Errorf(registry.Unavailable, "registry %s: the answer ended in the middle of a line", outbound.RedactURL(r.base))
			}
			return nil
		case err != nil:
			return unreachable(r.base, err)
		}

		line := part
		if len(long) > 0 {
			line = append(long, part...)
			long = long[:0]
		}
		line = bytes.TrimRight(line, "\r\n")
		if len(line) == 0 {
			continue
		}
		if err := each(line); err != nil {
			return err
		}
	}
}

// explainStall returns a timeout error if the stream was aborted for being idle. Otherwise it returns err.
func explainStall(ctx context.Context, r call, err error) error {
	if silent, ok := errors.AsType[stall.UnresponsiveError](context.Cause(ctx)); ok && err != nil {
		return noAnswerf(cause.Timeout, "registry %s: %v", outbound.RedactURL(r.base), silent)
	}
	return err
}
