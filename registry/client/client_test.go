package client

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

const someID = registry.ID("did:dcann:xz:bciqcn66knvkrtm4yq4yxhpgnpgtpk5fmm6yfrrqyo6vb2pd5wkvf3da")

// eventLine is the format of an event in a stream. Its arguments are the position and a number for the subject.
const eventLine = `{"position":%d,"type":"create","time":"2026-01-01T00:00:00.000Z","subject":"%064x","seq":0}` + "\n"

// clientOf serves f and returns a client of it.
func clientOf(t *testing.T, o Options, f http.HandlerFunc) *Client {
	t.Helper()
	o.Transport = memnet.Transport()
	c, err := New(memnet.Serve(t, f).URL+"/", o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// writeProblem answers with the problem document for err.
func writeProblem(w http.ResponseWriter, err error) {
	p := wire.ProblemOf(err)
	body, _ := wire.Encode(p)
	w.Header().Set("Content-Type", wire.TypeProblem)
	w.WriteHeader(p.Status)
	w.Write(body)
}

func TestProblemDocumentBecomesTypedError(t *testing.T) {
	t.Parallel()
	head := registry.OpIDOf([32]byte{1})
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		writeProblem(w, &registry.Error{Kind: registry.Conflict, Head: head, Detail: "prev is not the head"})
	})
	_, err := c.Submit(t.Context(), []byte("x~"))
	var typed *registry.Error
	if !errors.Is(err, registry.Conflict) || !errors.As(err, &typed) || typed.Head != head {
		t.Fatalf("got %v, want a conflict that says the head", err)
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	t.Parallel()
	var elsewhere atomic.Bool
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/elsewhere" {
			elsewhere.Store(true)
		}
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
	})
	if _, err := c.Record(t.Context(), someID); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("got %v, want unverifiable", err)
	}
	if elsewhere.Load() {
		t.Error("the redirect was followed")
	}
}

func TestAnswersAreCapped(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", wire.TypeJSON)
		for range maxAnswer/1024 + 2 {
			io.WriteString(w, strings.Repeat(" ", 1024))
		}
	})
	if _, err := c.Registry(t.Context()); !errors.Is(err, registry.Unverifiable) || !strings.Contains(fmt.Sprint(err), "longer") {
		t.Errorf("got %v, want to be told that the answer is too long", err)
	}
}

func TestLinesAreCapped(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, strings.Repeat("x", maxLine+1))
	})
	err := c.Resolve(t.Context(), []registry.ID{someID}, func(wire.ResolveLine) error { return nil })
	if !errors.Is(err, registry.Unverifiable) {
		t.Errorf("got %v, want unverifiable", err)
	}
}

func TestRecordWithWrongIDIsRefused(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, `{"id":"did:dcann:xz:other"}`)
	})
	if _, err := c.Record(t.Context(), someID); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("got %v, want unverifiable", err)
	}
}

func TestRetry(t *testing.T) {
	t.Parallel()
	cases := []struct {
		name     string
		retry    time.Duration
		first    error
		calls    int32
		wantKind registry.Kind // "" if it succeeds in the end
	}{
		{name: "unavailable, with retries", retry: time.Minute, first: &registry.Error{Kind: registry.Unavailable}, calls: 2},
		{name: "quota, with retries", retry: time.Minute, first: &registry.Error{Kind: registry.Quota}, calls: 2},
		{
			name:     "unavailable, without retries",
			retry:    0,
			first:    &registry.Error{Kind: registry.Unavailable},
			calls:    1,
			wantKind: registry.Unavailable,
		},
		{
			name:     "quota with a wait beyond the retry period",
			retry:    time.Second,
			first:    &registry.Error{Kind: registry.Quota, RetryAfter: time.Hour},
			calls:    1,
			wantKind: registry.Quota,
		},
		{
			name:     "conflict",
			retry:    time.Minute,
			first:    &registry.Error{Kind: registry.Conflict},
			calls:    1,
			wantKind: registry.Conflict,
		},
	}
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				var calls atomic.Int32
				c := clientOf(t, Options{Retry: tt.retry}, func(w http.ResponseWriter, r *http.Request) {
					if body, _ := io.ReadAll(r.Body); string(body) != "op~" {
						t.Errorf("attempt %d sent %q, want op~", calls.Load()+1, body)
					}
					if calls.Add(1) == 1 {
						writeProblem(w, tt.first)
						return
					}
					io.WriteString(w, `{"id":"x","op":"y","seq":0,"position":7}`)
				})
				done, err := c.Submit(t.Context(), []byte("op~"))
				if calls.Load() != tt.calls {
					t.Errorf("%d calls, want %d", calls.Load(), tt.calls)
				}
				if tt.wantKind == "" && (err != nil || done.Position != 7) {
					t.Errorf("got %v, %v, want position 7", done, err)
				}
				if tt.wantKind != "" && !errors.Is(err, tt.wantKind) {
					t.Errorf("got %v, want %s", err, tt.wantKind)
				}
			})
		})
	}
}

