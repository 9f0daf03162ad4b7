package node

import (
	"log/slog"

	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry"
)

// startFree is how many bytes must be free for a node to start. The space is needed because opening the node's files also writes
// to them. If the free space is between startFree and Config.MinFree, the node starts and serves reads, but rejects writes.
const startFree = 8 << 20

// checkSpace returns an error if fewer than "min" bytes are free under dir. With so little space, opening the files could fail
// halfway. The error's kind is Unavailable.
func checkSpace(dir string, min uint64) error {
	free, err := vfsutil.FreeBytes(dir)
	if err != nil {
		return err
	}
	if free < min {
		return registry.Errorf(registry.Unavailable, "the disk of %s has %d bytes free, but the node needs %d to start; "+
			"nothing was touched: make space and start again", dir, free, min)
	}
	return nil
}

// diskLog logs when the disk is nearly full, and when there is space again. It only logs: package cluster refuses the writes.
// Only one goroutine may use a diskLog.
type diskLog struct {
	min uint64
	low bool
}

// check compares the free space with the minimum, and logs when the disk becomes nearly full or recovers.
func (d *diskLog) check(free uint64, log *slog.Logger) {
	switch low := free < d.min; {
	case low && !d.low:
		log.Error("disk nearly full, refusing writes", "free_bytes", free, "min_free_bytes", d.min)
	case d.low && !low:
		log.Info("disk has space again, accepting writes", "free_bytes", free)
	}
	d.low = free < d.min
}
