package cluster

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// BenchmarkSubmit measures 256 concurrent wallets that create passports. The operations are signed in advance, and each wallet
// has one in flight. Compare it with BenchmarkBareRaft.
func BenchmarkSubmit(b *testing.B) {
	const wallets = 256
	for _, pipeline := range []int{1, 2, defaults.Pipeline, 16} {
		b.Run(fmt.Sprintf("pipeline-%d", pipeline), func(b *testing.B) {
			ops := make([]*registry.Operation, b.N)
			sign(ops)
			n := startWith(b, b.TempDir(), state.Options{}, func(c *Config) {
				onRealDisk(c)
				c.Pipeline = pipeline
			})

			before := n.Status()
			b.ReportAllocs()
			done := measure(b)
			inParallel(wallets, b.N, func(i int) {
				if _, err := n.Submit(b.Context(), ops[i]); err != nil {
					b.Error(err)
				}
			})

			done()
			s := n.Status()
			b.ReportMetric(float64(s.Commands-before.Commands)/float64(s.Batches-before.Batches), "ops/batch")
		})
	}
}

// The function sign fills ops with signed create operations, in parallel.
func sign(ops []*registry.Operation) {
	inParallel(8, len(ops), func(i int) { _, ops[i] = newPassport() })
}

// inParallel runs the callback for each i from 0 to n-1, on the given number of goroutines.
func inParallel(workers, n int, do func(i int)) {
	var next atomic.Int64
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			for i := next.Add(1) - 1; i < int64(n); i = next.Add(1) - 1 {
				do(int(i))
			}
		})
	}
	wg.Wait()
}

// BenchmarkBareRaft measures Raft alone, with payloads as large as real operations. With 256 callers, each entry holds one
// operation. With one or four callers, each entry holds 64 operations. Each caller waits for its entry.
func BenchmarkBareRaft(b *testing.B) {
	for _, tt := range []struct {
		name             string
		callers, inEntry int
	}{{"256callers-1op", 256, 1}, {"4callers-64ops", 4, 64}, {"1caller-64ops", 1, 64}} {
		b.Run(tt.name, func(b *testing.B) {
			_, op := newPassport()
			entry := make([]byte, len(op.Bytes())*tt.inEntry)
			r := bareRaft(b)
			done := measure(b)
			inParallel(tt.callers, (b.N+tt.inEntry-1)/tt.inEntry, func(int) {
				if err := r.Apply(entry, 0).Error(); err != nil {
					b.Error(err)
				}
			})
			done()
		})
	}
}

// BenchmarkApply measures the state alone, without Raft. Each entry holds 64 create operations.
func BenchmarkApply(b *testing.B) {
	n := startWith(b, b.TempDir(), state.Options{}, nil)
	ops := make([]*registry.Operation, b.N)
	sign(ops)
	if err := n.Close(); err != nil {
		b.Fatal(err)
	}
	// Read the index after Close, because a running node may apply entries of its own.
	index, _ := n.st.AppliedIndexAndTerm()

	var entries []state.Entry
	for i := 0; i < len(ops); i += 64 {
		batch := state.Batch{Time: n.clocks.Now()}
		for _, op := range ops[i:min(i+64, len(ops))] {
			batch.Commands = append(batch.Commands, state.Command{Type: state.OperationCommand, Bytes: op.Bytes()})
		}
		data, err := batch.Encode()
		if err != nil {
			b.Fatal(err)
		}
		index++
		entries = append(entries, state.Entry{Index: index, Term: 1 << 20, Data: data})
	}

	b.ReportAllocs()
	done := measure(b)
	for i := range entries {
		results, err := n.st.ApplyBatch(entries[i : i+1])
		if err != nil || results[0][0].Err != nil {
			b.Fatalf("apply: %v, first result: got %v, want no errors", err, results[0][0].Err)
		}
	}
	done()
}

// The function measure resets the benchmark timer. The returned function stops the timer, and reports the throughput and the CPU
// time per operation. CPU time is unaffected by other load on the machine.
func measure(b *testing.B) func() {
	before := processorTime(b)
	b.ResetTimer()
	return func() {
		b.StopTimer()
		b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "ops/s")
		b.ReportMetric(float64((processorTime(b)-before).Microseconds())/float64(b.N), "cpu-µs/op")
	}
}

// processorTime returns the user and system CPU time that this process has used.
func processorTime(b *testing.B) time.Duration {
	var u unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
