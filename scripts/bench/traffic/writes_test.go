//go:build e2e && linux

package traffic

import (
	"fmt"
)

// singleWrites reports the bytes that a node writes for one change. Run it for a multiple of eight minutes, to cover whole
// compaction cycles: a node flushes every two minutes, and compacts after four flushes.
func (r *run) singleWrites() error {
	count := max(1, int(writeRate*duration.Seconds()))
	if count > r.grown.Size {
		return fmt.Errorf("%d grown passports are too few for this duration: raise -n, or lower -d", r.grown.Size)
	}

	c, err := r.node.MeasureWriteCost(count, func() error {
		return r.node.SubmitAtRate(count, writeRate, func(i int) []byte { return r.grown.Passport(i).NewReplaceGrantKeyOperation() })
	})
	if err != nil {
		return err
	}

	toLog := c.PerWrite(c.RaftLogBytes) / kilobyte
	toTables := c.PerWrite(c.TableBytes) / kilobyte
	report(fmt.Sprintf("written for a single change, at %d a second", writeRate), "≤ 60 KB",
		fmt.Sprintf("%.0f KB", toLog+toTables),
		fmt.Sprintf("%.0f KB to the Raft log and %.0f to tables; %d changes", toLog, toTables, count))
	return nil
}

// The method growth reports how many bytes a change permanently adds to the state.
func (r *run) growth() error {
	before, err := r.compactedBytes()
	if err != nil {
		return err
	}
	r.node.Start()

	count := r.grown.Size/9 + 1
	if _, err := r.node.MeasureBatchWrites(count, func(i int) []byte { return r.grown.Passport(i).NewReplaceGrantKeyOperation() }); err != nil {
		return err
	}
	after, err := r.compactedBytes()
	if err != nil {
		return err
	}

	report("what a change adds to the state", "",
		fmt.Sprintf("%.2f KB", (after-before)/float64(count)/kilobyte),
		fmt.Sprintf("%d changes; from %.1f to %.1f MB, both fully compacted", count, before/megabyte, after/megabyte))
	return nil
}

// compactedBytes stops the node, and returns the size of its state after a full compaction.
func (r *run) compactedBytes() (float64, error) {
	r.node.Process.Shutdown()
	result, err := r.node.RunDcannBench("store", "--data", r.node.FilePath("data"), "--compact")
	return result.Bytes, err
}
