package measure

import (
	"fmt"
	"log"
	"os"
	"time"
)

// WriteCost holds the time, CPU time and disk writes that a node spent on a number of write operations.
type WriteCost struct {
	Writes       int
	Elapsed      time.Duration
	CPUTime      time.Duration
	RaftLogBytes int64
	TableBytes   int64
	Reference    reference
}

func (c *WriteCost) Add(other WriteCost) {
	c.Writes += other.Writes
	c.Elapsed += other.Elapsed
	c.CPUTime += other.CPUTime
	c.RaftLogBytes += other.RaftLogBytes
	c.TableBytes += other.TableBytes
	c.Reference.Add(other.Reference)
}

// PerWrite returns the average per write of a total, such as c.TableBytes.
func (c WriteCost) PerWrite(total int64) float64 { return float64(total) / float64(c.Writes) }

// MeasureBatchWrites submits writeCount operations in batches, and returns their cost.
func (n *Node) MeasureBatchWrites(writeCount int, signedOperationAt func(i int) []byte) (WriteCost, error) {
	return n.MeasureWriteCost(writeCount, func() error { return n.SubmitAll(writeCount, signedOperationAt) })
}

// MeasureWriteCost runs sendWrites, which makes writeCount writes. MeasureWriteCost then waits for the resulting compactions, and
// returns the total cost.
//
// Bytes are counted at the write() system calls, because the kernel's count of written pages overstates Bolt's small rewrites.
// Bytes that went neither to the state's files nor to this client are attributed to the Raft log.
func (n *Node) MeasureWriteCost(writeCount int, sendWrites func() error) (WriteCost, error) {
	before, err := n.ResourceUsage()
	if err != nil {
		return WriteCost{}, err
	}

	began := time.Now()
	n.received.Store(0)
	var machine reference
	tableBytes, ended, err := n.watchTables(sendWrites, machine.sample)
	if err != nil {
		return WriteCost{}, err
	}

	after, err := n.ResourceUsage()
	if err != nil {
		return WriteCost{}, err
	}
	c := WriteCost{
		Writes:       writeCount,
		Elapsed:      ended.Sub(began),
		CPUTime:      after.CPUTime - before.CPUTime,
		RaftLogBytes: after.Written - before.Written - tableBytes - n.received.Load(),
		TableBytes:   tableBytes,
		Reference:    machine,
	}
	log.Printf("    %d writes in %.1f s; each %.0f µs, %.0f bytes to the Raft log and %.0f to tables", writeCount, c.Elapsed.Seconds(),
		c.PerWrite(c.CPUTime.Microseconds()), c.PerWrite(c.RaftLogBytes), c.PerWrite(c.TableBytes))
	return c, nil
}

const (
	pollInterval = 100 * time.Millisecond // much shorter than the lifetime of a table file
	quietTime    = 2 * time.Second        // compactions are considered done after this long without table writes
)

// watchTables runs the callback "load", and then waits until the state's files stop growing. It returns their total growth,
// including that of files since deleted, and the time at which the work ended. Pebble only appends to its files, so the growth
// equals the bytes written. While the load runs, watchTables calls the callback "meanwhile" once per pollInterval.
func (n *Node) watchTables(load func() error, meanwhile func()) (written int64, ended time.Time, err error) {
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

// AwaitCompactions waits until the state's files stop growing.
func (n *Node) AwaitCompactions() error {
	noLoad := func() error { return nil }
	_, _, err := n.watchTables(noLoad, func() {})
	return err
}

// tableSizes returns the sizes of the state's files, by name.
func (n *Node) tableSizes() (map[string]int64, error) {
	files, err := os.ReadDir(n.FilePath("data/state"))
	if err != nil {
		return nil, err
	}

	sizes := make(map[string]int64, len(files))
	for _, f := range files {
		if info, err := f.Info(); err == nil { // an error means that a compaction has just deleted the file
			sizes[f.Name()] = info.Size()
		}
	}
	return sizes, nil
}

// StateSizeOnDisk returns the size of the state's files.
func (n *Node) StateSizeOnDisk() (total int64, err error) {
	sizes, err := n.tableSizes()
	for _, size := range sizes {
		total += size
	}
	return total, err
}

// ResourceUsage is a process's resource usage since its start, as reported by the kernel.
type ResourceUsage struct {
	CPUTime time.Duration
	Written int64 // bytes of all write calls
}

// ResourceUsage returns the node's resource usage, from /proc/PID/stat and /proc/PID/io: see proc(5).
func (n *Node) ResourceUsage() (u ResourceUsage, err error) {
	u.CPUTime, err = n.Process.CPUTime()
	if err != nil {
		return u, err
	}

	counts, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", n.Process.Pid()))
	if err != nil {
		return u, err
	}
	var read int64
	_, err = fmt.Sscanf(string(counts), "rchar: %d\nwchar: %d", &read, &u.Written)
	return u, err
}
