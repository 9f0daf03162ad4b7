package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/httpheader"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Witness is a client for one witness (C2SP tlog-witness). It follows no redirects, and verifies no signatures. Give each call a
// context with a deadline.
type Witness struct {
	URL       string // the witness's URL prefix, without a trailing slash
	Transport http.RoundTripper
}

// Add requests a cosignature for a checkpoint, and returns the response's signature lines.
//
// The error is either a wire.WitnessSize, or has one of three kinds. Unavailable means no response, or the status 429 or 5xx.
// Such an error carries the witness's Retry-After. Unverifiable means that the witness finds the checkpoint invalid. Forbidden
// covers every other rejection.
func (w Witness) Add(ctx context.Context, request wire.AddCheckpoint) (string, error) {
	status, body, err := w.request(ctx, http.MethodPost, wire.PathAddCheckpoint, request.Bytes())
	size, sizeErr := strconv.ParseUint(strings.TrimSuffix(body, "\n"), 10, 63)
	if status == http.StatusConflict && sizeErr == nil {
		return "", wire.WitnessSize(size)
	}
	return body, err
}

// Latest returns the last checkpoint that the witness has cosigned for a log, or "" if the witness serves none. This endpoint is
// optional, and witnesses that lack it respond in many different ways. Latest therefore also returns "" for a permanent rejection
// or a web page. The error kinds are the same as for Add.
func (w Witness) Latest(ctx context.Context, logOrigin string) (string, error) {
	status, body, err := w.request(ctx, http.MethodGet, "/"+wire.OriginHash(logOrigin)+wire.PathCheckpoint, nil)
	refused := status >= 300 && status != http.StatusRequestTimeout && !errors.Is(err, registry.Unavailable)
	isWebPage := err == nil && strings.HasPrefix(strings.TrimSpace(body), "<")
	if refused || status == http.StatusNotImplemented || isWebPage {
		return "", nil
	}
	return body, err
}

// The method request calls the witness once. It returns an error for any status other than 200.
func (w Witness) request(ctx context.Context, method, path string, content []byte) (status int, body string, err error) {
	res, text, err := w.roundTrip(ctx, method, path, content)

	kind := registry.Forbidden
	shown := outbound.RedactURL(w.URL)
	switch {
	case err != nil:
		return 0, "", registry.Errorf(registry.Unavailable, "%s did not answer: %v", shown, err)
	case len(text) > proof.MaxCheckpoint:
		return 0, "", registry.Errorf(kind, "the answer of %s is longer than %d bytes", shown, proof.MaxCheckpoint)
	case res.StatusCode == http.StatusOK:
		return res.StatusCode, string(text), nil
	case res.StatusCode == http.StatusUnprocessableEntity:
		kind = registry.Unverifiable
	case res.StatusCode >= 500 || res.StatusCode == http.StatusTooManyRequests:
		kind = registry.Unavailable
	}

	refusal := &registry.Error{
		Kind:      kind,
		Detail:    fmt.Sprintf("%s answered with status %d: %.300q", shown, res.StatusCode, bytes.TrimSpace(text)),
		Cause:     cause.FromFormatArgs(cause.FromRemoteCode(res.Header.Get(cause.HeaderName)), cause.FromHTTPStatus(res.StatusCode)),
		RequestID: httpheader.ParseRequestID(res.Header),
	}
	if kind == registry.Unavailable {
		refusal.RetryAfter = wire.ReadProblem(res.StatusCode, res.Header, nil, now()).RetryAfter
	}
	return res.StatusCode, string(text), refusal
}

// roundTrip makes one request, and reads at most proof.MaxCheckpoint+1 bytes, so that the caller can detect an oversized
// response.
func (w Witness) roundTrip(ctx context.Context, method, path string, content []byte) (*http.Response, []byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, w.URL+path, bytes.NewReader(content))
	if err != nil {
		return nil, nil, err
	}
	outbound.SetBasicAuthFromURL(req)

	res, err := w.Transport.RoundTrip(req)
	if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(io.LimitReader(res.Body, proof.MaxCheckpoint+1))
	return res, text, err
}
