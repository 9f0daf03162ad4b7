package api_test

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"runtime"
	"runtime/metrics"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/export"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/vault"
)

var (
	fileKiB    = flag.Int("file-kib", 64<<10, "size of the file in BenchmarkFile")
	nCustomers = flag.Int("customers", 200, "customers in BenchmarkExport")
	nVaults    = flag.Int("vaults", 2, "vaults in BenchmarkExport")
)

// BenchmarkFile reads a file alternately through the connector and through Go's reverse proxy. The goal is at least 0.7 times the
// proxy's throughput.
func BenchmarkFile(b *testing.B) {
	s := newFixture(b)
	h := s.newHolder(s.vault, nil)
	kiB := testkit.BenchmarkProblemSize(*fileKiB, 64)
	s.put(h, "big", strings.Repeat("x", kiB<<10))
	access := rogue.Must(s.store.VaultAccess(s.Context(), "shop", h.ID, s.admit(h, "shop", "files")))
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Transport: s.Transport,
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(rogue.Must(url.Parse(s.vault.URL))) },
	})
	defer proxy.Close()

	read := func(address, secret string) time.Duration {
		began := time.Now()
		r := rogue.Must(http.NewRequest(http.MethodGet, address, nil))
		r.Header.Set("Authorization", "Bearer "+secret)
		answer := rogue.Must(s.Transport.RoundTrip(r))
		defer answer.Body.Close()
		if n, err := io.Copy(io.Discard, answer.Body); err != nil || n != int64(kiB<<10) {
			b.Fatalf("%s: status %d, %d bytes, %v, want the whole file", address, answer.StatusCode, n, err)
		}
		return time.Since(began)
	}

	read(s.url+h.apiPath+"/files/big", "shop") // the first read writes a receipt
	var connector, plain time.Duration
	for b.Loop() {
		connector += read(s.url+h.apiPath+"/files/big", "shop")
		plain += read(proxy.URL+"/"+h.path+"/big", rogue.Must(access.TokenSource(s.Context()).Token()).AccessToken)
	}

	totalKiB := b.N * kiB
	b.ReportMetric(float64(totalKiB)/1024/connector.Seconds(), "MiB/s")
	b.ReportMetric(plain.Seconds()/connector.Seconds(), "of-proxy")
}

// BenchmarkExport compares an export with the same requests sent straight to the gates. For each customer, those requests fetch a
// token, a listing and twelve files. The export should take at most twice as long. The memory metric is the growth of the whole
// process, in which the gates also run.
func BenchmarkExport(b *testing.B) {
	s := newFixture(b)
	byVault := map[*gatetest.Vault][]*holder{}
	for range *nVaults {
		v := s.NewVault(unlimited)
		for range testkit.BenchmarkProblemSize(*nCustomers, 4) / *nVaults {
			h := s.newHolder(v, withShapes)
			session := h.SessionAt(v)
			for month := 1; month <= 12; month++ {
				name := fmt.Sprintf("2025-%02d", month)
				text := purchase("a", name) + purchase("b", name) + purchase("c", name)
				u := vault.Upload{Body: strings.NewReader(text), Size: int64(len(text))}
				rogue.Must(0, session.Put(s.Context(), h.path, "purchase/"+name+".own.ndjson", u))
			}
			s.admit(h, "shop", "purchases")
			byVault[v] = append(byVault[v], h)
		}
	}

	s.readDirectly(byVault) // the first reads write receipts
	var exported, direct time.Duration
	var gained uint64
	for b.Loop() {
		s.start() // restart, to drop cached tokens
		began := time.Now()
		s.readDirectly(byVault)
		direct += time.Since(began)

		gained = max(gained, memoryGained(func() {
			began = time.Now()
			r := rogue.Must(export.Run(s.Context(), s.exportTo("all.ndjson")))
			exported += time.Since(began)
			const recordsPerCustomer = 12 * 3
			customersPerVault := testkit.BenchmarkProblemSize(*nCustomers, 4) / *nVaults
			if want := customersPerVault * *nVaults * recordsPerCustomer; !r.Finished || r.Records != want {
				b.Fatalf("got the report %.500s, want a finished export of %d records", fmt.Sprintf("%+v", r), want)
			}
		}))
	}

	b.ReportMetric(exported.Seconds()/float64(b.N), "export-s")
	b.ReportMetric(exported.Seconds()/direct.Seconds(), "x-straight")
	b.ReportMetric(float64(gained)/(1<<20), "MiB-gained")
}

// readDirectly reads every holder's purchases from the gates, with as many workers per vault as an export uses.
func (s *fixture) readDirectly(byVault map[*gatetest.Vault][]*holder) {
	var workers sync.WaitGroup
	for v, holders := range byVault {
		gate := v.Client()
		next := new(atomic.Int64)
		for range export.WorkersPerVault {
			workers.Go(func() {
				for i := next.Add(1); i <= int64(len(holders)); i = next.Add(1) {
					h := holders[i-1]
					session := gate.As(s.shop.Signer, vault.ScopeOf(h.grant.Name))
					for _, f := range rogue.Must(session.FilesWithPrefix(s.Context(), h.path, "purchase/")) {
						answer := rogue.Must(session.Get(s.Context(), h.path, f.Name))
						rogue.Must(io.Copy(io.Discard, answer.Body))
						answer.Body.Close()
					}
				}
			})
		}
	}
	workers.Wait()
}

// memoryGained returns the peak growth of heap objects and stacks, in bytes, while the given function runs.
func memoryGained(work func()) (most uint64) {
	used := func() uint64 {
		samples := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
		metrics.Read(samples)
		return samples[0].Value.Uint64() + samples[1].Value.Uint64()
	}

	runtime.GC()
	before := used()
	stop := make(chan bool)
	defer func() { stop <- true }()
	var peak atomic.Uint64
	go func() {
		for {
			select {
			case <-stop:
				return
			case <-time.After(10 * time.Millisecond):
				peak.Store(max(peak.Load(), used()))
			}
		}
	}()

	work()
	return max(peak.Load(), before) - before
}
