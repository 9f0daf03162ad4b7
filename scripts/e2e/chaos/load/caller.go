package load

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

type TargetNode struct {
	Name string
	URL  string
}

// A caller sends the requests of all clients. Unlike registry/client, it never retries, so that each request is recorded as one
// event. It also keeps every header. It is safe for concurrent use.
type caller struct {
	http     *http.Client
	start    time.Time
	inFlight map[string]*atomic.Int64 // requests in flight, by node name; the map itself never changes
}

// errNotSent means that a request definitely did not reach any node.
var errNotSent = errors.New("not sent")

// invalidResponse reports a response that a correct node would never send.
type invalidResponse struct{ detail string }

func (b *invalidResponse) Error() string { return b.detail }

func newCaller(nodes []TargetNode, start time.Time) *caller {
	owed := map[string]*atomic.Int64{}
	for _, n := range nodes {
		owed[n.Name] = new(atomic.Int64)
	}
	return &caller{start: start, inFlight: owed, http: &http.Client{
		// The transport may repeat a read whose connection broke. That is harmless.
		Transport: &http.Transport{
			DialContext:         (&net.Dialer{Timeout: time.Second}).DialContext,
			MaxIdleConnsPerHost: 128,
			IdleConnTimeout:     30 * time.Second,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (c *caller) waiting(n TargetNode) int64 { return c.inFlight[n.Name].Load() }

func (c *caller) now() time.Duration { return time.Since(c.start) }

// skew returns how far the wall clock has moved ahead of the monotonic clock since the start. Some machines adjust their wall
// clock constantly.
func (c *caller) skew() time.Duration {
	now := time.Now()
	return now.Round(0).Sub(c.start.Round(0)) - now.Sub(c.start)
}

// submit sends an operation, and records the call in e.
func (c *caller) submit(ctx context.Context, n TargetNode, op *registry.Operation, e *history.RequestEvent) error {
	e.Action = history.Submit
	e.Op = op.Name
	e.Prev = op.Prev

	var done wire.Submitted
	err := c.call(ctx, http.MethodPost, n, wire.PathOperations, op.Bytes(), e, &done)
	if err != nil || e.Outcome != history.OK {
		return err
	}
	sameOperation := done.ID == op.ID && done.Op == op.Name && done.Seq == op.Seq
	if !sameOperation || e.Index == 0 {
		return &invalidResponse{fmt.Sprintf("%s: operation %s, seq %d of %s, is answered with index %d and %+v", n.Name, op.Name, op.Seq, op.ID, e.Index, done)}
	}
	e.Seq = done.Seq
	e.Position = done.Position
	return nil
}

// read fetches a record, and records the call in e.
func (c *caller) read(
	ctx context.Context, n TargetNode, id registry.ID, consistency wire.Consistency, minIndex uint64, e *history.RequestEvent,
) error {
	e.Action = history.Read
	e.Level = consistency
	e.MinIndex = minIndex
	q := url.Values{wire.ParamConsistency: {string(consistency)}}
	if minIndex > 0 {
		q.Set(wire.ParamMinIndex, strconv.FormatUint(minIndex, 10))
	}

	var r wire.Record
	err := c.call(ctx, http.MethodGet, n, wire.RecordPath(id)+"?"+q.Encode(), nil, e, &r)
	if err != nil || e.Outcome != history.OK {
		return err
	}
	if r.ID != id || r.Status != registry.Active || r.Head == "" {
		return &invalidResponse{fmt.Sprintf("%s: asked for %s: answered with %s, %s, head %q", n.Name, id, r.ID, r.Status, r.Head)}
	}
	e.Head = r.Head
	e.Seq = r.Seq
	e.Position = r.Position
	return nil
}

// history returns all of a record's operations that node n holds.
func (c *caller) history(ctx context.Context, n TargetNode, id registry.ID) (map[registry.OpID]wire.HistoryEntry, error) {
	var e history.RequestEvent
	var page wire.History
	path := wire.HistoryPath(id, nil, wire.MaxPage) + "&" + wire.ParamConsistency + "=" + string(wire.Stale)
	if err := c.call(ctx, http.MethodGet, n, path, nil, &e, &page); err != nil {
		return nil, err
	}
	if e.Outcome != history.OK {
		if e.Refusal == registry.NotFound {
			return nil, nil
		}
		return nil, fmt.Errorf("%s: the operations of %s: %s %s", n.Name, id, e.Outcome, e.Refusal)
	}

	ops := map[registry.OpID]wire.HistoryEntry{}
	for _, o := range page.Operations {
		ops[o.Op] = o
	}
	return ops, nil
}

// maxResponseBytes limits the size of a response. It is far above what these passports need.
const maxResponseBytes = 4 << 20

// call sends one request, and records it in e. The error is errNotSent, an *invalidResponse or nil: every other failure is
// recorded in e.Outcome.
func (c *caller) call(ctx context.Context, method string, n TargetNode, path string, body []byte, e *history.RequestEvent, answer any) error {
	e.Node = n.Name
	e.Staleness = history.NoStaleness
	e.Call = c.now()
	e.Return = history.UnknownReturnTime
	e.Skew = c.skew()
	e.Outcome = history.Unknown

	req, err := http.NewRequestWithContext(ctx, method, n.URL+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if body != nil {
		req.Header.Set("Content-Type", wire.TypeOperation)
	}

	c.inFlight[n.Name].Add(1)
	defer c.inFlight[n.Name].Add(-1)
	res, err := c.http.Do(req)
	if err != nil {
		if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
			return errNotSent
		}
		return nil
	}
	defer res.Body.Close()
	text, err := io.ReadAll(io.LimitReader(res.Body, maxResponseBytes))
	if err != nil {
		return nil
	}

	returned := c.now()
	if index, err := wire.ParseCursor(res.Header.Get(wire.HeaderIndex)); err == nil {
		e.Index = index.Number() // a chaos run restores no backup, so it has only one timeline
	}
	e.Staleness = staleness(res.Header.Get(wire.HeaderStaleness))
	if res.StatusCode/100 == 2 {
		if err := wire.Decode(text, answer); err != nil {
			return &invalidResponse{fmt.Sprintf("%s: %s %s: %s: %v", n.Name, method, path, res.Status, err)}
		}
		e.Outcome = history.OK
		e.Return = returned
		return nil
	}

	problem := wire.ReadProblem(res.StatusCode, res.Header, text, time.Now())
	switch problem.Kind {
	case registry.Unavailable:
		return nil
	case registry.Internal, registry.Unverifiable, registry.Unauthorised, registry.Misdirected:
		return &invalidResponse{fmt.Sprintf("%s: %s %s: %s: %v", n.Name, method, path, res.Status, problem)}
	}
	e.Outcome = history.Refused
	e.Return = returned
	e.Refusal = problem.Kind
	e.Head = problem.Head
	return nil
}

func staleness(header string) time.Duration {
	if header == wire.StalenessUnknown {
		return history.UnknownStaleness
	}
	seconds, err := strconv.ParseUint(header, 10, 32)
	if err != nil {
		return history.NoStaleness
	}
	return time.Duration(seconds) * time.Second
}
