package benchcmd

import (
	"context"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
)

const testProvider = registry.ID("did:dcann:xz:bciqaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa")

// The generator writes its operations' JSON by hand, so check that the registry accepts them and their signatures.
func TestGeneratedPassportsPassRegistryValidation(t *testing.T) {
	t.Parallel()
	people := &population{seed: "test", country: "xz", provider: testProvider}
	policy := registry.DefaultPolicy("xz")
	now := time.Now()
	seen := map[registry.ID]bool{}

	for n := range uint64(20) {
		raw, id := people.appendCreate(nil, n, now.Unix())
		op, err := registry.ParseOperation(raw)
		if err != nil {
			t.Fatalf("passport %d: %v\n%s", n, err, raw)
		}
		if op.ID != id || seen[id] {
			t.Errorf("passport %d: identifier %s, expected %s, never given before", n, id, op.ID)
		}

		seen[id] = true

		// A nil Lineage is a record that does not exist yet.
		if _, err := (*registry.Lineage)(nil).Check(op, registry.Env{Now: registry.MillisOf(now), Policy: &policy}); err != nil {
			t.Errorf("passport %d: %v", n, err)
		}
		if len(op.Record.Rotation) != 2 || len(op.Record.Strands) != 8 || len(op.Disclosures) != 1 {
			t.Errorf("passport %d: %d rotation keys, %d digests, %d disclosed: expected 2, 8 and 1",
				n, len(op.Record.Rotation), len(op.Record.Strands), len(op.Disclosures))
		}

		got := people.digestOf(n)
		if op.Disclosures[0].Digest != got || op.Disclosures[0].Strand.Provider != testProvider {
			t.Errorf("passport %d: digest %s, expected %s", n, got, op.Disclosures[0].Digest)
		}
	}
}

// A key depends only on the seed, its kind ('r' for rotation, 'g' for grant) and its number.
func TestBenchKeysAreDerivedFromSeed(t *testing.T) {
	t.Parallel()
	one := &population{seed: "1", country: "xz", provider: testProvider}
	two := &population{seed: "2", country: "xz", provider: testProvider}

	if !one.key('r', 7).Equal((&population{seed: "1"}).key('r', 7)) {
		t.Error("the same seed and number gave another key")
	}
	if one.key('r', 7).Equal(two.key('r', 7)) || one.key('r', 7).Equal(one.key('g', 7)) || one.key('r', 7).Equal(one.key('r', 8)) {
		t.Error("another seed, kind or number gave the same key")
	}
}

func TestLatencyQuantilesAreAccurateToOnePercent(t *testing.T) {
	t.Parallel()

	// Two workers record 1 to 1999 µs and one outlier, 2000 samples in all. The outlier is capped at an hour.
	parts := []*result{newResult(), newResult()}
	for i := 1; i < 2000; i++ {
		parts[i%2].took(time.Duration(i) * time.Microsecond)
	}
	parts[0].took(2 * longestLatency)
	r := sumReports(parts)
	for want, got := range map[float64]float64{1000: r.P50Micros, 1800: r.P90Micros, 1980: r.P99Micros, 3600e6: r.MaxMicros} {
		if math.Abs(got-want)/want > 0.01 {
			t.Errorf("a quantile is %.0f µs: expected %.0f within 1 %%", got, want)
		}
	}
	if median := sumReports([]*result{newResult()}).P50Micros; median != 0 {
		t.Errorf("the median of no answers is %.0f: expected 0", median)
	}
}

func TestRandomIDPickerFollowsZipfDistribution(t *testing.T) {
	t.Parallel()
	pick, err := newPicker(zipf, 50_000, 0)
	if err != nil {
		t.Fatal(err)
	}
	pick.random = rand.New(rand.NewPCG(1, 2))

	counts := make([]int, 50_000)
	const draws = 200_000
	for range draws {
		counts[pick.next()]++
	}

	// By Zipf's law, the first of 10,000 identifiers gets 1/H(10000) = 10.2 % of all draws, and the second gets half as many.
	for i, want := range []float64{0.1022, 0.0511, 0.0341} {
		if got := float64(counts[i]) / draws; math.Abs(got-want) > 0.005 {
			t.Errorf("identifier %d was chosen in %.4f of draws: expected %.4f", i, got, want)
		}
	}

	for i, n := range counts[hotSet:] {
		if n > 0 {
			t.Fatalf("identifier %d was chosen: expected none after the first %d", hotSet+i, hotSet)
		}
	}

	if _, err := newPicker("normal", 10, 0); err == nil {
		t.Error("an unknown distribution was taken")
	}
}

// loadWorker is a sender that requests its paths round-robin.
type loadWorker struct {
	target host
	paths  []string
	asked  *atomic.Int64
	most   int64
}

func (w *loadWorker) next() ([]byte, bool) {
	n := w.asked.Add(1) - 1
	if n >= w.most {
		return nil, false
	}
	return w.target.get(w.paths[n%int64(len(w.paths))]), true
}

// The method count reports one item per byte of the response body, and one rejected item.
func (*loadWorker) count(body []byte) (int, int) { return len(body), 1 }

