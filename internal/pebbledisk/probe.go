package pebbledisk

// This file detects that the disk has recovered from an error. A successful flush clears the error, but there may never be
// another flush, because a node rejects writes while its disk is failing. The error may also come from a compaction or from
// reading table statistics. Pebble retries such work without a flush, so only a probe can clear the error.

import (
	"errors"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// QuietPeriod is how long no operation may fail before a successful probe clears the error. Pebble retries many times in this
	// period. The error therefore stays set while real writes keep failing, even if the small probe file could be written.
	QuietPeriod = 2 * time.Second

	probeFile = "probe" // in the store's directory; Pebble ignores it
)

// startProbing starts awaitRecovery when the disk has just begun to fail. The caller holds d.mu.
func (d *DiskMonitor) startProbing() {
	if d.readOnly || d.isClosed() {
		return
	}

	outage := d.failing
	d.probes.Go(func() { d.awaitRecovery(outage) })
}

// awaitRecovery clears the error once nothing has failed for QuietPeriod and a probe succeeds. It returns when the store closes
// or the error is cleared. To notice the latter, it compares d.failing with "outage", the value of d.failing when the error
// began. Clearing the error replaces that channel.
func (d *DiskMonitor) awaitRecovery(outage chan struct{}) {
	for {
		d.mu.Lock()
		recovered := d.failing != outage
		failuresBefore := d.failures
		d.mu.Unlock()
		if recovered {
			return
		}

		select {
		case <-time.After(QuietPeriod):
		case <-d.closed:
			return
		}
		err := d.CheckWritable()

		d.mu.Lock()
		if err == nil && d.failures == failuresBefore {
			d.clearError()
		}
		d.mu.Unlock()
	}
}

// CheckWritable creates, syncs and removes a file. It uses a new file each time, because repeating a failed sync on the same file
// could report a false success (see retryFile.Sync).
func (d *DiskMonitor) CheckWritable() error {
	path := d.fs.PathJoin(d.dir, probeFile)
	file, err := d.fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}

	_, err = file.Write([]byte{0})
	if err == nil {
		err = file.Sync()
	}
	closeErr := file.Close()
	removeErr := d.fs.Remove(path)
	return errors.Join(err, closeErr, removeErr)
}
