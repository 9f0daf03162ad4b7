package gate_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// These benchmarks ignore b.N: run them with -benchtime 1x. scripts/bench/README.md has the thresholds.
// Clients and servers share the process, and speak HTTP over loopback.

const (
	rounds  = 7
	clients = 64
)

// benchSize returns the full size, or the tiny one with -short. A short run only shows that a benchmark works.
func benchSize(full, tiny int) int {
	if testing.Short() {
		return tiny
	}
	return full
}

// The function rate calls do(0) to do(n-1), spread over the concurrent clients, and returns the calls per second.
func rate(n int, do func(i int)) float64 {
	var next atomic.Int64
	var all sync.WaitGroup
	began := time.Now()
	for range clients {
		all.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				do(i)
			}
		})
	}
	all.Wait()
	return float64(n) / time.Since(began).Seconds()
}

// The function compare runs its two callbacks alternately, after one warm-up round, and reports the median result of each.
func compare(b *testing.B, ours, reference func(round int) float64) {
	var rates, references, ratios []float64
	for round := range rounds + 1 {
		ourRate := ours(round)
		referenceRate := reference(round)
		if round > 0 {
			rates = append(rates, ourRate)
			references = append(references, referenceRate)
			ratios = append(ratios, ourRate/referenceRate)
		}
	}

	for unit, all := range map[string][]float64{"/s": rates, "reference/s": references, "ratio": ratios} {
		slices.Sort(all)
		b.ReportMetric(all[len(all)/2], unit)
	}
	b.ReportMetric(0, "ns/op")
}

var buffers = sync.Pool{New: func() any { return new([64 << 10]byte) }}

// fetch downloads and discards a file. The token may be empty.
func (s *scene) fetch(address, token string) {
	r := must(http.NewRequest("GET", address, nil))
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	answer := must(s.Transport.RoundTrip(r))
	buffer := buffers.Get().(*[64 << 10]byte)
	defer buffers.Put(buffer)
	defer answer.Body.Close()
	must(io.CopyBuffer(struct{ io.Writer }{io.Discard}, answer.Body, buffer[:]))
	if answer.StatusCode != http.StatusOK {
		panic(answer.Status)
	}
}

func serve(b *testing.B, h http.Handler) string {
	server := httptest.NewServer(h)
	b.Cleanup(server.Close)
	return server.URL
}

// plainFiles starts Go's file server, which serves one file of the given size at every path. It returns the server's URL.
func plainFiles(b *testing.B, size int) string {
	dir := b.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "f.json"), make([]byte, size), 0o600); err != nil {
		b.Fatal(err)
	}
	files := http.FileServer(http.Dir(dir))
	return serve(b, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = "/f.json"
		files.ServeHTTP(w, r)
	}))
}

// BenchmarkRead measures reading under a grant. The baselines are Go's file server and Go's reverse proxy.
func BenchmarkRead(b *testing.B) {
	for _, c := range []struct {
		name           string
		size, requests int
	}{
		{name: "1KB", size: 1000, requests: benchSize(20_000, 20)},
		{name: "10MB", size: 10_000_000, requests: benchSize(128, 1)},
	} {
		measure := func(b *testing.B, s *scene, reference string) {
			s.noError(s.put("f.json", string(make([]byte, c.size))))
			token := must(s.shopSession(s.giveGrant(nil)).Token(b.Context())).AccessToken
			fromGate := func(int) { s.fetch(s.vault.URL+s.path+"/f.json", token) }
			fromReference := func(int) { s.fetch(reference+"/f.json", "") }
			compare(b,
				func(int) float64 { return rate(c.requests, fromGate) },
				func(int) float64 { return rate(c.requests, fromReference) })
		}

		b.Run("files/"+c.name, func(b *testing.B) {
			s := sceneIn(gatetest.New(b), nil)
			measure(b, s, plainFiles(b, c.size))
		})

		b.Run("upstream/"+c.name, func(b *testing.B) {
			behind := serve(b, &webdav.Handler{FileSystem: webdav.NewMemFS(), LockSystem: webdav.NewMemLS()})
			s := sceneIn(gatetest.New(b), func(c *gate.Config) { c.Upstream = must(upstream.New(behind+"/", upstream.Options{})) })
			proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(behind)))
			proxy.Transport = &http.Transport{MaxIdleConnsPerHost: clients}
			measure(b, s, serve(b, proxy)+"/"+s.path)
		})
	}
}

