package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// If a live stream breaks, no event is repeated and none is missing.
func TestEventsResumeAfterBrokenConnection(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var calls atomic.Int32

		// Each response has the two events after the cursor, and then the connection breaks. Five events therefore need three
		// connections.
		c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
			from := 0
			if after := r.URL.Query().Get(wire.ParamAfter); after != "" {
				fmt.Sscan(after, &from)
				from++
			}

			calls.Add(1)
			fmt.Fprint(w, "\n") // a heartbeat
			for n := range 2 {
				fmt.Fprintf(w, eventLine, from+n, n)
			}

			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		})

		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var got []uint64
		lost := 0

		err := c.Events(ctx, Follow{Live: true, Disconnected: func(error) { lost++ }}, func(e wire.Event) error {
			got = append(got, e.Position)
			if len(got) == 5 {
				stop()
			}
			return nil
		})

		if !errors.Is(err, context.Canceled) || len(got) < 5 || lost < 2 {
			t.Fatalf("got positions %v, %v and %d disconnections, want 5 events, a cancellation and at least 2 disconnections",
				got, err, lost)
		}

		for i, position := range got {
			if position != uint64(i) {
				t.Fatalf("got positions %v, want every one once, in order", got)
			}
		}
	})
}

// With Options.Retry, an unavailable node is retried, both before the first event and in the middle of the stream.
func TestEventsRetryWhileNodeIsUnavailable(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		for _, live := range []bool{false, true} {
			var calls atomic.Int32
			c := clientOf(t, Options{Retry: time.Minute}, func(w http.ResponseWriter, r *http.Request) {
				// Requests 1 and 3 are rejected. Request 2 gets the event at position 2, and then its connection breaks. Request
				// 4 gets the event at position 4.
				n := calls.Add(1)
				if n == 1 || n == 3 {
					writeProblem(w, registry.Errorf(registry.Unavailable, "this node is opening its data"))
					return
				}

				fmt.Fprintf(w, eventLine, n, n)
				w.(http.Flusher).Flush()
				if n == 2 {
					panic(http.ErrAbortHandler)
				}
			})

			var got []uint64
			errStop := errors.New("enough")
			err := c.Events(t.Context(), Follow{Live: live}, func(e wire.Event) error {
				got = append(got, e.Position)
				if live && e.Position == 4 {
					return errStop
				}
				return nil
			})

			var wantErr error
			if live {
				wantErr = errStop
			}
			if err != wantErr || !slices.Equal(got, []uint64{2, 4}) {
				t.Errorf("live %v: got %v, %v, want the events of the second and the fourth answer", live, got, err)
			}
		}
	})
}

// Follow.Seals adds seals=true to every request, including one that resumes a broken stream.
func TestEventStreamStillIncludesSealsAfterReconnect(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		for _, seals := range []bool{false, true} {
			var asked []string
			c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
				asked = append(asked, r.URL.RawQuery)
				fmt.Fprintf(w, `{"position":%d,"cursor":"9.%[1]d","type":"seal","time":"2026-01-01T00:00:00.000Z","root":"%064[1]x","epoch":9}`+"\n",
					len(asked))
			})

			errStop := errors.New("enough")
			err := c.Events(t.Context(), Follow{Live: true, Seals: seals}, func(e wire.Event) error {
				if e.Epoch != 9 || e.Root == "" || e.Seq != nil {
					t.Errorf("got seal %+v, want epoch 9, a root and no seq", e)
				}
				if e.Position == 2 {
					return errStop
				}
				return nil
			})

			want := []string{"", "after=9.1"}
			if seals {
				want = []string{"seals=true", "after=9.1&seals=true"}
			}
			if err != errStop || !slices.Equal(asked, want) {
				t.Errorf("asked %q, %v, want %q", asked, err, want)
			}
		}
	})
}

func TestClientReconnectsIfStreamBreaksBeforeFirstEvent(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var calls atomic.Int32
		c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
			if calls.Add(1) == 1 {
				w.(http.Flusher).Flush()
				panic(http.ErrAbortHandler)
			}
			fmt.Fprintf(w, eventLine, 0, 1)
		})

		errStop := errors.New("enough")
		err := c.Events(t.Context(), Follow{Live: true}, func(wire.Event) error { return errStop })
		if err != errStop {
			t.Errorf("got %v after %d calls, want the event of the second", err, calls.Load())
		}
	})
}

// This server sends position 3 twice.
func TestRepeatedEventPositionIsRejected(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		for range 2 {
			fmt.Fprintf(w, eventLine, 3, 1)
		}
	})

	err := c.Events(t.Context(), Follow{}, func(wire.Event) error { return nil })
	if !errors.Is(err, registry.Unverifiable) {
		t.Errorf("got %v, want unverifiable", err)
	}
}

func TestIdleStreamTimesOut(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		c := clientOf(t, Options{Timeout: 50 * time.Millisecond}, func(w http.ResponseWriter, r *http.Request) {
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		})
		err := c.Events(t.Context(), Follow{}, func(wire.Event) error { return nil })
		if !errors.Is(err, registry.Unavailable) || !strings.Contains(fmt.Sprint(err), "silent") {
			t.Errorf("got %v, want to be told of the silence", err)
		}
	})
}

// Time spent in the callback does not count towards the idle timeout. A live stream also does not time out between two
// heartbeats, however short Options.Timeout is.
func TestSlowCallbackDoesNotTimeOutStream(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		const timeout = 500 * time.Millisecond
		c := clientOf(t, Options{Timeout: timeout, Retry: time.Minute}, func(w http.ResponseWriter, r *http.Request) {
			for n := range 2 {
				fmt.Fprintf(w, eventLine, n, n)
				w.(http.Flusher).Flush()
				time.Sleep(3 * timeout / 2)
			}
		})

		errStop := errors.New("enough")
		for _, live := range []bool{false, true} {
			lost := func(err error) { t.Errorf("live %v: unexpected disconnection: %v", live, err) }
			err := c.Events(t.Context(), Follow{Live: live, Disconnected: lost}, func(e wire.Event) error {
				if !live {
					time.Sleep(2 * timeout)
				} else if e.Position == 1 {
					return errStop
				}
				return nil
			})

			var wantErr error
			if live {
				wantErr = errStop
			}
			if err != wantErr {
				t.Errorf("live %v: got %v, want the stream to deliver both events", live, err)
			}
		}
	})
}
