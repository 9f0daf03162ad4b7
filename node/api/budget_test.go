package api

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// An address can have only a limited number of requests in flight, and reaching that limit does not affect other addresses. When
// a request ends, its slot is released.
func TestConcurrentRequestsAreLimitedPerAddress(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")} }})
		const (
			header = "X-Forwarded-For"
			one    = "192.0.2.1"
			other  = "192.0.2.2"
		)

		running := func(b *limit.ResourceBudget) int { return int(heldBy(b, one)) }
		expectRefused := func(a answer) {
			t.Helper()
			if p := a.problem(t, registry.Quota); p.Cause != "rate-limit" || p.RetryAfter != 2 || a.Header.Get("Retry-After") != "2" {
				t.Errorf("%s: got %+v with %v, want Retry-After 2 in both", a.Request.URL, p, a.Header)
			}
		}

		// Check the limit on event streams.
		var last *eventReader
		for range wire.MaxStreamsPerAddress {
			last = f.followEvents(wire.PathEvents, header, one)
		}
		expectRefused(f.get(wire.PathEvents, header, one))

		f.get(wire.EventsPath(wire.Cursor{}, 0, false), header, other).want(t, http.StatusOK)
		last.cancel()
		testkit.Eventually(t, "the place of a stream that ended", func() bool {
			return running(f.Limits.Streams) < wire.MaxStreamsPerAddress
		})

		f.get(wire.EventsPath(wire.Cursor{}, 0, false), header, one).want(t, http.StatusOK)

		// Check the limits on batches of operations and of identifiers.
		for _, c := range []struct {
			path, contentType, body string
			budget                  *limit.ResourceBudget
			maximum                 int
		}{
			{path: wire.PathBatch, contentType: wire.TypeNDJSON, body: "1\n", budget: f.Limits.Batches, maximum: wire.MaxBatchesPerAddress},
			{
				path:        wire.PathResolve,
				contentType: wire.TypeJSON, body: "[]", budget: f.Limits.Resolves, maximum: wire.MaxResolvesPerAddress,
			},
		} {
			post := func(addr string) answer { return f.post(c.path, c.contentType, []byte(c.body), header, addr) }
			var open []*io.PipeWriter
			var answers []<-chan answer
			for range c.maximum { // requests whose bodies stay open
				w, answered := f.startPost(c.path, c.contentType, one)
				open = append(open, w)
				answers = append(answers, answered)
			}
			testkit.Eventually(t, "the places of "+c.path, func() bool { return running(c.budget) == c.maximum })
			expectRefused(post(one))

			post(other).want(t, http.StatusOK)
			for _, w := range open {
				_, _ = io.WriteString(w, c.body)
				w.Close()
			}

			for _, answered := range answers {
				if a := <-answered; a.Response == nil || a.StatusCode != http.StatusOK {
					t.Errorf("%s: got %+v, want status 200", c.path, a)
				}
			}
			testkit.Eventually(t, "the end of "+c.path, func() bool { return running(c.budget) == 0 })
			post(one).want(t, http.StatusOK)
		}

		// Each limit has refused one request, and all streams but the cancelled one are still open.
		metrics := string(f.get(wire.PathMetrics).body)
		for _, name := range []string{"streams", "batches", "resolves"} {
			if !strings.Contains(metrics, fmt.Sprintf("dcann_http_limited_total{limit=%q} 1\n", name)) {
				t.Errorf("the refusal of %s is not counted", name)
			}
		}

		if !strings.Contains(metrics, fmt.Sprintf("dcann_http_in_use{budget=\"streams\"} %d\n", wire.MaxStreamsPerAddress-1)) {
			t.Errorf("the metrics lack the number of streams in use:\n%s", metrics)
		}
	})
}

// heldBy returns how much of the budget b an address is using.
func heldBy(b *limit.ResourceBudget, addr string) int64 {
	return b.UsedBy(limit.ClientSourceOf(netip.MustParseAddr(addr)))
}

// Applying a batch's operations may take longer than the deadline for reading its body. The server must not treat the expired
// deadline as a sign that the client has disconnected.
func TestBatchProcessingMayOutlastBodyReadDeadline(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		cl := &faultyCluster{}
		f := newFixture(t, fixtureOptions{
			api: func(c *Config) { c.BodySilence = time.Second },
			raft: func(c Cluster) Cluster {
				cl.Cluster = c
				return cl
			},
			server: func(s *http.Server) { s.WriteTimeout = time.Second },
		})

		p, _ := f.passport()
		line := append(append([]byte{'"'}, p.sign(nil).Bytes()...), "\"\n"...)
		cl.delay = 2 * time.Second
		got := ndjson[wire.BatchLine](t, f.post(wire.PathBatch, wire.TypeNDJSON, line).want(t, http.StatusOK).body)
		if got[0].Status != http.StatusCreated {
			t.Errorf("slow operation: got the problem %+v, want status 201", got[0].Problem)
		}

		// The client also gets the response if the whole batch is rejected after the deadline.
		long := append(line, strings.Repeat("x", wire.MaxBatchLine+1)...)
		f.post(wire.PathBatch, wire.TypeNDJSON, long).problem(t, registry.TooLarge)
	})
}

