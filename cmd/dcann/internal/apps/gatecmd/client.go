package gatecmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/silence"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// retryPause is the pause between two tries to reach a gate.
const retryPause = 200 * time.Millisecond

// operator calls a running gate at its operator's socket.
type operator struct {
	*program.Session
	socket string
}

// dial connects to the socket. While no gate listens, it tries again for as long as --retry says.
func (o *operator) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	for end := time.Now().Add(o.Retry); ; {
		conn, err := outbound.Dial(new(net.Dialer), ctx, "unix", o.socket)
		if err == nil || time.Now().After(end) {
			return conn, err
		}
		if !timeutil.Sleep(ctx, retryPause) {
			return nil, ctx.Err()
		}
	}
}

// send makes a call, and returns the body of its answer, which the caller closes. The error's kind is
// Unavailable if the gate does not run, or cannot answer now.
func (o *operator) send(ctx context.Context, path string, in call) (*answerBody, error) {
	body, err := json.Marshal(in)
	if err != nil {
		return nil, program.Usage(err)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://gate"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}

	transport := silence.Transport{Next: &http.Transport{DisableKeepAlives: true, DialContext: o.dial}}
	if o.Timeout > 0 {
		transport.Limit = o.Timeout + o.Retry
	}
	answer, err := transport.RoundTrip(r)
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" {
		return nil, registry.Errorf(registry.Unavailable,
			"no gate answers at its operator's socket: %v: check that the gate is running as this user", err)
	}
	if err == nil && !fromGate(answer) {
		answer.Body.Close()
		err = fmt.Errorf("the response (HTTP status %d) came from a server that is not a gate", answer.StatusCode)
	}
	if err != nil {
		return nil, registry.Errorf(registry.Unavailable,
			"no gate answers at its operator's socket: %v. The request may have taken effect anyway, so check before you repeat it",
			err)
	}

	if answer.StatusCode == http.StatusOK {
		return &answerBody{answer: answer}, nil
	}

	defer answer.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(answer.Body, 4<<10)) // the status says enough without it
	refusal := errors.New(strings.TrimSpace(string(text)))
	switch answer.StatusCode {
	case http.StatusBadRequest:
		return nil, program.Usage(refusal)
	case http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusInsufficientStorage:
		return nil, registry.Errorf(registry.Unavailable, "%v", refusal)
	}
	return nil, refusal
}

// fromGate reports whether an answer has the form that gates of all releases give it. The socket may be a forwarded one.
func fromGate(answer *http.Response) bool {
	if answer.StatusCode == http.StatusOK {
		_, announced := answer.Trailer[trailerError]
		return announced
	}
	return answer.StatusCode >= http.StatusBadRequest && strings.HasPrefix(answer.Header.Get("Content-Type"), "text/plain")
}

// call makes a short call, and decodes its answer into out.
func (o *operator) call(ctx context.Context, path string, in call, out any) error {
	if o.Timeout > 0 {
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, o.Timeout+o.Retry)
		defer cancel()
	}
	return o.longCall(ctx, path, in, out)
}

// longCall is a call that may take any time while the gate is alive.
func (o *operator) longCall(ctx context.Context, path string, in call, out any) error {
	body, err := o.send(ctx, path, in)
	if err != nil {
		return err
	}
	defer body.Close()
	if err := json.UnmarshalRead(body, out); err != nil {
		return cmp.Or(body.failure, err)
	}
	return nil
}

// readArray calls fn for each element of a JSON array, as soon as it has arrived.
func readArray[V any](r io.Reader, fn func(V)) error {
	in := jsontext.NewDecoder(r)
	first, err := in.ReadToken()
	if err != nil {
		return err
	}
	if first.Kind() != '[' {
		return errors.New("the gate's response is not a list: use the same version of dcann as the gate")
	}

	for in.PeekKind() != ']' {
		var v V
		if err := json.UnmarshalDecode(in, &v); err != nil {
			return err
		}
		fn(v)
	}

	_, err = io.Copy(io.Discard, r) // a failure may follow in the trailer
	return err
}

// answerBody reads an answer. If the gate failed in the midst of it, Read returns that failure instead of io.EOF.
type answerBody struct {
	answer  *http.Response
	size    int64 // bytes read so far
	failure error
}

func (b *answerBody) Read(p []byte) (int, error) {
	n, err := b.answer.Body.Read(p)
	b.size += int64(n)
	switch {
	case err == nil:
	case err != io.EOF:
		b.failure = registry.Errorf(registry.Unavailable, "the gate's response was cut off: %v", err)
	case b.answer.Trailer.Get(trailerError) != "":
		b.failure = errors.New(b.answer.Trailer.Get(trailerError))
	}
	return n, cmp.Or(b.failure, err)
}

func (b *answerBody) Close() error { return b.answer.Body.Close() }
