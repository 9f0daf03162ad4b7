package benchcmd

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/wire"
)

// gapReport is the output of "dcann bench gap": a cluster's write downtime and read errors during a fault.
type gapReport struct {
	Seconds     float64        `json:"seconds"`
	Writes      int            `json:"writes"`     // acknowledged writes
	WriteTries  map[string]int `json:"writeTries"` // failed attempts by kind; each was retried
	Unfinished  int            `json:"unfinished"` // the number of operations still unacknowledged when the run ended
	GapMillis   float64        `json:"gapMillis"`  // the longest time without an acknowledged write
	GapAtMillis float64        `json:"gapAtMillis"`
	Reads       int            `json:"reads"`      // successful reads
	ReadErrors  map[string]int `json:"readErrors"` // by node and kind
	ReadFailed  int            `json:"readFailed"` // sum of readErrors
	ReadP50     float64        `json:"readP50Micros"`
	ReadP99     float64        `json:"readP99Micros"`
	ReadMax     float64        `json:"readMaxMicros"`
}

func (r *gapReport) text(w io.Writer) {
	fmt.Fprintf(w, "%d writes acknowledged in %.1f s, the longest time without one %.0f ms, from %.0f ms on; %d unfinished\n",
		r.Writes, r.Seconds, r.GapMillis, r.GapAtMillis, r.Unfinished)
	for _, kind := range slices.Sorted(maps.Keys(r.WriteTries)) {
		fmt.Fprintf(w, "%8d tried again: %s\n", r.WriteTries[kind], kind)
	}
	fmt.Fprintf(w, "%d reads answered, %d failed; p50 %.0f µs, p99 %.0f µs, most %.0f µs\n", r.Reads, r.ReadFailed, r.ReadP50, r.ReadP99, r.ReadMax)
	for _, kind := range slices.Sorted(maps.Keys(r.ReadErrors)) {
		fmt.Fprintf(w, "%8d failed: %s\n", r.ReadErrors[kind], kind)
	}
}

// The type gap holds the state of one run of "dcann bench gap".
type gap struct {
	writeTo, readFrom []host
	writers           int
	// writeRate is the total number of writes per second. readRate is the number of reads per second at each node.
	writeRate, readRate float64
	duration            time.Duration
	people              *population
	iat                 int64
	ids                 passports

	passports atomic.Uint64 // the number of the next passport
	mu        sync.Mutex
	acked     []time.Duration // the time of each acknowledgement, relative to the start
}

func newGapCommand(a *program.Session) *cobra.Command {
	var g gap
	var p peopleFlags
	var nodes, read []string
	var ids string
	c := &cobra.Command{
		Use:   "gap --node URL,URL,… --read URL,… --ids FILE",
		Short: "measure write downtime and failed reads, as during a failover",
		Long: `Reports the longest time without an acknowledged write. It writes to the --node nodes; after a
timeout or an error, it sends the same operation to the next node, as a client would. It also sends
bounded reads to the --read nodes, without retries.

Cause the fault yourself while it runs: for example, kill the leader, and leave the leader out of
--read. An interrupt ends the run early and prints the report.`,
		Example:     `  dcann bench gap --node $N1,$N2,$N3 --read $N2,$N3 --ids ids.txt --duration 10s & sleep 3; kill -9 $LEADER; wait`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
		RunE: func(c *cobra.Command, _ []string) (err error) {
			badRate := g.readRate <= 0 || g.writeRate < 0
			if g.writers < 1 || g.duration <= 0 || badRate {
				return errtag.Usagef("a flag is out of range: --conns must be at least 1, " +
					"--duration and --read-rate must be above 0, and --rate must not be negative")
			}

			if g.writeTo, err = newTargets(a, nodes); err != nil {
				return err
			}
			if g.readFrom, err = newTargets(a, read); err != nil {
				return err
			}
			if g.ids, err = readBenchIDs(ids); err != nil {
				return err
			}

			p.seed = rand.Text()
			a.Registry = nodes[0]
			if g.people, err = p.people(c.Context(), a, g.writeTo[0]); err != nil {
				return err
			}

			g.iat = a.Now().Unix()
			r := g.run(c.Context())
			return a.Show(r, r.text)
		},
	}

	c.Flags().StringSliceVar(&nodes, "node", nil, "base URLs of the nodes to write to")
	c.Flags().StringSliceVar(&read, "read", nil, "base URLs of the nodes to read from")
	c.Flags().StringVar(&ids, "ids", "", "identifier file written by dcann bench fill")
	c.Flags().IntVar(&g.writers, "conns", 16, "number of writing connections")
	c.Flags().Float64Var(&g.writeRate, "rate", 0, "total writes per second; 0 is unlimited")
	c.Flags().Float64Var(&g.readRate, "read-rate", 200, "reads per second from each node")
	c.Flags().DurationVar(&g.duration, "duration", 10*time.Second, "how long to run")
	p.add(c)
	cli.RequireFlags(c, "node", "read", "ids")
	return c
}

