package pebbledisk

import (
	"bufio"
	"errors"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableBufferBytes is the size of an SSTable's write buffer. Without a buffer, Pebble makes one or two system calls per block,
// which takes about three times the CPU time.
const tableBufferBytes = 256 << 10

// tableBufferFS buffers the writes to new SSTables. This is safe because Pebble writes a table sequentially, and syncs the table
// before reading it or listing it in the manifest. If a buffered write fails, the sync returns the error, and the flush or
// compaction fails.
type tableBufferFS struct {
	vfs.FS
	closing <-chan struct{} // closed after the store's last flush
}

// errClosing aborts a running compaction, so that Pebble's Close does not wait for it.
var errClosing = errors.New("the state is being closed")

func (fs tableBufferFS) Unwrap() vfs.FS { return fs.FS }

func (fs tableBufferFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := fs.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return file, err
	}
	return &bufferedTable{File: file, buffer: bufio.NewWriterSize(file, tableBufferBytes), closing: fs.closing}, nil
}

// bufferedTable is a table that is being written. After one failed write, all further writes and syncs fail.
type bufferedTable struct {
	vfs.File
	buffer  *bufio.Writer
	closing <-chan struct{}
}

func (t *bufferedTable) Write(b []byte) (int, error) {
	select {
	case <-t.closing:
		return 0, errClosing
	default:
		return t.buffer.Write(b)
	}
}

func (t *bufferedTable) Sync() error {
	if err := t.buffer.Flush(); err != nil {
		return err
	}
	return t.File.Sync()
}

func (t *bufferedTable) SyncData() error {
	if err := t.buffer.Flush(); err != nil {
		return err
	}
	return t.File.SyncData()
}

func (t *bufferedTable) SyncTo(length int64) (fullSync bool, err error) {
	if err := t.buffer.Flush(); err != nil {
		return false, err
	}
	return t.File.SyncTo(length)
}

func (t *bufferedTable) Close() error {
	flushErr := t.buffer.Flush()
	closeErr := t.File.Close()
	return errors.Join(flushErr, closeErr)
}
