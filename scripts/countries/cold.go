package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// compareCold measures a cold batch with two binaries, in alternating rounds. Each has ten countries and a resolver
// of its own. An empty name stands for a build of this tree.
func compareCold(ctx context.Context, binary, other string, passports, rounds int) error {
	return withNetwork(ctx, false, binary, func(ours *network) {
		ours.must(withNetwork(ours.ctx, false, other, func(theirs *network) {
			size := min(passports, wire.MaxResolve)
			ourIDs, theirIDs := ours.tenCountries(size), theirs.tenCountries(size)
			var took, used [3][]float64 // ours, theirs, and the ratio
			for range rounds {
				ourTime, ourWork := ours.coldBatch(ourIDs)
				theirTime, theirWork := theirs.coldBatch(theirIDs)
				for i, x := range []float64{ourTime, theirTime, ourTime / theirTime} {
					took[i] = append(took[i], x)
				}
				for i, x := range []float64{ourWork, theirWork, ourWork / theirWork} {
					used[i] = append(used[i], x)
				}
			}
			const row = "| %s of %d at a resolver | %.2f s | %.2f s | %.2f |\n"
			fmt.Printf(row, "a cold batch", size, median(took[0]), median(took[1]), median(took[2]))
			fmt.Printf(row, "processor time, with the nodes', of a cold batch", size, median(used[0]), median(used[1]), median(used[2]))
		}))
	})
}

// coldBatch starts the resolver again with an empty directory, and sends it a batch. It returns the time until the
// answer has ended, and the processor time of all servers, in seconds.
func (n *network) coldBatch(ids []registry.ID) (took, used float64) {
	n.resolver.kill()
	n.must(os.RemoveAll(n.path("resolver")))
	n.start(n.resolver)
	n.shows(n.countries[0].vault.id, n.countries[0].vault.url)
	before := n.processorTime()
	return n.batch(ids).Seconds(), (n.processorTime() - before).Seconds()
}

// processorTime returns what all servers have used since they started.
func (n *network) processorTime() (sum time.Duration) {
	const tick = 10 * time.Millisecond // USER_HZ
	for _, p := range n.processes {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.cmd.Process.Pid))
		n.must(err)
		afterName := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		for _, field := range afterName[11:13] { // utime and stime
			ticks, err := strconv.Atoi(field)
			n.must(err)
			sum += time.Duration(ticks) * tick
		}
	}
	return sum
}
