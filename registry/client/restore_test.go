package client

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// These tests cover a registry that was restored from a backup. Each restore begins a new timeline, and a cursor such as 7.3
// means timeline 7, position 3.

// refuseCursor responds like a registry that was restored after it issued the client's cursor.
func refuseCursor(w http.ResponseWriter, err registry.Error) {
	err.Kind = registry.Conflict
	err.Detail = "the registry was restored"
	p := wire.ProblemOf(&err)
	body, _ := wire.Encode(p)
	w.Header().Set("Content-Type", wire.TypeProblem)
	w.WriteHeader(p.Status)
	_, _ = w.Write(body)
}

// serveRestoredEvents simulates a restored registry. The log had positions 0 to 3 in timeline 7, but the backup contained only
// positions 0 and 1.
func serveRestoredEvents(w http.ResponseWriter, r *http.Request) {
	// This map takes each cursor that is valid after the restore to the position of the next event.
	from := map[string]int{"": 0, "7.1": 2, "8.1": 2, "8.3": 4}
	next, good := from[r.URL.Query().Get(wire.ParamAfter)]
	if !good {
		refuseCursor(w, registry.Error{After: "8.1"})
		return
	}

	for n := next; n < 4; n++ {
		fmt.Fprintf(w, `{"position":%d,"cursor":"8.%d","type":"create","time":"2026-01-01T00:00:00.000Z","subject":"%064x","seq":0}`+"\n",
			n, n, n)
	}
}

func TestEventStreamDetectsDivergenceAfterRestore(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, serveRestoredEvents)
	var got []string
	each := func(e wire.Event) error {
		got = append(got, e.Cursor.String())
		return nil
	}

	// Without a Parted callback, a cursor that the restore has lost is an error.
	follow := Follow{After: wire.CursorAt(7, 3)}
	if err := c.Events(t.Context(), follow, each); !errors.Is(err, registry.Conflict) || len(got) > 0 {
		t.Errorf("without Parted: got %v, %v, want no events and a conflict", got, err)
	}

	// With the callback, the reader learns the last position that survived the restore, and the stream continues after it.
	follow.Parted = func(last wire.Cursor, why error) {
		got = append(got, "forget after "+last.String())
		if !errors.Is(why, registry.Conflict) {
			t.Errorf("Parted was called with %v, want a conflict", why)
		}
	}

	if err := c.Events(t.Context(), follow, each); err != nil || !slices.Equal(got, []string{"forget after 8.1", "8.2", "8.3"}) {
		t.Errorf("with Parted: got %v, %v, want a rollback to 8.1 and then 8.2 and 8.3", got, err)
	}

	// A cursor that survived the restore needs no rollback.
	got = nil
	follow.After = wire.CursorAt(7, 1)
	if err := c.Events(t.Context(), follow, each); err != nil || !slices.Equal(got, []string{"8.2", "8.3"}) {
		t.Errorf("from cursor 7.1: got %v, %v, want 8.2 and 8.3", got, err)
	}
}

// A reader starts from a cursor without a timeline number, and receives no event before the stream ends. The reader must still
// notice that the registry was restored.
func TestRestoreIsDetectedWhenCursorLacksTimeline(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var asked []string
		c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
			asked = append(asked, r.URL.Query().Get(wire.ParamAfter))
			if len(asked) == 1 {
				// The stream ends after this header, as it does when a node is stopped.
				w.Header().Set(wire.HeaderIndex, "7.42")
				return
			}
			serveRestoredEvents(w, r)
		})

		errStop := errors.New("enough")
		lastShared := wire.Cursor{}
		err := c.Events(t.Context(), Follow{
			After:  wire.CursorAt(0, 3),
			Live:   true,
			Parted: func(last wire.Cursor, _ error) { lastShared = last },
		},
			func(wire.Event) error { return errStop })

		switch {
		case err != errStop:
			t.Errorf("stream from cursor 3: err = %v, want %v", err, errStop)
		case !slices.Equal(asked, []string{"3", "7.3", "8.1"}): // the initial cursor, then with a timeline, then rolled back
			t.Errorf("stream from cursor 3: asked = %v, want %v", asked, []string{"3", "7.3", "8.1"})
		case lastShared != wire.CursorAt(8, 1):
			t.Errorf("stream from cursor 3: last shared cursor = %v, want %v", lastShared, wire.CursorAt(8, 1))
		}
	})
}

// If a restore has lost the client's last write, the next read fails with a conflict. Later reads succeed.
func TestWriteLostInRestoreFailsOnlyNextRead(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var asked atomic.Value
		c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
			index := r.URL.Query().Get(wire.ParamMinIndex)
			asked.Store(index)
			switch {
			case index == "7.42":
				refuseCursor(w, registry.Error{MinIndex: "8.20"})
			case r.Method == http.MethodGet && strings.HasPrefix(r.URL.Path, wire.PathEvents):
				serveRestoredEvents(w, r)
			case r.Method == http.MethodGet:
				io.WriteString(w, `{"id":"`+string(someID)+`"}`)
			default:
				w.Header().Set(wire.HeaderIndex, "7.42")
				io.WriteString(w, `{"id":"x","op":"y","seq":0,"position":7}`)
			}
		})

		read := func() error { _, err := c.Record(t.Context(), someID); return err }
		write := func() {
			t.Helper()
			if _, err := c.Submit(t.Context(), []byte("op~")); err != nil {
				t.Fatal(err)
			}
		}

		write()
		if err := read(); !errors.Is(err, registry.Conflict) {
			t.Errorf("got %v, want a conflict", err)
		}
		if err := read(); err != nil || asked.Load() != "" {
			t.Errorf("second read: got %v with min_index %q, want success without min_index", err, asked.Load())
		}

		// A live stream reports the lost write to Disconnected, and continues.
		write()
		stop := errors.New("enough")
		var reported error
		err := c.Events(t.Context(), Follow{
			Live:         true,
			Disconnected: func(err error) { reported = err },
		}, func(wire.Event) error { return stop })

		if err != stop || !errors.Is(reported, registry.Conflict) {
			t.Errorf("live stream: ended with %v and reported %v, want it to report a conflict and continue", err, reported)
		}
	})
}