// The method run takes measurements until the duration is over or ctx is done, and returns the report.
func (g *gap) run(ctx context.Context) *gapReport {
	start := time.Now()
	tries := make([]map[string]int, g.writers)
	reads := make([]*result, len(g.readFrom))
	var unfinished atomic.Int64
	var all sync.WaitGroup
	for i := range tries {
		tries[i] = map[string]int{}
		all.Go(func() {
			if !g.write(ctx, i, start, tries[i]) {
				unfinished.Add(1)
			}
		})
	}

	for i, target := range g.readFrom {
		load := loadRun{target: target, conns: 4, rate: g.readRate, duration: g.duration,
			worker: func(n int) sender { return newGapReader(target, g.ids, n) }}
		all.Go(func() { reads[i] = load.run(ctx) })
	}

	all.Wait()
	return g.report(time.Since(start), tries, int(unfinished.Load()), reads)
}

// write creates passports sequentially until the duration is over or the context is cancelled. It reports whether its last
// operation was acknowledged.
func (g *gap) write(whole context.Context, writer int, start time.Time, tries map[string]int) bool {
	ctx, cancel := context.WithDeadline(whole, start.Add(g.duration))
	defer cancel()

	conns := make([]*connection, len(g.writeTo))
	for i, target := range g.writeTo {
		conns[i] = newConnection(target)
		defer conns[i].close()
	}

	at := writer % len(conns)
	schedule := loadRun{rate: g.writeRate}
	var op, request []byte
	for k := 0; ; k++ {
		if g.writeRate > 0 {
			schedule.waitTurn(ctx, time.Now(), start, writer+k*g.writers)
		}
		if ctx.Err() != nil {
			return true
		}

		op, _ = g.people.appendCreate(op[:0], g.passports.Add(1)-1, g.iat)
		for {
			request = g.writeTo[at].appendPost(request[:0], wire.PathOperations, wire.TypeOperation, op)
			status, err := conns[at].do(whole, request)
			if err == nil && status/100 == 2 {
				break
			}

			kind := "network"
			if err == nil {
				kind = problemOf(status, conns[at].body)
			}
			if ctx.Err() != nil {
				return false
			}
			tries[kind]++
			at = (at + 1) % len(conns)
			time.Sleep(5 * time.Millisecond)
		}
		g.acknowledged(time.Since(start))
	}
}

func (g *gap) acknowledged(at time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.acked = append(g.acked, at)
}

// longest returns the length and start of the longest interval without an acknowledged write. It ignores the time before the
// first write, but counts the time after the last write. If there is no write, it returns the whole run.
func longest(acked []time.Duration, end time.Duration) (gap, from time.Duration) {
	if len(acked) == 0 {
		return end, 0
	}

	slices.Sort(acked)
	for i, at := range acked {
		next := end
		if i+1 < len(acked) {
			next = acked[i+1]
		}
		if next-at > gap {
			gap = next - at
			from = at
		}
	}
	return gap, from
}

func (g *gap) report(took time.Duration, tries []map[string]int, unfinished int, reads []*result) *gapReport {
	r := &gapReport{Seconds: took.Seconds(), Writes: len(g.acked), WriteTries: map[string]int{}, Unfinished: unfinished, ReadErrors: map[string]int{}}
	for _, part := range tries {
		for kind, n := range part {
			r.WriteTries[kind] += n
		}
	}

	// Writes are sent until the duration is over. A write that is acknowledged later still counts, but gaps are measured only up
	// to the end of the duration.
	gap, from := longest(g.acked, min(g.duration, took))
	r.GapMillis = float64(gap.Microseconds()) / 1e3
	r.GapAtMillis = float64(from.Microseconds()) / 1e3

	for i, part := range reads {
		for kind, n := range part.Errors {
			r.ReadErrors[g.readFrom[i].address+" "+kind] += n
			r.ReadFailed += n
		}
	}
	sum := sumReports(reads)
	r.Reads = sum.Requests
	r.ReadP50 = sum.P50Micros
	r.ReadP99 = sum.P99Micros
	r.ReadMax = sum.MaxMicros
	return r
}

// newGapReader returns a worker that reads random records, with the default (bounded) consistency.
func newGapReader(target host, ids passports, n int) sender {
	pick, err := newPicker(uniform, ids.len(), n)
	if err != nil {
		panic(err) // cannot happen: "uniform" is a known distribution
	}
	return &recordReader{target: target, ids: ids, pick: pick}
}

type recordReader struct {
	target host
	ids    passports
	pick   *picker
}

func (w *recordReader) next() ([]byte, bool) {
	return w.target.get(wire.PathRecords + string(w.ids.at(w.pick.next()))), true
}

func (*recordReader) count([]byte) (int, int) { return 1, 0 }
