package api

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// startPost starts a POST request from the client address "from". The caller writes the body to the returned writer, and receives
// the response from the channel.
func (f *fixture) startPost(path, contentType, from string) (*io.PipeWriter, <-chan answer) {
	f.Helper()
	r, w := io.Pipe()
	f.Cleanup(func() { r.Close() })
	req, err := http.NewRequestWithContext(f.Context(), http.MethodPost, f.url+path, r)
	if err != nil {
		f.Fatal(err)
	}

	req.Header.Set("Content-Type", contentType)
	req.Header.Set("X-Forwarded-For", from)
	answered := make(chan answer, 1)
	go func() {
		defer close(answered)
		res, err := f.client.Do(req)
		if err != nil {
			return
		}
		defer res.Body.Close()
		text, _ := io.ReadAll(res.Body)
		answered <- answer{res, text}
	}()
	return w, answered
}

// The "drip" helper posts a slow body, and returns the response. It sends chunkSize bytes every 10 ms. If chunkSize is 0, it
// sends one byte and then stalls.
func (f *fixture) drip(path, contentType string, chunkSize int) answer {
	w, answered := f.startPost(path, contentType, "192.0.2.1")
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		text := strings.Repeat("\n", max(chunkSize, 1))
		for {
			if _, err := io.WriteString(w, text); err != nil || chunkSize == 0 {
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
	}()

	var a answer
	select {
	case a = <-answered:
	case <-time.After(patience):
	}

	w.CloseWithError(io.ErrClosedPipe)
	<-sent
	return a
}

// trustLoopbackProxy makes the server trust X-Forwarded-For from loopback, so that a test can act as many clients.
var trustLoopbackProxy = func(c *Config) { c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")} }

// A batch whose body stalls halfway must not delay other clients' batches.
func TestUnfinishedBatchesDoNotBlockOtherClients(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: trustLoopbackProxy})
		for _, c := range []struct {
			path, contentType, part, whole string
			budget                         *limit.ResourceBudget
			share                          int
		}{
			{
				path:        wire.PathBatch,
				contentType: wire.TypeNDJSON, part: "1\n", whole: "1\n", budget: f.Limits.Batches,
				share: wire.MaxBatchesPerAddress,
			},
			{
				path:        wire.PathResolve,
				contentType: wire.TypeJSON, part: `["a",`, whole: `["a"]`, budget: f.Limits.Resolves,
				share: wire.MaxResolvesPerAddress,
			},
		} {
			// Twenty addresses each start the maximum number of requests, and send only part of each body.
			const addresses = 20
			for i := range addresses {
				for range c.share {
					w, _ := f.startPost(c.path, c.contentType, fmt.Sprintf("192.0.2.%d", i+1))
					go func() { _, _ = io.WriteString(w, c.part) }()
				}
			}
			testkit.Eventually(t, "all unfinished requests are in flight", func() bool { return c.budget.Used() == int64(addresses*c.share) })

			// A complete request from another address still succeeds.
			f.post(c.path, c.contentType, []byte(c.whole), "X-Forwarded-For", "198.51.100.1").want(t, http.StatusOK)
		}
	})
}

// One sender stalls, one is too slow, and one never finishes. Each must get a 408 that gives the reason, and its concurrency slot
// must be released.
func TestSlowRequestBodyTimesOut(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) {
			trustLoopbackProxy(c)
			c.BodySilence = 300 * time.Millisecond
		}})

		shortTimeout := newFixture(t, fixtureOptions{api: func(c *Config) {
			trustLoopbackProxy(c)
			c.BodyTimeout = 300 * time.Millisecond
		}})

		for _, c := range []struct {
			what      string
			server    *fixture
			chunkSize int // the bytes sent every 10 ms; with 0, the body stalls
		}{
			{"silence", f, 0}, {"dripping", f, 1}, {"no end", shortTimeout, 100},
		} {
			for path, contentType := range map[string]string{
				wire.PathBatch:      wire.TypeNDJSON,
				wire.PathResolve:    wire.TypeJSON,
				wire.PathOperations: wire.TypeOperation,
			} {
				if c.chunkSize > 1 && path != wire.PathBatch {
					continue // the other routes' size limits are too low for this case
				}
				a := c.server.drip(path, contentType, c.chunkSize)
				if a.Response == nil {
					t.Fatalf("%s, %s: no answer", c.what, path)
				}
				if a.StatusCode != http.StatusRequestTimeout || !strings.Contains(string(a.body), "too slowly") {
					t.Errorf("%s, %s: got status %d with %s, want 408 that says the body came too slowly", c.what, path, a.StatusCode, a.body)
				}
				a.conforms(t)
			}
		}
		testkit.Eventually(t, "all budgets are released", func() bool { return f.Limits.Batches.Used()+f.Limits.Resolves.Used() == 0 })
	})
}
