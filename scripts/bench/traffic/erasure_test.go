//go:build e2e && linux

package traffic

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/registry/wire"
)

const (
	// removals is the number of strands to remove. It is large enough that an erasure scrub rewrites every table of records, as a
	// scrub in production does.
	removals = 3000

	// The defaults of a node, from docs/reference/configuration.md.
	scrubEvery     = time.Hour
	eraseWithin    = 7 * 24 * time.Hour
	bytesPerPeriod = 256 << 20
	logBytes       = 256 << 20
)

// passInterval returns the time between the starts of two erasure scrub passes over the tables, with the default settings. A pass
// takes half of that interval.
func passInterval(stateBytes int64) time.Duration {
	return min(time.Duration(stateBytes/bytesPerPeriod+1)*scrubEvery, eraseWithin/3)
}

// The method erasure reports how many bytes one pass of the erasure scrub writes, and the size of the pass's largest compaction.
// The node runs the scrub without the usual pauses, which would last for hours.
func (r *run) erasure() error {
	stateBytes, err := r.node.StateSizeOnDisk()
	if err != nil {
		return err
	}
	before, err := r.node.ResourceUsage()
	if err != nil {
		return err
	}

	if err := r.removeStrands(); err != nil {
		return err
	}
	if err := r.scrubNow(); err != nil {
		return err
	}

	after, err := r.node.ResourceUsage()
	if err != nil {
		return err
	}
	largest, err := r.node.ReadMetric("dcann_scrub_largest_compaction_bytes")
	if err != nil {
		return err
	}

	state := float64(stateBytes) / megabyte
	pass := float64(after.Written-before.Written) / megabyte
	interval := passInterval(stateBytes)
	// A full Raft log is rewritten twice per scrubEvery.
	logRate := 2 * logBytes / megabyte / scrubEvery.Seconds()
	target := max(1, state/2/(24*time.Hour).Seconds())

	report("what erasure writes on average", fmt.Sprintf("≤ %.1f MB/s", target),
		fmt.Sprintf("%.2f MB/s", pass/interval.Seconds()+logRate),
		fmt.Sprintf("a pass over %.0f MB writes %.0f MB in %.0f s of processor time, every %.0f h; at most %.2f MB/s for the Raft log",
			state, pass, (after.CPUTime-before.CPUTime).Seconds(), interval.Hours(), logRate))
	report("its largest compaction", "≤ 512 MB", fmt.Sprintf("%.0f MB", largest/megabyte), "bytes read")
	return nil
}

// removeStrands removes strands from passports that are spread over the whole state.
func (r *run) removeStrands() error {
	count := min(removals, r.grown.Size/2)
	return r.node.SubmitAll(count, func(i int) []byte { return r.grown.Passport(i).NewRemoveStrandOperation() })
}

// scrubNow runs an erasure scrub, and checks that no erasure is pending afterwards.
func (r *run) scrubNow() error {
	admin := adminrpc.Client{Server: "node", Address: "unix:" + r.node.FilePath("data/admin.sock")}
	if err := admin.Call(context.Background(), http.MethodPost, wire.PathScrub, nil, nil); err != nil {
		return err
	}

	age, err := r.node.ReadMetric("dcann_erasure_oldest_pending_seconds")
	if err == nil && age > 0 {
		return fmt.Errorf("after the scrub, an erasure has waited for %.0f s: expected none", age)
	}
	return err
}