func TestLoadReportSeparatesSuccessesFromErrors(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/length":
			io.WriteString(w, "12345")
		case "/chunks":
			for range 3 {
				fmt.Fprint(w, strings.Repeat("x", 7))
				w.(http.Flusher).Flush()
			}
		case "/nothing":
			w.WriteHeader(http.StatusNoContent)
		case "/problem":
			w.WriteHeader(http.StatusConflict)
			io.WriteString(w, `{"type":"https://dcann.org/problems/conflict","title":"t","status":409}`)
		case "/broken":
			panic(http.ErrAbortHandler)
		}
	}))
	t.Cleanup(server.Close)
	target, err := parseHost(new(program.Session), server.URL)
	if err != nil {
		t.Fatal(err)
	}

	paths := []string{"/length", "/chunks", "/nothing", "/problem", "/broken"}
	var asked atomic.Int64
	load := loadRun{target: target, conns: 3, worker: func(int) sender {
		return &loadWorker{target: target, paths: paths, asked: &asked, most: 50}
	}}

	// Each path gets 10 requests. Three paths succeed, with bodies of 5, 21 and 0 bytes.
	r := load.run(context.Background())
	if r.Requests != 30 || r.Items != 10*(5+21) || r.Bytes != 10*(5+21) || r.latency.TotalCount() != 30 {
		t.Errorf("%d answered with %d items and %d bytes, %d latencies: expected 30, 260, 260, 30",
			r.Requests, r.Items, r.Bytes, r.latency.TotalCount())
	}
	if r.Errors["409 conflict"] != 10 || r.Errors["refused in a batch"] != 30 || len(r.Errors) != 3 {
		t.Errorf("errors %v: expected 10 conflicts, 30 refused items, 10 broken connections", r.Errors)
	}
}

// At a fixed rate, a slow response must add to the latency of the requests queued behind it (coordinated omission).
func TestLatencyIsMeasuredFromScheduledTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := loadRun{rate: 1000}

		// At 1000 requests a second, request 10 is due after 10 ms, and request 20 after 20 ms.
		start := time.Now().Add(-time.Second)
		if got := l.waitTurn(t.Context(), time.Now(), start, 10); !got.Equal(start.Add(10 * time.Millisecond)) {
			t.Errorf("a late request counts from %v after the start: expected from when it was due", got.Sub(start))
		}
		future := time.Now()
		if got := l.waitTurn(t.Context(), future, future, 20); got.Sub(future) != 20*time.Millisecond {
			t.Errorf("the request went out %v after the start: expected 20ms", got.Sub(future))
		}
	})
}

// A batch that never finished leaves NUL bytes in the identifier file. "bench fill" must resume at that batch.
func TestBenchFillResumesAtFirstUnfinishedBatch(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "ids")
	line := string(testProvider) + "\n"
	if err := os.WriteFile(path, []byte(line+line+strings.Repeat("\x00", lineLen)+line), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })

	if n, err := (&fill{file: file}).resume(); n != 2 || err != nil {
		t.Errorf("resumes at %d, %v: expected 2, before the gap", n, err)
	}
}

func BenchmarkAppendCreate(b *testing.B) {
	people := &population{seed: "test", country: "xz", provider: testProvider}
	var op []byte
	for n := uint64(0); b.Loop(); n++ {
		op, _ = people.appendCreate(op[:0], n, 1_795_000_000)
	}
	b.ReportMetric(float64(len(op)), "bytes/op")
}

// At a low rate, most connections' next request is due long after the end of the run, which must not wait for them. The target
// has no address, so each request fails immediately.
func TestLowRateBenchmarkEndsOnTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		queue := &writeQueue{requests: make([][]byte, 100)}
		load := loadRun{conns: 64, rate: 2, duration: 2 * time.Second, worker: func(int) sender { return writeWorker{queue} }}

		r := load.run(t.Context())
		if taken := queue.taken.Load(); r.Seconds != 2 || taken != 4 {
			t.Errorf("the run took %v s and %d requests, want 2 s and 4", r.Seconds, taken)
		}
	})
}

// Six operations at two per second take three seconds. Idle connections must not prolong the run by waiting for their turn or for
// the full duration.
func TestLowRateBenchmarkEndsAfterLastOperation(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			queue := &writeQueue{requests: make([][]byte, 6)}
			flags := loadFlags{conns: 64, rate: 2, duration: 20 * time.Second}

			r := flags.spread(t.Context(), make([]host, nodes), queue)
			if taken := queue.taken.Load(); r.Seconds != 3 || taken != 6 {
				t.Errorf("with %d nodes the run took %v s and %d requests, want 3 s and 6", nodes, r.Seconds, taken)
			}
		})
	}
}

func TestPresignCountMustBePositive(t *testing.T) {
	t.Parallel()
	for _, n := range []int{0, -1} {
		_, err := signRequests(t.Context(), new(population), host{}, n, 0)
		if err == nil || !strings.Contains(err.Error(), "--presign") {
			t.Fatalf("%d operations: got %v, want an error that names --presign", n, err)
		}
	}
}
