package measure

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/scripts/bench/internal/population"
)

// Latency is measured under this load of lookups and writes. The load is fixed, so that registry sizes and releases can be
// compared.
const (
	MixedLookupsPerSecond = 1000
	MixedWritesPerSecond  = 200
)

// MixedLoadResult is the result of running lookups concurrently with single creates.
type MixedLoadResult struct {
	Lookups         BenchResult
	WritesPerSecond float64

	// IdlePercent is the unused share of the machine's CPU time. If it is near 0, the measured latency reflects only queueing.
	IdlePercent float64
}

// MeasureMixedLoad sends create operations and random lookups concurrently, at the rates MixedWritesPerSecond and
// MixedLookupsPerSecond. The new passports have the same country and provider as the given population.
func (n *Node) MeasureMixedLoad(template *population.Population, duration time.Duration) (MixedLoadResult, error) {
	people, err := population.New(template.Country, template.Provider, int(MixedWritesPerSecond*duration.Seconds()))
	if err != nil {
		return MixedLoadResult{}, err
	}
	before, err := readMachineTicks()
	if err != nil {
		return MixedLoadResult{}, err
	}

	var writer errgroup.Group
	var writing time.Duration
	writer.Go(func() error {
		began := time.Now()
		err := n.SubmitAtRate(people.Size, MixedWritesPerSecond, people.SignedCreateOperation)
		writing = time.Since(began)
		return err
	})

	lookups, lookupErr := n.RunDcannBench("resolve", "--ids", n.FilePath("ids"), "--rate", MixedLookupsPerSecond, "--duration", duration)
	writeErr := writer.Wait()
	after, ticksErr := readMachineTicks()
	if err := errors.Join(lookupErr, writeErr, ticksErr); err != nil {
		return MixedLoadResult{}, err
	}
	return MixedLoadResult{
		Lookups:         lookups,
		WritesPerSecond: float64(people.Size) / writing.Seconds(),
		IdlePercent:     after.idlePercentSince(before),
	}, nil
}

// machineTicks is the CPU time of all cores since the boot. The idle time includes waiting for the disk.
type machineTicks struct{ idle, total int64 }

func (t machineTicks) idlePercentSince(before machineTicks) float64 {
	return 100 * float64(t.idle-before.idle) / float64(t.total-before.total)
}

func readMachineTicks() (machineTicks, error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return machineTicks{}, err
	}
	return parseMachineTicks(string(stat))
}

// parseMachineTicks parses the first line of /proc/stat: see proc_stat(5). The columns "user" and "nice" already include guest
// time.
func parseMachineTicks(stat string) (machineTicks, error) {
	var user, nice, system, idle, iowait, irq, softirq, steal int64
	_, err := fmt.Sscan(strings.TrimPrefix(stat, "cpu "), &user, &nice, &system, &idle, &iowait, &irq, &softirq, &steal)
	if err != nil {
		return machineTicks{}, fmt.Errorf("parse /proc/stat: %w", err)
	}
	return machineTicks{idle: idle + iowait, total: user + nice + system + idle + iowait + irq + softirq + steal}, nil
}
