package api

import (
	"bytes"
	"log/slog"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// newManualFixture serves a registry that has only a policy. The test applies changes directly to its state.
func newManualFixture(t *testing.T) (*fixture, manualCluster) {
	t.Helper()
	st, err := state.Open(t.TempDir(), state.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := st.Close(); err != nil {
			t.Error(err)
		}
	})

	d := manualCluster{st: st}
	clusterVersion, err := st.ClusterVersionProposal(state.MaxClusterVersion)
	if err != nil {
		t.Fatal(err)
	}

	d.apply(t, clusterVersion)
	d.installPolicy(t)
	f := &fixture{TB: t, store: st}
	if f.Server, err = New(Config{Heartbeat: 50 * time.Millisecond}, d, st, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	f.serve(nil)
	return f, d
}

// The method seal appends the given number of seals to the log. A seal commits to all entries before it.
func (d manualCluster) seal(t *testing.T, times int) {
	t.Helper()
	d.apply(t, slices.Repeat([]state.Proposal{state.SealProposal()}, times)...)
}

// The event stream always includes policies. It includes seals only on request.
func TestEventStreamOmitsSealsByDefault(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f, d := newManualFixture(t)

		// The positions are: 0 policy, 1 create, 2 seal, 3 create, 4 seal.
		d.create(t)
		d.seal(t, 1)
		d.create(t)
		d.seal(t, 1)
		getEvents := func(path string) (events []wire.Event, types string) {
			t.Helper()
			events = ndjson[wire.Event](t, f.get(path).want(t, http.StatusOK).body)
			for _, e := range events {
				types += e.Type + " "
			}
			return events, types
		}

		events, types := getEvents(wire.EventsPath(wire.Cursor{}, 0, false))
		if types != "policy create create " || events[2].Position != 3 {
			t.Fatalf("got the types %q in %+v, want a policy and two creates, the last at position 3", types, events)
		}

		policy, err := registry.ParseSignedPolicy([]byte(events[0].Statement))
		if err != nil || policy.Name != events[0].Op || policy.Version != 1 || events[0].ID != "" {
			t.Errorf("policy event: got %+v, %v, want the signed policy of version 1", events[0], err)
		}
		if _, types := getEvents(wire.EventsPath(events[1].Cursor, 1, false)); types != "create " {
			t.Errorf("limit 1 before a seal: got %q, want the next create", types)
		}
		if _, types := getEvents(wire.PathEvents + "?seals=false&follow=false"); types != "policy create create " {
			t.Errorf("seals=false: got %q, want a policy and two creates", types)
		}

		events, types = getEvents(wire.SealsPath(wire.Cursor{}, 0, false))
		if types != "policy create seal create seal " {
			t.Fatalf("with seals: got %q, want a seal after each create", types)
		}

		// A seal's event carries the root and the time of its log entry.
		entries, err := f.store.LogEntries(0, len(events))
		if err != nil {
			t.Fatal(err)
		}

		for _, i := range []int{2, 4} {
			want := wire.Event{
				Position: uint64(i), Cursor: wire.CursorAt(entries[i].TimelineNumber, uint64(i)), Type: "seal", Time: wire.Time(entries[i].Time),
				Root: wire.Subject(entries[i].Subject).String(), Epoch: f.store.Timelines().Current().Number,
			}
			if events[i] != want {
				t.Errorf("seal event: got %+v, want %+v", events[i], want)
			}
		}

		sse := f.get(wire.SealsPath(events[3].Cursor, 0, false), "Accept", wire.TypeEventStream).want(t, http.StatusOK).body
		if !strings.Contains(string(sse), "\nevent: seal\n") {
			t.Errorf("SSE: got %s, want an event of type seal", sse)
		}
	})
}

// A stream must not reread the seals that it has skipped, and must keep sending heartbeats while only seals are written.
func TestEventStreamDoesNotRereadOmittedSeals(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f, d := newManualFixture(t)
		d.seal(t, 2*maxPageEntries)
		w := f.followEvents(wire.PathEvents)
		w.event() // the policy
		w.next(func(line string) bool { return line == "" })
		last := wire.CursorAt(f.store.Timelines().Current().Number, f.store.NextLogPosition()-1)
		d.create(t)
		w.event()

		// Pages are cached by their starting cursor. A page that starts after the last seal shows that the stream continued
		// there.
		if f.Server.events.cachedPage(&eventQuery{after: last, limit: math.MaxInt}) == nil {
			t.Error("the stream has not asked for what comes after the last seal")
		}

		// A heartbeat is an empty line. Three must arrive while only seals are written.
		beats := 0
		testkit.Eventually(t, "heartbeats", func() bool {
			d.seal(t, 1)
			select {
			case <-w.lines:
				beats++
			default:
			}
			return beats == 3
		})

		d.create(t)
		if e := w.event(); e.Type != "create" || e.Position != f.store.NextLogPosition()-1 {
			t.Errorf("after the seals: got %+v, want the newest create", e)
		}
	})
}

// A response must be compressed even if it begins with pages of skipped seals. Such empty pages must not flush the headers,
// because the server cannot yet know whether the body is worth compressing.
func TestStreamIsCompressedEvenIfFirstPagesAreEmpty(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f, d := newManualFixture(t)
		d.seal(t, 2*maxPageEntries)
		for range 20 {
			d.create(t)
		}

		path := wire.EventsPath(wire.CursorAt(0, 0), 0, false)
		uncompressed := f.get(path).want(t, http.StatusOK)
		compressed := f.doUnchecked(http.MethodGet, path, nil, "Accept-Encoding", "gzip").want(t, http.StatusOK)
		if compressed.Header.Get("Content-Encoding") != "gzip" ||
			!bytes.Equal(compressed.decompressed(t), uncompressed.body) || len(uncompressed.body) < lookup.MinCompressBytes {
			t.Errorf("got %v and %d bytes, want the %d bytes of the plain response in gzip",
				compressed.Header, len(compressed.body), len(uncompressed.body))
		}
	})
}
