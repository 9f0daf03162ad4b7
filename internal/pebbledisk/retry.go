package pebbledisk

import (
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// retryFS wraps Pebble's file system so that the store survives a full disk.
//
// By itself, Pebble retries a failed flush in a tight loop, and exits the process if it cannot write its manifest. retryFS
// instead blocks an operation that fails with ENOSPC, and retries the operation until there is space. Any other error is returned
// after a delay, which slows down Pebble's own retries. Reads are not affected.
//
// retryFS does all this only for files in the store's directory. Any other file is written by pebble.DB.Checkpoint, whose caller
// must get the error immediately.
type retryFS struct {
	vfs.FS
	disk *DiskMonitor
}

func (p *retryFS) Unwrap() vfs.FS { return p.FS }

// The method do runs op, which creates or changes the named file. It retries only if the file belongs to the store.
func (p *retryFS) do(name string, op func() error) error {
	if !p.disk.owns(name) {
		return op()
	}
	return p.disk.do(op)
}

// The method open is like retryFS.do, for an operation that opens a file. If the file belongs to the store, it is wrapped in a
// retryFile.
func (p *retryFS) open(name string, op func() (vfs.File, error)) (f vfs.File, err error) {
	if !p.disk.owns(name) {
		return op()
	}

	err = p.disk.do(func() error {
		f, err = op()
		return err
	})
	if err != nil {
		return nil, err
	}
	return &retryFile{File: f, disk: p.disk}, nil
}

func (p *retryFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return p.open(name, func() (vfs.File, error) { return p.FS.Create(name, c) })
}

func (p *retryFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return p.open(name, func() (vfs.File, error) { return p.FS.OpenReadWrite(name, c, opts...) })
}

func (p *retryFS) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return p.open(to, func() (vfs.File, error) { return p.FS.ReuseForWrite(from, to, c) })
}

// OpenDir implements vfs.FS. Pebble opens a directory to sync it.
func (p *retryFS) OpenDir(name string) (vfs.File, error) {
	return p.open(name, func() (vfs.File, error) { return p.FS.OpenDir(name) })
}

func (p *retryFS) Link(from, to string) error {
	return p.do(to, func() error { return p.FS.Link(from, to) })
}

func (p *retryFS) Rename(from, to string) error {
	return p.do(to, func() error { return p.FS.Rename(from, to) })
}

func (p *retryFS) MkdirAll(dir string, perm os.FileMode) error {
	return p.do(dir, func() error { return p.FS.MkdirAll(dir, perm) })
}

// retryFile is a file opened for writing, or a directory opened to sync it.
type retryFile struct {
	vfs.File
	disk *DiskMonitor
}

// Write implements io.Writer. After a partial write to a full disk it continues with the rest of b.
func (f *retryFile) Write(b []byte) (n int, err error) {
	err = f.disk.do(func() error {
		m, err := f.File.Write(b[n:])
		n += m
		if err == nil && n < len(b) {
			err = io.ErrShortWrite
		}
		return err
	})
	return n, err
}

func (f *retryFile) WriteAt(b []byte, off int64) (n int, err error) {
	err = f.disk.do(func() error {
		m, err := f.File.WriteAt(b[n:], off+int64(n))
		n += m
		if err == nil && n < len(b) {
			err = io.ErrShortWrite
		}
		return err
	})
	return n, err
}

// Sync implements vfs.File. It never repeats a failed sync, not even for lack of space. The kernel may have dropped the unwritten
// pages, so a second sync could succeed without them. Pebble writes a new table instead.
func (f *retryFile) Sync() error { return f.disk.once(f.File.Sync) }

func (f *retryFile) SyncData() error { return f.disk.once(f.File.SyncData) }

func (f *retryFile) SyncTo(length int64) (full bool, err error) {
	err = f.disk.once(func() error {
		full, err = f.File.SyncTo(length)
		return err
	})
	return full, err
}
