package state

import (
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/explorer"
)

// BenchmarkLongHistory measures the combined CPU time of resolver and store for round-robin lookups of 20 passports with 900
// operations each. The baseline is 20 passports with one operation and the same number of strands. The metric long/short should
// be at most 2.
func BenchmarkLongHistory(b *testing.B) {
	for _, strands := range []int{1, registry.MaxStrands} {
		b.Run("strands="+strconv.Itoa(strands), func(b *testing.B) {
			n := newAgedCountry(b)
			long := n.xa.agedPassports(20, 900, strands)
			short := n.xa.agedPassports(20, 1, strands)
			n.xa.publish()

			r := resolver.New(n, resolver.Options{Now: func() time.Time { return n.xa.now.Time() }})
			defer r.Close()
			prove := func(id registry.ID) {
				_, err := r.Find(b.Context(), string(id), resolver.Query{Fresh: true})
				must(b, err)
			}
			b.Run("prove", func(b *testing.B) { compareCPU(b, long, short, prove) })
			b.Run("prove one", func(b *testing.B) { compareCPU(b, long[:1], short[:1], prove) })
			b.Run("page", func(b *testing.B) { compareCPU(b, long, short, pageViewer(b, n, r)) })

			// Measure memory last, because the store's early compactions also change the heap size.
			estimate := sizeOf(b, r, long[0])
			freed := -heapGrowth(long, func(id registry.ID) { must(b, r.Forget(id)) })
			b.Logf("Forget frees %d KiB of a long history, whose size is estimated at %d KiB", freed>>10, estimate>>10)
		})
	}
}

// newAgedCountry returns a network that has only the country xa, with the default policy.
func newAgedCountry(b *testing.B) *network {
	fx := &fixture{t: b, store: openMem(b, vfs.NewMem()), now: start, accreditationKey: testkit.Key(), country: "xa"}
	b.Cleanup(func() { _ = fx.store.Close() })
	p := registry.DefaultPolicy(fx.country)
	p.Accreditation = []jws.Multikey{fx.accreditationKey.Public().Multikey()}
	p.Iat = start.Unix()
	fx.mustSucceed(fx.submitPolicy(p, fx.accreditationKey))
	fx.raiseToMaxClusterVersion()
	fx.publish()

	trust, err := proof.ParseTrust([]byte("log " + fx.store.Log().CurrentPublication().Key + "\nquorum none"))
	must(b, err)
	return &network{xa: fx, trust: trust}
}

// agedPassports creates passports with long histories, at 30 operations a day. As in a wallet, updates are signed with one of the
// weaker keys. Each passport has one public strand. If strands > 1, the remaining strands are private, and each update replaces
// one of them.
func (fx *fixture) agedPassports(count, operations, strands int) (ids []registry.ID) {
	provider := fx.createProvider("Vault " + strconv.Itoa(operations))
	public := fx.newStrand("purchases", provider.id)
	listed := []registry.Digest{public.Digest}
	for len(listed) < strands {
		listed = append(listed, fx.newStrand("private", provider.id).Digest)
	}

	var people []*person
	for range count {
		p := newPerson(fx.t)
		fx.mustApply(p, fx.signOp(p, registry.Create, firstKey, noUndo, p.record(listed...), public))
		fx.mustAccept(provider, p.id, public.Digest)
		people = append(people, p)
		ids = append(ids, p.id)
	}

	for i := 1; i < operations; i++ {
		fx.now += 49 * minuteMillis
		if strands > 1 {
			listed[1+i%(strands-1)] = fx.newStrand("private", provider.id).Digest
		}
		for _, p := range people {
			fx.mustUpdate(p, secondKey, p.record(listed...))
		}
		fx.log = nil
	}
	return ids
}

// heapGrowth runs the given function once for each ID, and returns the average growth of the live heap per call, in bytes.
func heapGrowth(ids []registry.ID, call func(registry.ID)) int {
	live := func() int {
		for range 3 { // pools and finalizers need several cycles to free memory
			runtime.GC()
		}
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}

	before := live()
	for _, id := range ids {
		call(id)
	}
	return (live() - before) / len(ids)
}

func sizeOf(b *testing.B, r *resolver.Resolver, id registry.ID) int {
	found, err := r.Resolve(b.Context(), string(id))
	must(b, err)
	history, err := r.History(b.Context(), found, resolver.Query{})
	must(b, err)
	return history.Size()
}

// compareCPU reports the CPU time per call for the passports with long and with short histories. It alternates between them in
// rounds of 20 calls.
func compareCPU(b *testing.B, long, short []registry.ID, call func(registry.ID)) {
	const calls = 20
	round := func(ids []registry.ID) float64 {
		var before, after syscall.Rusage
		must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &before))
		for i := range calls {
			call(ids[i%len(ids)])
		}
		must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &after))
		return float64(after.Utime.Nano()+after.Stime.Nano()-before.Utime.Nano()-before.Stime.Nano()) / 1000 / calls
	}

	round(long)
	round(short)
	var longCPU, shortCPU float64
	for b.Loop() {
		longCPU += round(long)
		shortCPU += round(short)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(longCPU/float64(b.N), "long-cpu-µs")
	b.ReportMetric(shortCPU/float64(b.N), "short-cpu-µs")
	b.ReportMetric(longCPU/shortCPU, "long/short")
}

// lastRoute is an explorer.Router that keeps only the last handler registered. That is enough, because all of the explorer's
// routes share one handler.
type lastRoute func(http.ResponseWriter, *http.Request) error

func (l *lastRoute) Handle(_ string, handle func(http.ResponseWriter, *http.Request) error) {
	*l = handle
}

// pageViewer returns a function that opens a record's page.
func pageViewer(b *testing.B, n *network, r *resolver.Resolver) func(registry.ID) {
	config := explorer.Config{Resolver: r, Trust: n, Clients: new(limit.ClientIdentifier), Zone: func() *federation.Zone { return nil },
		Countries: func() []registry.Country { return []registry.Country{n.xa.country} }}
	var serve lastRoute
	views := 0
	return func(id registry.ID) {
		if views%40 == 0 { // use a new explorer, to reset the request budget
			explorer.New(config).Mount(&serve)
		}
		views++

		page := httptest.NewRecorder()
		must(b, serve(page, httptest.NewRequest(http.MethodGet, explorer.URLPrefix+"record?id="+string(id), nil)))
		if !strings.Contains(page.Body.String(), "<b>Operation ") {
			b.Fatalf("the page has no history: %s", page.Body)
		}
	}
}
