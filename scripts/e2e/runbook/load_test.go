//go:build e2e && linux

package runbook

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// newCreateOp returns the create operation of a new passport of country xa, and its key.
func newCreateOp() (op *registry.Operation, key jws.PrivateKey, err error) {
	key = testkit.Key()
	op, err = registry.Content{
		Act:     registry.Create,
		Country: "xa",
		Iat:     time.Now().Unix(),
		Record:  &registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()}, Strands: registry.PadStrands(nil)},
	}.Sign(key)
	return op, key, err
}

// A writer creates passports throughout a procedure, like a client that retries.
type writer struct {
	t    *testing.T
	stop context.CancelFunc // stops the writer once the write in flight has finished
	done chan struct{}

	mu  sync.Mutex
	ids []registry.ID // the acknowledged passports
	err error         // the first error that persisted after retries
}

// startWriter starts writing to the given nodes. It returns once three writes are acknowledged.
func (d *workspace) startWriter(nodes ...string) *writer {
	d.t.Helper()
	var urls []string
	for _, node := range nodes {
		urls = append(urls, d.url(node))
	}

	c, err := client.New(strings.Join(urls, ","), client.Options{Retry: stepTimeout})
	if err != nil {
		d.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	requestCtx, cancelRequests := context.WithCancel(context.Background())
	w := &writer{t: d.t, stop: stop, done: make(chan struct{})}
	go func() {
		defer close(w.done)
		defer c.Close()
		for ctx.Err() == nil {
			id, err := submitOne(requestCtx, c)
			w.mu.Lock()
			if err == nil {
				w.ids = append(w.ids, id)
			} else if requestCtx.Err() == nil && w.err == nil {
				w.err = err
			}
			w.mu.Unlock()
			select {
			case <-time.After(20 * time.Millisecond): // leaves CPU time for other work
			case <-ctx.Done():
			}
		}
	}()
	d.t.Cleanup(func() {
		w.stop()
		cancelRequests()
		<-w.done
	})

	w.awaitMore(3)
	return w
}

func submitOne(ctx context.Context, c *client.Client) (registry.ID, error) {
	op, _, err := newCreateOp()
	if err != nil {
		return "", err
	}
	_, err = c.Submit(ctx, op.Bytes())
	return op.ID, err
}

func (w *writer) acknowledged() []registry.ID {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.ids[:len(w.ids):len(w.ids)]
}

// awaitMore waits until n more writes are acknowledged.
func (w *writer) awaitMore(n int) {
	w.t.Helper()
	begin := len(w.acknowledged())
	err := testkit.PollUntilOK(context.Background(), stepTimeout, testkit.ConditionAsErrorFunc("more writes", func() bool {
		return len(w.acknowledged()) >= begin+n
	}))
	if err != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.t.Fatalf("%v: writing does not go on: %v", err, w.err)
	}
}

// The method end stops the writer, and returns everything that was written. It fails the test if a write has failed.
func (w *writer) end() []registry.ID {
	w.t.Helper()
	w.stop()
	<-w.done
	if w.err != nil {
		w.t.Errorf("a write failed although it was tried again: %v", w.err)
	}
	return w.acknowledged()
}

// expectRecords checks that each node returns all of ids in a linearizable read, and accepts a write.
func (d *workspace) expectRecords(ids []registry.ID, nodes ...string) {
	d.t.Helper()
	for _, node := range nodes {
		if err := d.readAllAndWrite(ids, d.url(node)); err != nil {
			d.t.Errorf("at %s: %v", node, err)
		}
	}
}

func (d *workspace) readAllAndWrite(ids []registry.ID, url string) error {
	c, err := client.New(url, client.Options{Retry: stepTimeout, Consistency: wire.Linearizable})
	if err != nil {
		return err
	}
	defer c.Close()

	var missing []error
	if err := c.Resolve(d.t.Context(), ids, func(l wire.ResolveLine) error {
		if l.Record == nil {
			missing = append(missing, fmt.Errorf("an acknowledged passport is not there: %s: %w", l.ID, l.Problem.Err()))
		}
		return nil
	}); err != nil {
		return err
	}
	if len(missing) > 0 {
		return fmt.Errorf("%d of %d are missing: %w", len(missing), len(ids), missing[0])
	}
	if _, err := submitOne(d.t.Context(), c); err != nil {
		return fmt.Errorf("one more write: %w", err)
	}
	return nil
}
