//go:build e2e && linux

package runbook

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// listener follows a registry's event stream from the beginning.
type listener struct {
	mu      sync.Mutex
	events  map[uint64]wire.Event // keyed by position in the stream
	created map[registry.SubjectKey]bool
	dropped []error // the errors that caused a reconnect
	done    chan error
}

// The method listen follows the event stream at the given nodes. It stays with the first node until that node fails.
func (d *workspace) listen(nodes ...string) *listener {
	d.t.Helper()
	var urls []string
	for _, node := range nodes {
		urls = append(urls, d.url(node))
	}

	c, err := client.New(strings.Join(urls, ","), client.Options{})
	if err != nil {
		d.t.Fatal(err)
	}
	l := &listener{events: map[uint64]wire.Event{}, created: map[registry.SubjectKey]bool{}, done: make(chan error, 1)}
	ctx, stop := context.WithCancel(d.t.Context())
	go func() { l.done <- c.Events(ctx, client.Follow{Live: true, Disconnected: l.onDisconnect}, l.onEvent) }()
	d.t.Cleanup(func() {
		stop()
		if err := <-l.done; !errors.Is(err, context.Canceled) {
			d.t.Errorf("following at %v ended: %v", nodes, err)
		}
		c.Close()
	})
	return l
}

func (l *listener) onDisconnect(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dropped = append(l.dropped, err)
}

func (l *listener) onEvent(e wire.Event) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if before, ok := l.events[e.Position]; ok {
		return fmt.Errorf("position %d came twice, as %+v and as %+v", e.Position, before, e)
	}
	l.events[e.Position] = e
	if e.Type == registry.EntryCreate.String() {
		l.created[registry.SubjectKey(e.Subject)] = true
	}
	return nil
}

// receivedAll reports whether the listener has received a create event for each of ids.
func (l *listener) receivedAll(ids []registry.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !slices.ContainsFunc(ids, func(id registry.ID) bool { return !l.created[id.Subject()] })
}

func (l *listener) all() map[uint64]wire.Event {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.events)
}

// Every node streams the same events, live. If a node is lost, its clients resume at another node.
func TestEveryNodeSendsTheSameEvents(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	d := newGrownCluster(t)
	d.addReplica()

	listeners := map[string]*listener{}
	for _, a := range []string{"n1", "n2", "n3", "r1"} {
		listeners[a] = d.listen(a)
	}

	failingOver := d.listen("n2", "r1")
	w := d.startWriter("n1", "n3")
	live := w.acknowledged()
	for a, l := range listeners {
		d.await("events at "+a, func() bool { return l.receivedAll(live) })
	}
	d.await("events before a node is lost", func() bool { return failingOver.receivedAll(live) })

	d.kill("n2")
	w.awaitMore(5)
	ids := w.end()
	for _, a := range []string{"n1", "n3", "r1"} {
		d.await("all events at "+a, func() bool { return listeners[a].receivedAll(ids) })
	}
	d.await("all events at the client that began at n2", func() bool { return failingOver.receivedAll(ids) })

	// At each position, every listener must have seen the same event as n1's listener.
	want := listeners["n1"].all()
	for a, l := range listeners {
		for position, e := range l.all() {
			if before, ok := want[position]; !ok || !reflect.DeepEqual(before, e) {
				t.Errorf("position %d is %+v at %s, want %+v", position, e, a, before)
			}
		}
	}

	if events := failingOver.all(); len(events) != len(want) {
		t.Errorf("the client that failed over saw %d events, want %d", len(events), len(want))
	}
	if len(failingOver.dropped) == 0 {
		t.Error("the client of n2 did not have to connect again: the test shows nothing")
	}
}
