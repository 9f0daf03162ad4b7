package main

import (
	"fmt"
	"log"
	"os"
	"strings"
	"time"
)

// cost is what a node has spent on some writes.
type cost struct {
	writes     int
	elapsed    time.Duration
	processor  time.Duration
	logBytes   int64
	tableBytes int64
	reference  reference
}

func (c *cost) add(other cost) {
	c.writes += other.writes
	c.elapsed += other.elapsed
	c.processor += other.processor
	c.logBytes += other.logBytes
	c.tableBytes += other.tableBytes
	c.reference.add(other.reference)
}

// each returns the share of one write in a total.
func (c cost) each(total int64) float64 { return float64(total) / float64(c.writes) }

// write submits operations, waits for the compactions that follow, and returns the cost of it all.
//
// The bytes are those of write calls, because the kernel's count of written pages overstates Bolt's small rewrites. Whatever
// went neither to the state's files nor to this client counts for the Raft log.
func (n *node) write(count int, operation func(i int) []byte) (cost, error) {
	before, err := n.usage()
	if err != nil {
		return cost{}, err
	}

	began := time.Now()
	n.received.Store(0)
	var machine reference
	load := func() error { return n.submitAll(count, operation) }
	tableBytes, ended, err := n.watchTables(load, machine.sample)
	if err != nil {
		return cost{}, err
	}

	after, err := n.usage()
	if err != nil {
		return cost{}, err
	}
	c := cost{
		writes:     count,
		elapsed:    ended.Sub(began),
		processor:  after.processor - before.processor,
		logBytes:   after.written - before.written - tableBytes - n.received.Load(),
		tableBytes: tableBytes,
		reference:  machine,
	}
	log.Printf("    %d writes in %.1f s; each %.0f µs, %.0f bytes to the Raft log and %.0f to tables", count, c.elapsed.Seconds(),
		c.each(c.processor.Microseconds()), c.each(c.logBytes), c.each(c.tableBytes))
	return c, nil
}

const (
	pollInterval = 100 * time.Millisecond // a table lives much longer
	quietTime    = 2 * time.Second        // without a write to a table, after which the compactions count as done
)

// watchTables runs load, and then waits until the state's files stop growing. It returns how much they have grown, counting
// also those that were deleted meanwhile, and when the work ended. Pebble only appends to its files.
// It calls meanwhile regularly, as long as load runs.
func (n *node) watchTables(load func() error, meanwhile func()) (written int64, ended time.Time, err error) {
	previous, err := n.tableSizes()
	if err != nil {
		return 0, ended, err
	}

	loading := make(chan error, 1)
	go func(result chan<- error) { result <- load() }(loading)

	for loading != nil || time.Since(ended) < quietTime {
		if loading != nil {
			meanwhile()
		}

		select {
		case err := <-loading:
			if err != nil {
				return 0, ended, err
			}
			loading = nil
			ended = time.Now()
		case <-time.After(pollInterval):
		}

		sizes, err := n.tableSizes()
		if err != nil {
			return 0, ended, err
		}
		for name, size := range sizes {
			if size > previous[name] {
				written += size - previous[name]
				ended = time.Now()
			}
		}
		previous = sizes
	}
	return written, ended, nil
}

// tableSizes returns the sizes of the state's files, by name.
func (n *node) tableSizes() (map[string]int64, error) {
	files, err := os.ReadDir(n.path("data/state"))
	if err != nil {
		return nil, err
	}

	sizes := make(map[string]int64, len(files))
	for _, f := range files {
		if info, err := f.Info(); err == nil { // otherwise a compaction has just deleted it
			sizes[f.Name()] = info.Size()
		}
	}
	return sizes, nil
}

func sum(sizes map[string]int64) (total int64) {
	for _, size := range sizes {
		total += size
	}
	return total
}

// usage is what the kernel has counted for a process since its start.
type usage struct {
	processor time.Duration
	written   int64 // bytes of all write calls
}

// usage reads the files stat and io that proc(5) describes.
func (n *node) usage() (u usage, err error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", n.process.Pid()))
	if err != nil {
		return u, err
	}
	_, afterName, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(afterName)

	const tick = 10 * time.Millisecond
	var user, system int64
	if _, err := fmt.Sscan(fields[11]+" "+fields[12], &user, &system); err != nil {
		return u, err
	}
	u.processor = time.Duration(user+system) * tick

	counts, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", n.process.Pid()))
	if err != nil {
		return u, err
	}
	var read int64
	_, err = fmt.Sscanf(string(counts), "rchar: %d\nwchar: %d", &read, &u.written)
	return u, err
}
