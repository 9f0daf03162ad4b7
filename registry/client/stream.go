package client

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// silence is the error of a stream that was given up because nothing came for this long.
type silence time.Duration

func (s silence) Error() string { return "silent for " + time.Duration(s).String() }

// stream makes the request once and calls each with every line of the answer that is not empty. It gives up a
// stream that is silent for longer than Options.Timeout. A live one may be silent for at least two
// heartbeats.
func (c *Client) stream(ctx context.Context, r call, each func(line []byte) error) error {
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	bound := func(d time.Duration) *time.Timer { return time.AfterFunc(d, func() { giveUp(silence(d)) }) }

	r.base = c.Base()
	opening := bound(c.options.Timeout)
	res, err := c.open(ctx, r)
	opening.Stop()
	if err != nil {
		return givenUp(ctx, r, err)
	}
	defer res.Body.Close()
	if r.writes {
		c.wrote(res.Header)
	}
	noteFreshness(ctx, res.Header)
	patience := c.options.Timeout
	if r.opened != nil {
		r.opened()
	}
	if r.live {
		patience = max(patience, 2*wire.Heartbeat)
	}
	lines := bufio.NewReaderSize(res.Body, 64<<10)
	return givenUp(ctx, r, eachLine(r, res, func() ([]byte, error) {
		defer bound(patience).Stop() // the time that each takes does not count
		return lines.ReadSlice('\n')
	}, each))
}

// eachLine calls each with every line of an answer that is not empty. next reads a line, or as much of it as
// fits into the buffer.
func eachLine(r call, res *http.Response, next func() ([]byte, error), each func(line []byte) error) error {
	var long []byte // the beginning of a line that is longer than the buffer
	for {
		part, err := next()
		if len(long)+len(part) > maxLine {
			return registry.Errorf(registry.Unverifiable, "a line of the registry's answer is longer than %d bytes", maxLine)
		}
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			long = append(long, part...)
			continue
		case errors.Is(err, io.EOF):
			if len(long)+len(part) > 0 {
				return registry.Errorf(registry.Unavailable, "registry %s: the answer ended in the middle of a line", r.base)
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
		if line = trimLine(line); len(line) == 0 {
			continue
		}
		if line[0] != '{' && !wire.IsMediaType(res.Header.Get("Content-Type"), r.accept) {
			return noRegistryf("%s", notARegistry(r, res, nil))
		}
		if err := each(line); err != nil {
			return err
		}
	}
}

// givenUp returns err. If the stream was given up because it was silent, it returns an error that says so
// instead.
func givenUp(ctx context.Context, r call, err error) error {
	if silent, ok := errors.AsType[silence](context.Cause(ctx)); ok && err != nil {
		return noAnswer{registry.Errorf(registry.Unavailable, "registry %s: %v", r.base, silent)}
	}
	return err
}

func trimLine(line []byte) []byte {
	for len(line) > 0 && (line[len(line)-1] == '\n' || line[len(line)-1] == '\r') {
		line = line[:len(line)-1]
	}
	return line
}
