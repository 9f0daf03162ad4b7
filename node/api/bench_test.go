package api

import (
	"bufio"
	"bytes"
	"encoding/json/v2"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/labstack/echo/v5"

	serving "github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// The benchmarks use real connections on loopback. They run the measured server and its baseline in alternating rounds in one
// process, and report ratios of medians (scripts/bench/README.md). The client does as little as possible, so that the ratio
// reflects the servers.

const (
	benchRounds      = 5
	benchRound       = 700 * time.Millisecond
	benchConnections = 32
)

// wireClient is a minimal HTTP client that sends preformatted requests. It parses a response only far enough to find its end.
type wireClient struct {
	conn net.Conn
	in   *bufio.Reader
}

func dial(b testing.TB, address string) *wireClient {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		b.Fatal(err)
	}
	return &wireClient{conn, bufio.NewReaderSize(conn, 64<<10)}
}

// The method do sends a request, and returns the length of the response body. An unsuccessful status is an error.
func (c *wireClient) do(request []byte) (int, error) {
	if _, err := c.conn.Write(request); err != nil {
		return 0, err
	}
	status, err := c.in.ReadSlice('\n')
	if err != nil {
		return 0, err
	}
	if !bytes.HasPrefix(status, []byte("HTTP/1.1 20")) {
		return 0, fmt.Errorf("answered %s", status)
	}

	length := -1
	for {
		line, err := c.in.ReadSlice('\n')
		if err != nil {
			return 0, err
		}
		if len(line) == 2 { // a bare CRLF ends the headers
			break
		}
		if value, ok := bytes.CutPrefix(line, []byte("Content-Length: ")); ok {
			if length, err = strconv.Atoi(string(bytes.TrimSpace(value))); err != nil {
				return 0, err
			}
		}
	}

	if length >= 0 {
		return c.in.Discard(length)
	}
	return c.chunks()
}

// The method chunks discards a chunked body and returns its length.
func (c *wireClient) chunks() (total int, err error) {
	for {
		line, err := c.in.ReadSlice('\n')
		if err != nil {
			return total, err
		}
		n, err := strconv.ParseInt(string(bytes.TrimSpace(line)), 16, 64)
		if err != nil {
			return total, err
		}
		if _, err := c.in.Discard(int(n) + 2); err != nil || n == 0 {
			return total, err
		}
		total += int(n)
	}
}

// The function rate measures the throughput of the server at address in two ways. perSecond is the number of requests per second.
// perCPU divides the number of requests by the CPU seconds that this process used, so it does not depend on other load on the
// machine. The callback "pick" chooses the next request.
func rate(b testing.TB, address string, connections int, pick func(*rand.Rand) []byte) (perSecond, perCPU float64) {
	var done sync.WaitGroup
	counts := make([]int, connections)
	stop := time.Now().Add(benchRound)
	start, used := time.Now(), processorTime(b)
	for i := range counts {
		done.Go(func() {
			c := dial(b, address)
			defer c.conn.Close()
			r := rand.New(rand.NewPCG(uint64(i), uint64(start.UnixNano())))
			for time.Now().Before(stop) {
				if _, err := c.do(pick(r)); err != nil {
					b.Error(err)
					return
				}
				counts[i]++
			}
		})
	}
	done.Wait()
	total := 0
	for _, n := range counts {
		total += n
	}
	return float64(total) / time.Since(start).Seconds(), float64(total) / (processorTime(b) - used).Seconds()
}

func processorTime(b testing.TB) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// series holds the measurements of one server in alternating rounds.
type series struct{ second, cpu []float64 }

func (s *series) round(b testing.TB, address string, connections int, pick func(*rand.Rand) []byte) {
	second, cpu := rate(b, address, connections, pick)
	s.second = append(s.second, second)
	s.cpu = append(s.cpu, cpu)
}

// The function compare reports the throughput of both series. It also reports the ratio of the two throughputs, once by
// wall-clock time and once by CPU time. Each request in the series "ours" counts as n requests.
func compare(b *testing.B, ours, baseline *series, n float64) {
	b.ReportMetric(n*median(ours.second), "ours/s")
	b.ReportMetric(median(baseline.second), "theirs/s")
	b.ReportMetric(n*median(ours.second)/median(baseline.second), "ratio")
	b.ReportMetric(n*median(ours.cpu)/median(baseline.cpu), "cpu-ratio")
	b.ReportMetric(0, "ns/op")
}

func median(list []float64) float64 {
	slices.Sort(list)
	return list[len(list)/2]
}

// bareServer starts the benchmarks' baseline server, and returns its address. The server uses the Echo framework. It does no
// lookup, and responds to every request with the sample's body and headers.
func bareServer(b testing.TB, sample answer, config *http.Server) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	config.Handler = bareHandler(sample)
	var serving sync.WaitGroup
	serving.Go(func() { _ = config.Serve(l) })
	b.Cleanup(func() {
		_ = config.Close()
		serving.Wait()
	})
	return l.Addr().String()
}

