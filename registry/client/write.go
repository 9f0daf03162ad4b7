package client

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"iter"
	"net/http"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Result is the registry's response to a submitted operation or statement.
//
// Known is true if the registry already had the object, so that nothing changed. Index is the Raft index at which the object
// becomes visible on every node; this client's reads wait for that index. Tries is the number of times that the request was sent,
// and is set even if the call returns an error.
type Result struct {
	wire.Submitted
	Known bool        `json:"-"`
	Index wire.Cursor `json:"-"`
	Tries int         `json:"-"`
}

// Submit sends a signed object: an operation or a statement. It is idempotent. The error may have any registry.Kind. If any
// attempt may have stored the object, the error's CauseCode is "outcome-unknown", whatever the last attempt's kind. Submit the
// object again to learn the outcome.
func (c *Client) Submit(ctx context.Context, signedObject []byte) (Result, error) {
	how := wire.SubmissionOf(signedObject)
	return c.submit(ctx, post(how.Path, how.Type, signedObject))
}

func (c *Client) submit(ctx context.Context, r call) (Result, error) {
	var done Result
	res, err := c.do(ctx, r.expecting(formSubmitted, maxAnswer), &done.Submitted)
	done.Tries = int(r.writes.all.Load())
	if err != nil {
		return Result{Tries: done.Tries}, r.writes.explain(err)
	}
	done.Index = c.recordWrite(res.Header)
	done.Known = res.StatusCode == http.StatusOK
	return done, nil
}

// Size limits for one SubmitBatch request. A registry accepts larger requests, but small ones show progress sooner, and leave
// less to resend after a failure.
const (
	batchLines = 1000
	batchBytes = 4 << 20
)

// SubmitBatch sends operations in batches, and passes each result to the callback, in order. The registry applies the operations
// for one identifier in the order in which they were sent. If one fails, the later ones for that identifier fail as well. A
// rejected operation is reported as a result, not as an error of the batch.
//
// SubmitBatch returns early if the connection, the callback or a whole request fails. Operations without a result may or may not
// have been stored, and are safe to send again.
func (c *Client) SubmitBatch(ctx context.Context, operations iter.Seq[[]byte], onResult func(wire.BatchLine) error) error {
	var body []byte
	lines := 0
	flush := func() error {
		if lines == 0 {
			return nil
		}
		err := c.sendBatch(ctx, body, lines, onResult)
		// Do not reuse the buffer, because an abandoned request may still be reading it.
		body = nil
		lines = 0
		return err
	}

	for op := range operations {
		if lines == batchLines || len(body)+len(op)+3 > batchBytes {
			if err := flush(); err != nil {
				return err
			}
		}
		quoted, err := jsontext.AppendQuote(body, op)
		if err != nil {
			return registry.Errorf(registry.Invalid, "an operation in the batch is not valid text: %v", err)
		}
		body = append(quoted, '\n')
		lines++
	}
	return flush()
}

// sendBatch sends one batch. A retry leaves out the operations that already have a result.
func (c *Client) sendBatch(ctx context.Context, body []byte, lines int, each func(wire.BatchLine) error) error {
	answered := 0
	r := post(wire.PathBatch, wire.TypeNDJSON, body)
	r.accept = wire.TypeNDJSON
	err := c.retry(ctx, func(nodes *failover) error {
		r.body = body
		for range answered {
			r.body = r.body[bytes.IndexByte(r.body, '\n')+1:]
		}

		err := c.stream(ctx, nodes, r, formBatchLine, func(line []byte) error {
			var result wire.BatchLine
			if err := wire.Decode(line, &result); err != nil {
				return err
			}
			answered++
			if answered > lines {
				return registry.Errorf(registry.Unverifiable, "batch of %d operations: the registry returned too many results", lines)
			}
			if result.Problem != nil && r.writes.maybeStored.Load() > 1 { // an earlier attempt may have stored the operation
				result.Problem.Cause = string(cause.OutcomeUnknown)
			}
			if err := each(result); err != nil {
				return callbackError{err}
			}
			return nil
		})

		if err == nil && answered < lines {
			return registry.Errorf(registry.Unavailable, "batch of %d operations: "+
				"the registry answered %d and ended the response; the rest have unknown results and are safe to send again",
				lines, answered)
		}
		return err
	})

	if s, ok := errors.AsType[callbackError](err); ok {
		return s.error
	}
	return r.writes.explain(err)
}

// callbackError wraps an error from the caller's callback, so that the error is not mistaken for a registry error and retried.
type callbackError struct{ error }

func (s callbackError) Error() string { return fmt.Sprintf("stopped: %v", s.error) }
