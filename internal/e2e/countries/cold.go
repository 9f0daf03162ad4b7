package countries

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// coldBatches prints the medians of the time and the processor time of a cold batch.
func coldBatches(n *network, passports, rounds int) {
	ids := n.tenCountries(min(passports, wire.MaxResolve))
	took := make([]float64, rounds)
	used := make([]float64, rounds)
	for i := range rounds {
		took[i], used[i] = n.coldBatch(ids)
	}
	fmt.Printf("%.2f %.2f\n", median(took), median(used))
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
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.running.Pid()))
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
