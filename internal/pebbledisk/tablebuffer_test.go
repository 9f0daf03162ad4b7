package pebbledisk

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// tableBufferFS buffers writes to SSTables. Every method that syncs or closes a table must flush the buffer, and return the
// disk's error.
func TestTableBufferIsFlushedOnSyncAndClose(t *testing.T) {
	const name, content = "000001.sst", "a block"
	endings := map[string]func(vfs.File) error{
		"Sync":     vfs.File.Sync,
		"SyncData": vfs.File.SyncData,
		"Close":    vfs.File.Close,
		"SyncTo": func(f vfs.File) error {
			_, err := f.SyncTo(int64(len(content)))
			return err
		},
	}

	for ending, end := range endings {
		for _, diskErr := range []error{nil, errorfs.ErrInjected} {
			disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
				if op.Kind == errorfs.OpFileWrite {
					return diskErr
				}
				return nil
			}))

			table, err := tableBufferFS{FS: disk}.Create(name, vfs.WriteCategoryUnspecified)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := table.Write([]byte(content)); err != nil {
				t.Fatalf("a short write has reached the disk: %v", err)
			}

			if err := end(table); !errors.Is(err, diskErr) {
				t.Errorf("%s returned %v, want %v", ending, err, diskErr)
			}

			info, err := disk.Stat(name)
			if err != nil {
				t.Fatal(err)
			}
			if diskErr == nil && info.Size() != int64(len(content)) {
				t.Errorf("after %s, the file has %d of %d bytes", ending, info.Size(), len(content))
			}
		}
	}
}

func TestTableWriteFailsWhileStoreIsClosing(t *testing.T) {
	t.Parallel()
	closing := make(chan struct{})
	table, err := tableBufferFS{FS: vfs.NewMem(), closing: closing}.Create("1.sst", vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	defer table.Close()

	close(closing)
	if _, err := table.Write([]byte("block")); err != errClosing {
		t.Errorf("got %v, want %v", err, errClosing)
	}
}