func TestRefusedConnectionIsUnavailable(t *testing.T) {
	t.Parallel()
	base := "http://" + testkit.Address(t) // reserved, so that no other server answers there
	c, err := New(base, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Registry(t.Context()); !errors.Is(err, registry.Unavailable) || !strings.Contains(fmt.Sprint(err), base) {
		t.Errorf("got %v, want unavailable, naming the registry", err)
	}
}

func TestReadsWaitForOwnWrites(t *testing.T) {
	t.Parallel()
	operations := [][]byte{[]byte("op~")}
	cases := []struct {
		name  string
		write func(context.Context, *Client) error
		want  string
	}{
		{"an operation", func(ctx context.Context, c *Client) error {
			_, err := c.Submit(ctx, operations[0])
			return err
		}, "consistency=linearizable&min_index=42"},
		{"a batch", func(ctx context.Context, c *Client) error {
			return c.SubmitBatch(ctx, slices.Values(operations), func(wire.BatchLine) error { return nil })
		}, "consistency=linearizable&min_index=42"},
		{"only reads before", func(ctx context.Context, c *Client) error {
			return errors.Join(
				c.Resolve(ctx, []registry.ID{someID}, func(wire.ResolveLine) error { return nil }),
				c.Events(ctx, Follow{}, func(wire.Event) error { return nil }))
		}, "consistency=linearizable"},
	}
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			var asked atomic.Value
			c := clientOf(t, Options{Consistency: wire.Linearizable}, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set(wire.HeaderIndex, "42")
				switch {
				case strings.HasPrefix(r.URL.Path, wire.PathEvents):
				case r.URL.Path == wire.PathResolve:
					io.WriteString(w, `{"id":"`+string(someID)+`","status":404}`+"\n")
				case r.URL.Path == wire.PathBatch:
					io.WriteString(w, `{"status":201}`+"\n")
				case r.Method == http.MethodGet:
					asked.Store(r.URL.Query().Encode())
					io.WriteString(w, `{"id":"`+string(someID)+`"}`)
				default:
					io.WriteString(w, `{"id":"x","op":"y","seq":0,"position":7}`)
				}
			})
			if err := tt.write(t.Context(), c); err != nil {
				t.Fatal(err)
			}
			if _, err := c.Record(t.Context(), someID); err != nil {
				t.Fatal(err)
			}
			if got := asked.Load(); got != tt.want {
				t.Errorf("the read has the query %v, want %s", got, tt.want)
			}
		})
	}
}

// If a connection breaks in the middle of a batch, no operation is lost, and
// none is answered twice.
func TestBatchResumesAfterBrokenConnection(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var calls atomic.Int32
		c := clientOf(t, Options{Retry: time.Minute}, func(w http.ResponseWriter, r *http.Request) {
			first := calls.Add(1) == 1
			lines := bufio.NewScanner(r.Body)
			for n := 0; lines.Scan(); n++ {
				if first && n == 3 {
					panic(http.ErrAbortHandler)
				}
				fmt.Fprintf(w, `{"status":201,"op":%s}`+"\n", lines.Text())
				w.(http.Flusher).Flush()
			}
		})
		var sent, got []string
		for n := range 8 {
			sent = append(sent, fmt.Sprintf("op-%d", n))
		}
		err := c.SubmitBatch(t.Context(), func(yield func([]byte) bool) {
			for _, op := range sent {
				if !yield([]byte(op)) {
					return
				}
			}
		}, func(l wire.BatchLine) error {
			got = append(got, string(l.Op))
			return nil
		})
		if err != nil || !slices.Equal(got, sent) || calls.Load() != 2 {
			t.Errorf("%d calls, %v, %v, want 2 calls and every operation answered once", calls.Load(), got, err)
		}
	})
}

func TestBatchIsSentInParts(t *testing.T) {
	t.Parallel()
	var calls atomic.Int32
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		calls.Add(1)
		body, err := io.ReadAll(r.Body)
		if err != nil || len(body) > batchBytes {
			t.Errorf("got a request of %d bytes, %v, want at most %d", len(body), err, batchBytes)
		}
		for line := range strings.Lines(string(body)) {
			if len(line) > 10 {
				// Echo the operation's name without its padding.
				line = line[:9] + "\"\n"
			}
			fmt.Fprintf(w, `{"status":201,"op":%s}`+"\n", strings.TrimSpace(line))
		}
	})
	got := 0
	each := func(l wire.BatchLine) error {
		if want := fmt.Sprintf("op-%05d", got); string(l.Op) != want {
			return fmt.Errorf("answer %d is of %s", got, l.Op)
		}
		got++
		return nil
	}
	operations := func(n, size int) func(func([]byte) bool) {
		return func(yield func([]byte) bool) {
			for i := range n {
				if !yield([]byte(fmt.Sprintf("op-%05d%s", i, strings.Repeat("x", size)))) {
					return
				}
			}
		}
	}
	if err := c.SubmitBatch(t.Context(), operations(2*batchLines+1, 0), each); err != nil || got != 2*batchLines+1 || calls.Load() != 3 {
		t.Errorf("split by lines: got %d answers in %d requests, %v, want %d in 3", got, calls.Load(), err, 2*batchLines+1)
	}
	got = 0
	calls.Store(0)
	if err := c.SubmitBatch(t.Context(), operations(300, 30<<10), each); err != nil || got != 300 || calls.Load() != 3 {
		t.Errorf("split by bytes: got %d answers in %d requests, %v, want 300 in 3", got, calls.Load(), err)
	}
}