func bareHandler(sample answer) http.Handler {
	e := echo.New()
	body := sample.body
	values := map[string][]string{}
	const autoLengthBytes = 2048 // the longest body for which net/http sets Content-Length itself
	for name, v := range sample.Header {
		if name != "Date" && (name != "Content-Length" || len(body) > autoLengthBytes) { // net/http adds these headers
			values[name] = v
		}
	}

	e.GET(wire.PathIdentifiers+"*", func(c *echo.Context) error {
		h := c.Response().Header()
		for name, v := range values {
			h[name] = v
		}
		c.Response().WriteHeader(http.StatusOK)
		_, err := c.Response().Write(body)
		return err
	})
	return e
}

// createPassports creates n passports with one strand each. It submits their operations in batches through the
// API.
func createPassports(f *fixture, n int) []registry.ID {
	f.Helper()
	provider := f.provider("https://vault.example/")
	ids := make([]registry.ID, 0, n)
	for len(ids) < n {
		part := make([]string, min(1000, n-len(ids)))
		base := len(ids)
		ids = append(ids, make([]registry.ID, len(part))...)
		var making sync.WaitGroup
		for w := range 4 {
			making.Go(func() {
				for i := w; i < len(part); i += 4 {
					op := signCreate(f, provider)
					ids[base+i] = op.ID
					line, err := json.Marshal(string(op.Bytes()))
					if err != nil {
						f.Error(err)
					}
					part[i] = string(line)
				}
			})
		}
		making.Wait()
		a := f.post(wire.PathBatch, wire.TypeNDJSON, []byte(strings.Join(part, "\n"))).want(f, 200)
		if bad := bytes.Count(a.body, []byte(`"problem"`)); bad > 0 {
			f.Fatalf("%d operations of a batch failed: %.300s", bad, a.body)
		}
	}
	return ids
}

// signCreate signs the operation that creates a passport with one strand at provider.
func signCreate(f *fixture, provider *party) *registry.Operation {
	p := &party{f: f, rotation: []jws.PrivateKey{testkit.Key()}}
	p.record = registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{p.rotation[0].Public().Multikey()},
		Keys: []registry.Key{{ID: "grant-1", Key: testkit.Key().Public().Multikey(), Use: []registry.Use{registry.UseGrant}}}}
	d, err := registry.NewDisclosure(registry.Strand{
		ID:         "purchases",
		Provider:   provider.id,
		Path:       "s/8f3c",
		Visibility: registry.Public,
		Class:      []string{dpvClass},
	})
	if err != nil {
		f.Fatal(err)
	}
	p.record.Strands = registry.PadStrands([]registry.Digest{d.Digest})
	return p.sign(nil, d)
}

// The function requests returns a raw GET request for each identifier. The first argument is the format string for the path.
func requests(format string, ids []registry.ID) [][]byte {
	out := make([][]byte, len(ids))
	for i, id := range ids {
		out[i] = fmt.Appendf(nil, "GET "+format+" HTTP/1.1\r\nHost: localhost\r\n\r\n", id)
	}
	return out
}