// The function unlimited removes the quotas on grants.
func unlimited(c *gate.Config) { c.Limits.Grants, c.Limits.Deposits = 1<<40, 1<<40 }

// reader is an access token and the URL of the file that it can read.
type reader struct{ address, token string }

// The method readers deposits n grants, spread over 100 passports and 10 companies, and gets a token for each grant.
func (s *scene) readers(n int) []reader {
	type holder struct {
		gatetest.Passport
		session *vault.Session
		path    string
	}

	var holders []holder
	var shops []gatetest.Organisation
	for range 100 {
		p := s.NewPassport()
		h := holder{p, p.SessionAt(s.vault), p.AddStrand(s.vault, "purchases", registry.Granted, gatetest.Purchases).Strand.Path}
		s.noError(h.session.Put(s.Context(), h.path, "f.json", textUpload(string(make([]byte, 1000)))))
		holders = append(holders, h)
		if len(shops) < 10 {
			shops = append(shops, s.NewCompany(nil))
		}
	}

	s.vault.Config.LimitLoopback = true
	s.vault.Config.Limits.LookupsPerSecond = 1e-6
	s.vault.Config.Limits.RequestsPerSecond = -1
	// Start a new gate with these limits. The tiny lookup limit keeps it from querying the registry for each deposit.
	s.vault.Gate = s.vault.StartAnotherGate()
	s.vault.SetHandler(s.vault.Gate)
	all := make([]reader, n)
	at := s.vault.Client()

	rate(n, func(i int) {
		h := holders[i%len(holders)]
		shop := shops[i/len(holders)%len(shops)]
		g := must(s.DraftGrant(s.vault, shop, h.path).Sign(h.Grant))
		must(h.session.Deposit(s.Context(), g))
		all[i] = reader{s.vault.URL + h.path + "/f.json", must(at.Token(s.Context(), shop.Signer, vault.ScopeOf(g.Name))).AccessToken}
	})
	return all
}

// BenchmarkFirstRead measures the first read under each grant, which has to store a receipt.
func BenchmarkFirstRead(b *testing.B) {
	n := benchSize(3000, 10)
	s := sceneIn(gatetest.New(b), unlimited)
	reference := plainFiles(b, 1000)
	all := s.readers(n * (rounds + 1))
	firstReads := func(round int) float64 {
		return rate(n, func(i int) { s.fetch(all[round*n+i].address, all[round*n+i].token) })
	}
	plainReads := func(int) float64 {
		return rate(benchSize(20_000, 20), func(int) { s.fetch(reference+"/f.json", "") })
	}
	compare(b, firstReads, plainReads)
}

// BenchmarkToken measures the CPU time of the token handler and its store. The requests are built beforehand.
func BenchmarkToken(b *testing.B) {
	n := benchSize(3000, 200)
	s := sceneIn(gatetest.New(b), nil)
	scope := vault.ScopeOf(s.giveGrant(nil).Name)
	public, private, _ := ed25519.GenerateKey(nil)
	message := make([]byte, 400)
	signature := ed25519.Sign(private, message)

	perProcessorSecond := func(do func(int)) float64 {
		before := processorTime(b)
		rate(n, do)
		return float64(n) / (processorTime(b) - before).Seconds()
	}

	compare(b, func(int) float64 {
		requests := make([]*http.Request, n)
		for i := range requests {
			form := tokenForm(scope, must(grant.Assert(s.shop.Signer, s.vault.URL, s.Now())))
			requests[i] = httptest.NewRequest("POST", s.vault.URL+vault.PathToken, strings.NewReader(form.Encode()))
			requests[i].Header.Set("Content-Type", "application/x-www-form-urlencoded")
			requests[i].RemoteAddr = "127.0.0.1:1"
		}
		return perProcessorSecond(func(i int) {
			w := httptest.NewRecorder()
			s.vault.Gate.ServeHTTP(w, requests[i])
			if w.Code != http.StatusOK {
				panic(w.Body.String())
			}
		})
	}, func(int) float64 { return perProcessorSecond(func(int) { ed25519.Verify(public, message, signature) }) })
}

