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
const eventLine = `{"position":%d,"cursor":"%[1]d","type":"create","time":"2026-01-01T00:00:00.000Z","subject":"%064[2]x","seq":0}` + "\n"

// clientOf starts a server with the handler f, and returns a client for it.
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

// writeProblem responds with the problem document for err.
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

func TestOversizedResponseIsRejected(t *testing.T) {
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

func TestOversizedStreamLineIsRejected(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, strings.Repeat("x", maxLine+1))
	})
	err := c.Resolve(t.Context(), []registry.ID{someID}, func(wire.ResolveLine) error { return nil })
	if !errors.Is(err, registry.Unverifiable) {
		t.Errorf("got %v, want unverifiable", err)
	}
}

func TestRecordWithWrongIDIsRejected(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, `{"id":"did:dcann:xz:other"}`)
	})
	if _, err := c.Record(t.Context(), someID); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("got %v, want unverifiable", err)
	}
}

// The server rejects the first request, and accepts the second. The client retries only temporary errors, and only within
// Options.Retry.
func TestOnlyTemporaryErrorsAreRetried(t *testing.T) {
	t.Parallel()
	cases := []struct {
		name     string
		retry    time.Duration
		first    error
		calls    int32
		wantKind registry.Kind // "" if the call eventually succeeds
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
			testkit.RunInVirtualTime(t, func(t *testing.T) {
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

func TestRefusedConnectionReturnsUnavailableError(t *testing.T) {
	t.Parallel()
	base := "http://" + testkit.FreeAddress(t) // the address is reserved, so no other server listens there
	c, err := New(base, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Registry(t.Context()); !errors.Is(err, registry.Unavailable) || !strings.Contains(fmt.Sprint(err), base) {
		t.Errorf("got %v, want unavailable, naming the registry", err)
	}
}

// Every response carries the index 42. After a write, the client sends that index as min_index, so that any node returns the
// written data. The client ignores the index that comes with the response to a read.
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

// If the connection breaks in the middle of a batch, every operation still gets exactly one result.
func TestBatchResumesAfterBrokenConnection(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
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

// A batch is split into requests of at most batchLines lines and batchBytes bytes. The results keep their order.
func TestLargeBatchIsSplitIntoSeveralRequests(t *testing.T) {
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

	// The helper "operations" yields n numbered operations, each padded with "size" bytes.
	operations := func(n, size int) func(func([]byte) bool) {
		return func(yield func([]byte) bool) {
			for i := range n {
				if !yield([]byte(fmt.Sprintf("op-%05d%s", i, strings.Repeat("x", size)))) {
					return
				}
			}
		}
	}

	if err := c.SubmitBatch(t.Context(), operations(2*batchLines+1, 0), each); err != nil || got != 2*batchLines+1 ||
		calls.Load() != 3 {
		t.Errorf("split by lines: got %d answers in %d requests, %v, want %d in 3", got, calls.Load(), err, 2*batchLines+1)
	}

	got = 0
	calls.Store(0)
	if err := c.SubmitBatch(t.Context(), operations(300, 30<<10), each); err != nil || got != 300 || calls.Load() != 3 {
		t.Errorf("split by bytes: got %d answers in %d requests, %v, want 300 in 3", got, calls.Load(), err)
	}
}

func TestTruncatedBatchResponseReturnsUnavailableError(t *testing.T) {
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

func TestResolveRejectsResultWithWrongID(t *testing.T) {
	t.Parallel()
	c := clientOf(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, `{"id":"did:dcann:xz:other","status":404}`+"\n")
	})
	err := c.Resolve(t.Context(), []registry.ID{someID}, func(wire.ResolveLine) error { return nil })
	if !errors.Is(err, registry.Unverifiable) {
		t.Errorf("got %v, want unverifiable", err)
	}
}

func TestCallbackErrorIsNotRetried(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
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

// An error inside a DID resolution result becomes an error of the matching kind, with the registry's message.
func TestFailedDIDResolutionReturnsTypedError(t *testing.T) {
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
