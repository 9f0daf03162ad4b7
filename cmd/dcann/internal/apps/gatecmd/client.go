package gatecmd

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io"
	"net/http"

	"github.com/dcann/dcann/apps/gate/admin"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/adminrpc"
)

// The type operator is a client for a running gate's admin socket.
type operator struct {
	*program.Session
	client adminrpc.Client
}

func newOperator(a *program.Session, o *settings.AdminClient) *operator {
	o.IsGate = true
	return &operator{a, o.Client}
}

// send sends a request and returns the streamed response, which the caller must close.
func (o *operator) send(ctx context.Context, path string, in admin.Request) (*adminrpc.Response, error) {
	res, err := o.client.Stream(ctx, http.MethodPost, path, in)
	return res, program.ClassifyConfigError(err)
}

// The method call sends a request, subject to --timeout, and decodes the response into out, which may be nil.
func (o *operator) call(ctx context.Context, path string, in admin.Request, out any) error {
	limited := o.client
	limited.Timeout = o.Timeout
	return program.ClassifyConfigError(limited.Call(ctx, http.MethodPost, path, in, out))
}

// longCall is like call, but has no overall deadline: it waits for as long as the gate is alive.
func (o *operator) longCall(ctx context.Context, path string, in admin.Request, out any) error {
	return program.ClassifyConfigError(o.client.Call(ctx, http.MethodPost, path, in, out))
}

// readArray calls fn for each element of a JSON array as it arrives.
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

	_, err = io.Copy(io.Discard, r) // the HTTP trailer may report an error
	return err
}