// BenchmarkMillionGrants reads data under randomly chosen grants. It compares a store of a million grants with a store of a
// thousand. In each store, only a thousand grants are really deposited. The benchmark creates the rest by copying those grants'
// rows under other names.
func BenchmarkMillionGrants(b *testing.B) {
	file := filepath.Join(b.TempDir(), "rows")
	rows := must(boltdb.Open(file))
	small := sceneIn(gatetest.New(b), unlimited)
	large := sceneIn(gatetest.New(b), func(c *gate.Config) {
		unlimited(c)
		c.Rows = rows
	})

	deposited := benchSize(1000, 10)
	few := small.readers(deposited)
	many := large.readers(deposited)
	for _, r := range many {
		large.fetch(r.address, r.token)
	}
	sample := benchSize(50_000, 50)
	tokenOf := func(i int) string { return many[i%len(many)].token }
	tokens := must(large.vault.Gate.CopyGrants(b.Context(), benchSize(1_000_000, 1000)-deposited, sample, tokenOf))
	for i, token := range tokens {
		many = append(many, reader{many[i%deposited].address, token})
	}
	large.noError(large.vault.Gate.Close())
	large.noError(rows.Close())

	began := time.Now()
	rows = must(boltdb.Open(file))
	b.Cleanup(func() { rows.Close() })
	large.vault.Config.Rows = rows
	large.vault.SetHandler(large.vault.StartAnotherGate())
	large.fetch(many[0].address, many[0].token)
	b.ReportMetric(time.Since(began).Seconds(), "s-to-first-read")

	reading := func(s *scene, all []reader) func(int) float64 {
		rate(len(all), func(i int) { s.fetch(all[i].address, all[i].token) })
		return func(int) float64 {
			return rate(benchSize(20_000, 20), func(int) {
				r := all[rand.N(len(all))]
				s.fetch(r.address, r.token)
			})
		}
	}

	debug.FreeOSMemory()
	compare(b, reading(large, many), reading(small, few))
	b.ReportMetric(anonymousMiB(b), "MiB-anonymous")
	b.ReportMetric(float64(must(os.Stat(file)).Size()>>20), "MiB-on-disk")
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}

// BenchmarkLargeFile reports the process's peak anonymous memory while a 2 GB file is uploaded and downloaded.
func BenchmarkLargeFile(b *testing.B) {
	size := int64(benchSize(2_000_000_000, 2_000_000))
	s := sceneIn(gatetest.New(b), nil)
	shop := s.shopSession(s.giveGrant(nil))
	debug.FreeOSMemory()
	ctx, stop := context.WithCancel(b.Context())
	var most float64
	var watching sync.WaitGroup
	watching.Go(func() {
		for tick := time.Tick(10 * time.Millisecond); ctx.Err() == nil; <-tick {
			most = max(most, anonymousMiB(b))
		}
	})

	s.noError(s.holder().Put(ctx, s.path, "large", vault.Upload{Body: io.LimitReader(zeros{}, size), Size: size}))
	s.fetch(s.vault.URL+s.path+"/large", must(shop.Token(ctx)).AccessToken)
	stop()
	watching.Wait()
	b.ReportMetric(most, "MiB-anonymous")
}

func procFile(b *testing.B, file string) []byte {
	if runtime.GOOS != "linux" {
		b.Skip("this benchmark reads /proc, which only Linux has")
	}
	return must(os.ReadFile("/proc/self/" + file))
}

func anonymousMiB(b *testing.B) float64 {
	var kB float64
	_, line, _ := bytes.Cut(procFile(b, "status"), []byte("RssAnon:"))
	must(fmt.Sscan(string(line), &kB))
	return kB / 1024
}

// processorTime returns the process's CPU time: utime plus stime from /proc/self/stat, which are in ticks of 10 ms.
func processorTime(b *testing.B) time.Duration {
	var user, system time.Duration
	_, after, _ := bytes.Cut(procFile(b, "stat"), []byte(") "))
	must(fmt.Sscan(strings.Join(strings.Fields(string(after))[11:13], " "), &user, &system))
	return (user + system) * 10 * time.Millisecond
}