// Clients that announce a body but do not send it must leave memory for other requests.
func TestLittleMemoryIsReservedUntilBodyArrives(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		p, _ := f.passport()
		w, answered := f.startPost(wire.PathOperations, wire.TypeOperation, "192.0.2.1")
		testkit.Eventually(t, "the request", func() bool { return f.Limits.Memory.Used() == lookup.PendingBodyBytes })

		// Block parsing, so that the request stays in flight with its full reservation once the body has arrived.
		free := takeAllTokens(f.writes.parseTokens)
		_, _ = w.Write(p.sign(nil).Bytes())
		w.Close()
		testkit.Eventually(t, "the body", func() bool { return f.Limits.Memory.Used() == lookup.RequestBytes })
		free()
		if a := <-answered; a.Response == nil || a.StatusCode != http.StatusCreated {
			t.Errorf("got %+v, want status 201", a)
		}
	})
}

// The regexp thousands matches the comma in a number like 4,096.
var thousands = regexp.MustCompile(`(\d),(\d{3})`)

// The table of budgets in limits.md must match the API's constants. A test in package node covers the table's first rows.
func TestDocumentedLimitsMatchCode(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		text, err := os.ReadFile("../../docs/reference/limits.md")
		if err != nil {
			t.Fatal(err)
		}

		_, table, _ := strings.Cut(thousands.ReplaceAllString(string(text), "$1$2"), "\n| requests | ")
		table, _, _ = strings.Cut(table, "\n\n")
		rows := strings.Split("| requests | "+table, "\n")
		want := []string{
			"requests | – | `requests-per-second`; twice as many at once",
			"records created | – | `creations-per-hour`",
			fmt.Sprintf("scrapes of `/metrics` | – | %d a second, %d at once;", lookup.ScrapesPerSecond, lookup.ScrapeBurst),
			fmt.Sprintf("memory of in-flight requests: %d KiB each (%d KiB until the body arrives), plus large bodies and responses | %d MiB | a quarter of what is free",
				lookup.RequestBytes>>10, lookup.PendingBodyBytes>>10, lookup.DefaultMemoryBytes>>20),
			fmt.Sprintf("event streams | %d, each for %s at most | %d, and a quarter of what is free",
				wire.MaxStreams, map[time.Duration]string{time.Hour: "an hour"}[wire.StreamLife], wire.MaxStreamsPerAddress),
			fmt.Sprintf("batches of operations | – | %d", wire.MaxBatchesPerAddress),
			fmt.Sprintf("in-flight lines of these batches | %d | %d for one batch", maxLinesInFlight, maxLinesPerBatch),
			fmt.Sprintf("batches of identifiers | – | %d", wire.MaxResolvesPerAddress),
			fmt.Sprintf("a request body | at most %.0f s without data, at least %d KiB a second, at most %.0f min | –",
				wire.BodySilence.Seconds(), wire.BodyRate>>10, wire.BodyTimeout.Minutes()),
			fmt.Sprintf("a response | at most %.0f s for the next 64 KiB; at least %d KiB a second if the response is held in memory | –",
				wire.WriteTimeout.Seconds(), lookup.MinClientBytesPerSecond>>10),
			fmt.Sprintf("a page of a history or of organisations | %d MiB, %d organisations examined | –", wire.MaxPageBytes>>20, maxExamined),
			fmt.Sprintf("pages being rendered or queued | half the cores render | %d | 429, `Retry-After`; 503 for a page that waits for more than %.0f s",
				wire.MaxPagesPerAddress, wire.MaxWait.Seconds()),
			fmt.Sprintf("compressors of long responses | %d MiB each, from the memory budget | as for memory", lookup.CompressorBytes>>20),
			"events and compressed chunks being processed | one of each per two cores | –",
			"concurrent signature checks | one per core | –",
		}
		if len(rows) != len(want) {
			t.Fatalf("the table has %d rows from the requests on, want %d", len(rows), len(want))
		}

		for i, row := range rows {
			if !strings.HasPrefix(row, "| "+want[i]) {
				t.Errorf("the table in docs/reference/limits.md says\n%s\nthe code says\n| %s", row, want[i])
			}
		}

		// The table states some limits in words, such as "half the cores". Check these on a real server.
		f := newFixture(t, fixtureOptions{})
		processors := lookup.UsableCPUs()
		for tokens, maximum := range map[chan struct{}]int{
			f.PageTokens:                 processors / 2,
			f.Server.events.renderTokens: processors / 2,
			f.CompressTokens:             processors / 2,
			f.writes.parseTokens:         processors,
		} {
			if cap(tokens) != max(1, maximum) {
				t.Errorf("%d tokens on %d processors, want %d", cap(tokens), processors, maximum)
			}
		}

		from := limit.ClientSourceOf(netip.MustParseAddr("192.0.2.1"))
		now := time.Now()
		burst := 2 * float64(f.writes.config.RequestsPerSecond)
		if r := f.Limits.Requests; r.Take(from, burst, now) != 0 || r.Take(from, 1, now) == 0 {
			t.Errorf("the burst of the request limit is not exactly %v", burst)
		}
	})
}