func TestTruncatedBatchResponseIsUnavailable(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, `{"status":201,"op":"a"}`+"\n")
	})
	ops := slices.Values([][]byte{[]byte("a"), []byte("b")})
	err := c.SubmitBatch(t.Context(), ops, func(wire.BatchLine) error { return nil })
	if !errors.Is(err, registry.Unavailable) {
		t.Errorf("got %v, want unavailable, since one operation was not answered", err)
	}
}

func TestResolveRefusesLineWithWrongID(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, `{"id":"did:dcann:xz:other","status":404}`+"\n")
	})
	err := c.Resolve(t.Context(), []registry.ID{someID}, func(wire.ResolveLine) error { return nil })
	if !errors.Is(err, registry.Unverifiable) {
		t.Errorf("got %v, want unverifiable", err)
	}
}

// An error of the caller's function is returned as it is, even if it looks like one
// that could be retried.
func TestCallbackErrorIsNotRetried(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var calls atomic.Int32
		c := clientOf(t, Options{Retry: time.Minute}, func(w http.ResponseWriter, r *http.Request) {
			calls.Add(1)
			io.WriteString(w, `{"id":"`+string(someID)+`","status":200}`+"\n")
		})
		own := registry.Errorf(registry.Unavailable, "the caller's disk is full")
		err := c.Resolve(t.Context(), []registry.ID{someID}, func(wire.ResolveLine) error { return own })
		if err != error(own) || calls.Load() != 1 {
			t.Errorf("%d calls, %v, want one call and the caller's error", calls.Load(), err)
		}
	})
}

// If a live stream breaks, no event is repeated and none is missing.
func TestEventsResume(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var calls atomic.Int32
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

// With Options.Retry, a node that cannot answer yet is asked again. This is
// so before the first event, and also in the middle of a journal that is read to its end.
func TestEventsRetryWhileNodeIsUnavailable(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		for _, live := range []bool{false, true} {
			var calls atomic.Int32
			c := clientOf(t, Options{Retry: time.Minute}, func(w http.ResponseWriter, r *http.Request) {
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

// TestEventsRequestSealsAfterReconnect checks that Follow.Seals asks for the seals, also when a broken stream is resumed.
func TestEventsRequestSealsAfterReconnect(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		for _, seals := range []bool{false, true} {
			var asked []string
			c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
				asked = append(asked, r.URL.RawQuery)
				fmt.Fprintf(w, `{"position":%d,"cursor":"9.%[1]d","type":"seal","time":"2026-01-01T00:00:00.000Z","root":"%064[1]x","epoch":9}`+"\n", len(asked))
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

// A live stream has begun even if it breaks before its first event.
func TestEventsReconnectBeforeFirstEvent(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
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

func TestEventsRefuseRepeatedPosition(t *testing.T) {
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
	testkit.Virtual(t, func(t *testing.T) {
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

// The time that a caller takes for a line does not count as silence of the
// registry. The time between two heartbeats does not count either, however short Options.Timeout is.
func TestSlowCallbackDoesNotTimeOutStream(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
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

func TestResolutionErrors(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", wire.TypeResolution+"; charset=utf-8")
		w.WriteHeader(http.StatusNotFound)
		body, _ := wire.Encode(wire.Resolution{
			Document: []byte("null"),
			Metadata: wire.ResolutionMetadata{Error: wire.DIDNotFound.Error("no such passport")},
		})
		w.Write(body)
	})
	if _, err := c.ResolveDID(t.Context(), string(someID)); !errors.Is(err, registry.NotFound) || err.Error() != "no such passport" {
		t.Errorf("got %v, want not-found with the registry's words", err)
	}
}

func TestNewRefusesInvalidURLs(t *testing.T) {
	t.Parallel()
	for _, base := range []string{
		"", "registry.example", "ftp://registry.example", "http://", "http://r.example/?q",
		"http://r.example/#f", "http://r.example,", "http://r.example,r.example:80",
	} {
		if _, err := New(base, Options{}); !errors.Is(err, registry.Invalid) {
			t.Errorf("New(%q): got %v, want invalid", base, err)
		}
	}
}
