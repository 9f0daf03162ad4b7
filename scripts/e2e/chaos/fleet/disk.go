package fleet

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// MinFreeDiskBytes is how much disk space the nodes are told to keep free, in bytes.
const MinFreeDiskBytes = 16 << 20

// diskSize is the size of a node's file system, in bytes. The image file is sparse.
const diskSize = 4 << 30

// disk is an ext4 file system in a file.
type disk struct {
	mount, image string

	// A goroutine that holds mu must not write to the frozen disk. That would deadlock, because disk.thaw needs mu.
	mu     sync.Mutex
	frozen bool

	cancelThaw func() // set while frozen
}

// These are ioctl constants that golang.org/x/sys does not define (linux/fs.h, fs/ext4/ext4.h).
const (
	fiFreeze     = 0xc0045877
	fiThaw       = 0xc0045878
	ext4Shutdown = 0x8004587d
	noLogFlush   = 2 // shut down without flushing pending writes
)

// newDisk makes a file system of size bytes, and mounts it.
func newDisk(mount, image string, size int64) (*disk, error) {
	d := &disk{mount: mount, image: image}
	f, err := os.Create(image)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(f.Truncate(size), f.Close()); err != nil {
		return nil, err
	}
	if _, err := run("mkfs.ext4", "-q", "-m", "0", image); err != nil {
		return nil, err
	}
	return d, d.attach()
}

// The method attach mounts the file system, and retries until it is writable. After a power cut, every call on the previous mount
// fails. The kernel reuses that dead mount for as long as any process still refers to it, even for a path lookup, so the first
// attempts can fail.
func (d *disk) attach() error {
	for began := time.Now(); ; {
		if _, err := run("mount", "-o", "loop", d.image, d.mount); err != nil {
			return err
		}
		f, err := openUnnamed(d.mount)
		switch {
		case err == nil:
			return unix.Close(f)
		case !errors.Is(err, unix.EIO): // EIO means that the mount is shut down; another error may just mean a full disk
			return nil
		case time.Since(began) > attachTimeout:
			return fmt.Errorf("write to %s, just mounted: %w", d.mount, err)
		}

		if err := d.detach(); err != nil {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

const attachTimeout = 30 * time.Second

func (d *disk) detach() error {
	for range 100 { // files of a process that has just ended may still be closing
		if err := unix.Unmount(d.mount, 0); err == nil || errors.Is(err, unix.EINVAL) {
			return nil
		} else if !errors.Is(err, unix.EBUSY) {
			return fmt.Errorf("unmount %s: %w", d.mount, err)
		}
		time.Sleep(20 * time.Millisecond)
	}
	return fmt.Errorf("unmount %s: still in use", d.mount)
}

func (d *disk) close() error {
	return errors.Join(d.thaw(), d.detach(), os.Remove(d.image))
}

func (d *disk) ioctl(request uint, value int) error {
	f, err := os.Open(d.mount)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.IoctlSetPointerInt(int(f.Fd()), request, value)
}

// freeze makes every write to the disk wait until disk.thaw is called.
func (d *disk) freeze() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.frozen {
		return nil
	}

	// Thaw the disk at exit, because even SIGKILL cannot end a process that is blocked on a frozen disk.
	cancel, err := proc.RunCommandAtExit("fsfreeze", "--unfreeze", d.mount)
	if err != nil {
		return err
	}
	if err := d.ioctl(fiFreeze, 0); err != nil {
		cancel()
		return fmt.Errorf("freeze %s: %w", d.mount, err)
	}
	d.frozen = true
	d.cancelThaw = cancel
	return nil
}

func (d *disk) thaw() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.thawLocked()
}

func (d *disk) thawLocked() error {
	if !d.frozen {
		return nil
	}
	if err := d.ioctl(fiThaw, 0); err != nil {
		return fmt.Errorf("thaw %s: %w", d.mount, err)
	}
	d.cancelThaw()
	d.frozen = false
	return nil
}

// powerCut simulates a power failure, which discards all unsynced writes. It shuts the file system down at once, and mounts it
// again. No process may use the file system meanwhile.
func (d *disk) powerCut() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.thawLocked(); err != nil {
		return err
	}
	if err := d.ioctl(ext4Shutdown, noLogFlush); err != nil {
		return fmt.Errorf("cut the power of %s: %w", d.mount, err)
	}
	if err := d.detach(); err != nil {
		return err
	}
	return d.attach()
}

func (d *disk) ballast() string { return filepath.Join(d.mount, "ballast") }

// fill allocates a ballast file, so that only the given number of bytes remain free.
func (d *disk) fill(left int64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.frozen {
		return fmt.Errorf("fill %s: it is frozen", d.mount)
	}

	var st unix.Statfs_t
	if err := unix.Statfs(d.mount, &st); err != nil {
		return err
	}
	f, err := os.OpenFile(d.ballast(), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()

	size := int64(st.Bavail)*int64(st.Bsize) - left
	// The file's metadata uses some of the free blocks, so retry with smaller sizes.
	for ; size > 0; size -= 1 << 20 {
		err := allocate(f, size)
		if err == nil || !errors.Is(err, unix.ENOSPC) {
			return err
		}
	}
	return nil
}

func (d *disk) free() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.frozen {
		return fmt.Errorf("free %s: it is frozen", d.mount)
	}
	if err := os.Remove(d.ballast()); errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}

	dir, err := os.Open(d.mount)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close()) // without the sync, a power cut would bring the ballast file back
}

// FillDisk allocates disk space until only the given number of bytes is free. UnfillDisk releases the space.
func (n *Node) FillDisk(bytesLeftFree int64) error { return n.disk.fill(bytesLeftFree) }

func (n *Node) UnfillDisk() error { return n.disk.free() }

// FreezeDisk makes every write wait until ThawDisk.
func (n *Node) FreezeDisk() error { return n.disk.freeze() }

func (n *Node) ThawDisk() error { return n.disk.thaw() }

// CutPower kills the node, and discards its disk's unsynced writes. The caller has to start the node again.
func (n *Node) CutPower() error {
	return n.whileStopped(n.disk.powerCut)
}
