package merkle

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"testing"
)

var ten = flag.Bool("ten", false, "benchmarks also use a map of ten million subjects, which needs 3 GB of memory")

// benchMap is a map with its storage. Benchmarks share it, because it is slow to build.
type benchMap struct {
	*memStore
	m    Map
	keys []Key
}

// benchMaps builds the map of each size on first use.
var benchMaps = map[int]func() *benchMap{
	1e4: sync.OnceValue(func() *benchMap { return newBenchMap(1e4) }),
	1e6: sync.OnceValue(func() *benchMap { return newBenchMap(1e6) }),
	1e7: sync.OnceValue(func() *benchMap { return newBenchMap(1e7) }),
}

// newBenchMap builds a map of n random subjects.
func newBenchMap(n int) *benchMap {
	r := rand.New(rand.NewPCG(1, uint64(n)))
	f := &benchMap{memStore: newMemStore(12), keys: make([]Key, n)}   // 2^12 shards
	row := Row(nil).WithOpening(1, Opening{Count: 1, Status: Active}) // one version, valid from log size 1
	for i := range f.keys {
		f.keys[i] = randomKey(r)
		f.set(f.keys[i], row)
	}

	var err error
	if f.m, err = BuildMap(1, f.cursor(), f.save); err != nil {
		panic(err)
	}
	return f
}

// forEachSize runs a benchmark on a map of one million subjects and, with -ten, of ten million. With -short, it uses one small map.
func forEachSize(b *testing.B, run func(b *testing.B, f *benchMap)) {
	if testing.Short() {
		run(b, benchMaps[1e4]())
		return
	}

	for _, n := range []int{1e6, 1e7} {
		b.Run(fmt.Sprintf("%dM", n/1e6), func(b *testing.B) {
			if n > 1e6 && !*ten {
				b.Skip("SKIPPED: ten million subjects need the flag -ten")
			}
			run(b, benchMaps[n]())
		})
	}
}

// Each update is a batch of 1,000 subjects: half are new, and half are existing subjects with one more leaf.
func BenchmarkUpdate(b *testing.B) {
	forEachSize(b, func(b *testing.B, f *benchMap) {
		const batch = 1000
		r := rand.New(rand.NewPCG(2, 2))
		b.ReportAllocs()

		for b.Loop() {
			b.StopTimer()
			size := f.m.LogSize() + batch
			changes := make([]SubjectChange, batch)
			for i := range changes {
				changes[i].Key = randomKey(r)
				if i%2 == 0 {
					changes[i].Key = f.keys[r.IntN(len(f.keys))]
				}
				changes[i].Opening = Opening{Count: uint64(size), Status: Active}
			}

			changes = slices.CompactFunc(sorted(changes), func(a, b SubjectChange) bool { return a.Key == b.Key })
			b.StartTimer()
			var err error
			if f.m, err = f.m.Update(size, changes, f.cursor(), f.save); err != nil {
				b.Fatal(err)
			}

			b.StopTimer()
			f.write(size, changes)
			b.StartTimer()
		}

		b.ReportMetric(float64(batch*b.N)/b.Elapsed().Seconds(), "updates/s")
	})
}

func BenchmarkBuildMap(b *testing.B) {
	forEachSize(b, func(b *testing.B, f *benchMap) {
		for b.Loop() {
			if _, err := BuildMap(f.m.LogSize(), f.cursor(), nil); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkLoadMap measures loading the map, as a node does at startup. It also reports the Map's memory use.
func BenchmarkLoadMap(b *testing.B) {
	forEachSize(b, func(b *testing.B, f *benchMap) {
		var before, after runtime.MemStats
		var m Map
		for b.Loop() {
			b.StopTimer()
			m = Map{}
			next := f.load()
			runtime.GC()
			runtime.ReadMemStats(&before)
			b.StartTimer()

			var err error
			if m, err = LoadMap(f.m.LogSize(), next); err != nil {
				b.Fatal(err)
			}
		}

		runtime.GC()
		runtime.ReadMemStats(&after)
		b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc)/1e6, "MB")
		if m.Root() != f.m.Root() {
			b.Fatal("the map has another root")
		}
	})
}

func BenchmarkProve(b *testing.B) {
	forEachSize(b, func(b *testing.B, f *benchMap) {
		i := 0
		rows := f.cursor()
		size := 0
		b.ReportAllocs()

		for b.Loop() {
			i++
			proof, err := f.m.Prove(f.keys[i%len(f.keys)], rows)
			if err != nil {
				b.Fatal(err)
			}
			size += len(proof)
		}
		b.ReportMetric(float64(size)/float64(b.N), "bytes")
	})
}

func BenchmarkCheckSubject(b *testing.B) {
	forEachSize(b, func(b *testing.B, f *benchMap) {
		proof, err := f.m.Prove(f.keys[0], f.cursor())
		if err != nil {
			b.Fatal(err)
		}
		b.ReportAllocs()

		for b.Loop() {
			if _, err := VerifyMapProof(proof, f.m.Root(), f.keys[0]); err != nil {
				b.Fatal(err)
			}
		}
	})
}

func BenchmarkAppend(b *testing.B) {
	const batch = 1000
	leaves := make([]Leaf, batch)
	var l Log
	b.ReportAllocs()
	for b.Loop() {
		l, _ = l.Append(leaves...)
	}
	b.ReportMetric(float64(batch*b.N)/b.Elapsed().Seconds(), "leaves/s")
}
