package client

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// call describes one request, which may be made several times.
type call struct {
	base     string // the node's base URL, set for each attempt
	alive    func() // reports progress, and is set for each attempt (see stall.NodeRequestFunc)
	method   string
	path     string // includes the query string
	body     []byte
	typ      string // media type of the request body
	accept   string
	form     form
	limit    int64        // maximum response size, in bytes; 0 for a stream
	writes   *writeTries  // set if the request changes the registry
	minIndex *wire.Cursor // the min_index parameter in the request's path, or nil
	// uncompressed is set for responses that are mostly hashes and signatures. On a fast link, compressing them costs more time
	// than it saves.
	uncompressed bool
	live         bool   // the stream has heartbeats
	opened       func() // called when a stream begins, before its first line; may be nil
}

func get(path string) call { return call{method: http.MethodGet, path: path, accept: wire.TypeJSON} }

func post(path, typ string, body []byte) call {
	return call{method: http.MethodPost, path: path, typ: typ, body: body, accept: wire.TypeJSON, writes: new(writeTries)}
}

// The method expecting sets the expected form and the maximum size of the response.
func (r call) expecting(f form, limit int64) call {
	r.form = f
	r.limit = limit
	return r
}

// read returns a GET request with the configured consistency. If this client has written, the request includes min_index, so that
// the node waits until it has applied those writes.
func (c *Client) read(path string) call {
	sep := "?"
	if strings.Contains(path, "?") {
		sep = "&"
	}
	if c.options.Consistency != "" {
		path += sep + wire.ParamConsistency + "=" + string(c.options.Consistency)
		sep = "&"
	}
	index := c.index.Load()
	if index != nil {
		path += sep + wire.ParamMinIndex + "=" + index.String()
	}

	r := get(path)
	r.minIndex = index
	return r
}

// open makes the request once, and returns an error for an unsuccessful response. The caller closes the body.
func (c *Client) open(ctx context.Context, r call) (*http.Response, error) {
	if r.writes == nil {
		return c.exchange(ctx, r)
	}

	if len(c.baseURLs.urls) > 1 {
		stopPinging := c.ping(ctx, r.base, r.alive)
		defer stopPinging()
	}
	ctx, record := r.writes.begin(ctx)
	res, err := c.exchange(ctx, r)
	record(err)
	return res, err
}

func (c *Client) exchange(ctx context.Context, r call) (*http.Response, error) {
	res, err := c.send(ctx, r)
	if err != nil {
		return nil, err
	}
	if r.succeeded(res) {
		return res, nil
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(res.Body, maxProblem))
	return nil, c.responseError(r, res, body)
}

// The method ping polls a node's liveness endpoint, and calls alive() after each success. This keeps a slow write from being
// hedged (also sent to another node). All nodes forward writes to the same leader, so a second request would only add to the
// leader's load.
func (c *Client) ping(ctx context.Context, base string, alive func()) (stop func()) {
	return stall.StartPeriodicTask(ctx, stall.HedgeDelay/4, func(ctx context.Context) {
		res, err := c.send(ctx, call{base: base, method: http.MethodGet, path: wire.PathLive, accept: "*/*"})
		if err != nil {
			return
		}
		defer res.Body.Close()
		_, _ = io.CopyN(io.Discard, res.Body, maxProblem) // drain the body, so that the connection is reused
		if res.StatusCode == http.StatusOK {
			alive()
		}
	})
}

func (c *Client) send(ctx context.Context, r call) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, r.method, r.base+r.path, bytes.NewReader(r.body))
	if err != nil {
		return nil, registry.Errorf(registry.Invalid, "request: %s", outbound.RedactURLsInText(err.Error()))
	}
	if r.body == nil {
		req.Body = nil
		req.ContentLength = 0
	}
	if r.typ != "" {
		req.Header.Set("Content-Type", r.typ)
	}
	if r.uncompressed {
		req.Header.Set("Accept-Encoding", "identity")
	}
	req.Header.Set("Accept", r.accept)
	req.Header.Set("User-Agent", c.options.UserAgent)

	sent := now()
	res, err := c.http.Do(req)
	if err != nil {
		return nil, unreachable(r.base, err)
	}
	c.clock.UpdateFromResponse(sent, res.Header)
	return res, nil
}

// answer is one node's response.
type answer struct {
	*http.Response
	body []byte // nil for a stream, whose Body is still open
}

// The method once sends the request to one node, and reads the whole response.
func (c *Client) once(ctx context.Context, r call) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	res, err := c.open(ctx, r)
	if err != nil {
		return answer{}, err
	}
	defer res.Body.Close()

	read := bytes.NewBuffer(make([]byte, 0, min(max(res.ContentLength, 0), r.limit, maxAnswer)+bytes.MinRead))
	_, err = read.ReadFrom(io.LimitReader(progressReader{res.Body, r.alive}, r.limit+1))
	body := read.Bytes()
	switch {
	case err != nil:
		return answer{}, unreachable(r.base, err)
	case int64(len(body)) > r.limit && !r.hasAcceptedType(res):
		outbound.MarkResponseFromWrongServer(res)
		return answer{}, noRegistryf("%s, and its answer is longer than %d bytes", notARegistry(r, res, nil), r.limit)
	case int64(len(body)) > r.limit:
		return answer{}, registry.Errorf(registry.Unverifiable, "the registry's answer is longer than %d bytes", r.limit)
	}
	return answer{res, body}, r.checkForm(res, body)
}

// progressReader is a Reader that calls alive() after each read.
type progressReader struct {
	io.Reader
	alive func()
}

func (p progressReader) Read(b []byte) (int, error) {
	defer p.alive()
	return p.Reader.Read(b)
}

// fetch makes the request, and retries it according to Options.Retry.
func (c *Client) fetch(ctx context.Context, r call) (a answer, err error) {
	err = c.retry(ctx, func(nodes *failover) (err error) {
		a, err = nodes.request(ctx, r, c.once)
		return err
	})
	return a, err
}

// The method do calls c.fetch, and decodes the response into v.
func (c *Client) do(ctx context.Context, r call, v any) (*http.Response, error) {
	a, err := c.fetch(ctx, r)
	if err != nil {
		return nil, err
	}
	return a.Response, a.decode(ctx, v)
}

func (a answer) decode(ctx context.Context, v any) error {
	noteFreshness(ctx, a.Header)
	return wire.Decode(a.body, v)
}
