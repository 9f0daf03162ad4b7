package measure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/registry/wire"
)

// Bulk writes use the same batch size and number of connections as "dcann bench fill".
const (
	batchSize        = 500
	batchConnections = 4
)

// maxConnections limits the single writes that are in flight.
const maxConnections = 64

// client submits operations to a node.
type client struct {
	url      string
	http     *http.Client
	received atomic.Int64 // total bytes of response bodies
}

func newClient(url string) *client {
	transport := &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: maxConnections}
	return &client{url: url, http: &http.Client{Transport: transport, Timeout: 5 * time.Minute}}
}

// SubmitAll sends the operations 0 to count-1 in batches, as fast as the node accepts them.
func (c *client) SubmitAll(count int, operation func(i int) []byte) error {
	senders, ctx := errgroup.WithContext(context.Background())
	senders.SetLimit(batchConnections)

	for from := 0; from < count && ctx.Err() == nil; from += batchSize {
		var body []byte
		for i := from; i < min(from+batchSize, count); i++ {
			body = fmt.Appendf(body, "\"%s\"\n", operation(i))
		}
		senders.Go(func() error { return c.submitBatch(body) })
	}
	return senders.Wait()
}

// submitBatch resends a batch until the node has accepted all its lines. It retries for up to a minute.
func (c *client) submitBatch(body []byte) error {
	refused := errors.New("an operation was refused")
	policy := retry.Policy{For: time.Minute, First: 250 * time.Millisecond, If: retry.IfErrorIs(refused)}
	return retry.Run(context.Background(), policy, func() error {
		answer, err := c.post(wire.PathBatch, wire.TypeNDJSON, body)
		if refusal := firstRefusal(answer); err == nil && refusal != nil {
			return fmt.Errorf("%w: %s", refused, refusal)
		}
		return err
	})
}

func firstRefusal(answer []byte) []byte {
	for line := range bytes.Lines(answer) {
		if !bytes.HasPrefix(line, []byte(`{"status":20`)) {
			return line
		}
	}
	return nil
}

// SubmitAtRate sends perSecond operations a second, each in its own request.
func (c *client) SubmitAtRate(count, perSecond int, operation func(i int) []byte) error {
	senders, ctx := errgroup.WithContext(context.Background())
	senders.SetLimit(maxConnections)

	began := time.Now()
	interval := time.Second / time.Duration(perSecond)
	for i := 0; i < count && ctx.Err() == nil; i++ {
		due := began.Add(time.Duration(i) * interval)
		time.Sleep(time.Until(due))
		senders.Go(func() error {
			_, err := c.post(wire.PathOperations, wire.TypeOperation, operation(i))
			return err
		})
	}
	return senders.Wait()
}

// ReadMetric returns the value of a metric without labels.
func (c *client) ReadMetric(name string) (float64, error) {
	page, err := probe.ReadOKBody(c.http.Get(c.url + "/metrics"))
	value, found := probe.SumMetric(page, name+" ")
	if err == nil && !found {
		return 0, fmt.Errorf("this release has no metric %s", name)
	}
	return value, err
}

func (c *client) post(path, contentType string, body []byte) ([]byte, error) {
	response, answer, err := probe.ReadResponse(c.http.Post(c.url+path, contentType, bytes.NewReader(body)))
	if err != nil {
		return nil, err
	}
	if response.StatusCode/100 != 2 {
		return nil, fmt.Errorf("POST %s: %s: %s", path, response.Status, answer)
	}
	c.received.Add(int64(len(answer)))
	return answer, nil
}
