package pebbledisk

// This file detects recovery from a disk error when no flush occurs to clear it. Pebble also reports errors from compactions and
// from reading table statistics, and retries that work by itself. A node rejects writes while the disk is failing, so there may
// never be another flush.

import (
	"errors"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// QuietPeriod is how long the disk must go without a failed operation before it is probed. It spans many of Pebble's retries,
	// so the error stays set if real writes keep failing although the small probe file can be written.
	QuietPeriod = 2 * time.Second

	probeFile = "probe" // in the store's directory; Pebble ignores it
)

// startProbing starts awaitRecovery for an error that has just begun. The caller holds d.mu.
func (d *Disk) startProbing() {
	if d.readOnly || d.isClosed() {
		return
	}

	outage := d.failing
	d.probes.Go(func() { d.awaitRecovery(outage) })
}

// awaitRecovery clears the error once nothing has failed for QuietPeriod and a probe succeeds. It returns when the store closes
// or the error is cleared. outage is the value that d.failing had when the error began. Clearing the error replaces that channel.
func (d *Disk) awaitRecovery(outage chan struct{}) {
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
		err := d.Probe()

		d.mu.Lock()
		if err == nil && d.failures == failuresBefore {
			d.clearError()
		}
		d.mu.Unlock()
	}
}

// Probe creates, syncs and removes a file. The file is new each time, because a sync that has failed must never be repeated.
func (d *Disk) Probe() error {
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
