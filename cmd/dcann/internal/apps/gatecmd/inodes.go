package gatecmd

import (
	"syscall"

	"github.com/prometheus/client_golang/prometheus"
)

// inodeWarning has no count, because the gate logs a warning whenever its text changes.
const inodeWarning = "less than 10% of the inodes under --data are free, and each customer needs at least four: " +
	"grow the file system, or move the data to one with more inodes"

var (
	inodesDesc = prometheus.NewDesc("dcann_gate_inodes",
		"Inodes of the file system under the data directory that has the smallest share left.", nil, nil)
	freeInodesDesc = prometheus.NewDesc("dcann_gate_inodes_free", "Free inodes of that file system.", nil, nil)
)

// inodes counts the inodes of one file system.
type inodes struct{ free, total uint64 }

// known reports whether the file system has a limit. Btrfs reports zeros, and CephFS the largest number as free.
func (n inodes) known() bool { return n.total > 0 && n.free <= n.total }

func (n inodes) freeShare() float64 { return float64(n.free) / float64(n.total) }

func (n inodes) low() bool { return n.known() && n.freeShare() < 0.1 }

// scarcestInodes returns the counts of the file system that has the smallest share of its inodes left. Each directory can be a
// mount point. The result is not known if no file system reports a count.
func scarcestInodes(dirs []string) (scarcest inodes) {
	for _, dir := range dirs {
		var stat syscall.Statfs_t
		if syscall.Statfs(dir, &stat) != nil { // a gate with a bucket has no directory for files
			continue
		}

		n := inodes{free: uint64(stat.Ffree), total: stat.Files}
		if !n.known() {
			continue
		}
		if !scarcest.known() || n.freeShare() < scarcest.freeShare() {
			scarcest = n
		}
	}
	return scarcest
}

// inodeCollector is a prometheus.Collector for the counts that it returns. It has no metrics while they are not known.
type inodeCollector func() inodes

func (inodeCollector) Describe(to chan<- *prometheus.Desc) {
	to <- inodesDesc
	to <- freeInodesDesc
}

func (c inodeCollector) Collect(to chan<- prometheus.Metric) {
	if n := c(); n.known() {
		to <- prometheus.MustNewConstMetric(inodesDesc, prometheus.GaugeValue, float64(n.total))
		to <- prometheus.MustNewConstMetric(freeInodesDesc, prometheus.GaugeValue, float64(n.free))
	}
}