// warm sends every request once.
func warm(b testing.TB, address string, all [][]byte) {
	c := dial(b, address)
	defer c.conn.Close()
	for _, r := range all {
		if _, err := c.do(r); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkHotResolve compares lookups of 10,000 identifiers, in a Zipf distribution, with the baseline server.
func BenchmarkHotResolve(b *testing.B) {
	f := newFixture(b, fixtureOptions{})
	ids := createPassports(f, passportCount(10_000))
	address := strings.TrimPrefix(f.url, "http://")
	sample := f.get(wire.PathIdentifiers+string(ids[0])).want(b, 200)
	bare := bareServer(b, sample, serving.NewHTTPServer(f.Echo, f.Server.Log))
	all := requests(wire.PathIdentifiers+"%s", ids)
	order := make([]int, 1<<16)
	z := rand.NewZipf(rand.New(rand.NewPCG(1, 2)), 1.07, 1, uint64(len(ids)-1))
	for i := range order {
		order[i] = int(z.Uint64())
	}

	pick := func(r *rand.Rand) []byte { return all[order[r.IntN(len(order))]] }
	warm(b, address, all)
	warm(b, address, all)
	for b.Loop() {
		var ours, baseline series
		for range benchRounds {
			ours.round(b, address, benchConnections, pick)
			baseline.round(b, bare, benchConnections, pick)
		}
		compare(b, &ours, &baseline, 1)
	}
}

// BenchmarkBatchResolve compares the identifiers resolved per second by batches of 10,000 and by single requests, with and
// without the cache.
func BenchmarkBatchResolve(b *testing.B) {
	for name, cacheBytes := range map[string]int64{"hot": 0, "uncached": -1} {
		b.Run(name, func(b *testing.B) {
			f := newFixture(b, fixtureOptions{api: func(c *Config) { c.CacheBytes = cacheBytes }})
			ids := createPassports(f, passportCount(10_000))
			address := strings.TrimPrefix(f.url, "http://")
			all := requests(wire.PathIdentifiers+"%s", ids)
			single := func(r *rand.Rand) []byte { return all[r.IntN(len(all))] }
			var body bytes.Buffer
			for i := range wire.MaxResolve {
				// The prime stride scatters the identifiers over the batch.
				fmt.Fprintf(&body, ",%q", ids[(i*7919)%len(ids)])
			}

			list := append([]byte("["), body.Bytes()[1:]...)
			list = append(list, ']')
			batch := append(fmt.Appendf(nil, "POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n",
				wire.PathResolve, wire.TypeJSON, len(list)), list...)

			for range 2 {
				warm(b, address, append(all, batch))
			}
			for b.Loop() {
				var one, many series
				for range benchRounds {
					one.round(b, address, benchConnections, single)
					many.round(b, address, 2, func(*rand.Rand) []byte { return batch })
				}
				compare(b, &many, &one, wire.MaxResolve)
			}
		})
	}
}

// BenchmarkJWKSet compares lookups of JWK Sets with lookups of records, from the cache and without it.
func BenchmarkJWKSet(b *testing.B) {
	for name, cacheBytes := range map[string]int64{"hot": 0, "uncached": -1} {
		b.Run(name, func(b *testing.B) {
			f := newFixture(b, fixtureOptions{api: func(c *Config) { c.CacheBytes = cacheBytes }})
			ids := createPassports(f, passportCount(10_000))
			address := strings.TrimPrefix(f.url, "http://")
			records := requests(wire.PathRecords+"%s", ids)
			sets := requests(wire.PathRecords+"%s"+wire.SuffixJWKS, ids)
			for range 2 {
				warm(b, address, slices.Concat(records, sets))
			}

			for b.Loop() {
				var ofSets, ofRecords series
				for range benchRounds {
					ofSets.round(b, address, benchConnections, func(r *rand.Rand) []byte { return pick(r, sets) })
					ofRecords.round(b, address, benchConnections, func(r *rand.Rand) []byte { return pick(r, records) })
				}
				compare(b, &ofSets, &ofRecords, 1)
			}
		})
	}
}

// discard is an http.ResponseWriter that discards the response.
type discard struct{ header http.Header }

func (d *discard) Header() http.Header         { return d.header }
func (d *discard) WriteHeader(int)             {}
func (d *discard) Write(p []byte) (int, error) { return len(p), nil }

// BenchmarkHandler measures, without HTTP, the cost that the hot path adds to the Echo framework.
func BenchmarkHandler(b *testing.B) {
	f := newFixture(b, fixtureOptions{})
	holder, _, _ := f.passportWithProvider("https://vault.example/")
	path := wire.PathIdentifiers + string(holder.id)
	f.get(path)
	sample := f.get(path).want(b, 200)
	for name, h := range map[string]http.Handler{"ours": f.Handler(), "bare": bareHandler(sample)} {
		b.Run(name, func(b *testing.B) {
			r, err := http.NewRequestWithContext(b.Context(), http.MethodGet, f.url+path, nil)
			if err != nil {
				b.Fatal(err)
			}
			r.RemoteAddr = "127.0.0.1:1"
			b.ReportAllocs()
			for b.Loop() {
				h.ServeHTTP(&discard{make(http.Header)}, r)
			}
		})
	}
}

// BenchmarkRecord measures reading a record from the store, as on a cache miss, and checking that a cached record is still
// current.
func BenchmarkRecord(b *testing.B) {
	f := newFixture(b, fixtureOptions{})
	holder, _, _ := f.passportWithProvider("https://vault.example/")
	v := rogue.Must(f.store.Record(holder.id))

	b.Run("read", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			_, _ = f.store.Record(holder.id)
		}
	})

	b.Run("current", func(b *testing.B) {
		b.ReportAllocs()
		records := nodeRecords{f.writes.localState}
		for b.Loop() {
			if !records.Current(&v.Stamp, nil) {
				b.Fatal("the view is out of date without a write")
			}
		}
	})
}

// passportCount returns how many passports a benchmark creates. DCANN_BENCH_PASSPORTS overrides def.
func passportCount(def int) int {
	if n, err := strconv.Atoi(os.Getenv("DCANN_BENCH_PASSPORTS")); err == nil && n > 0 {
		return n
	}
	return testkit.BenchmarkProblemSize(def, 1000)
}
