package state

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// The node tells its operator to replace a damaged state. It must not say that of one that a newer release wrote.
func TestOpenReportsNewerStateAsUnknownVersion(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	s, err := Open("state", Options{FS: fs})
	must(t, err)
	must(t, s.db.Set(keyCounters, []byte{movedVersion + 1, 0xff}, pebble.NoSync)) // a row of an unknown version
	must(t, s.Close())

	_, err = Open("state", Options{FS: fs})
	if _, ok := errors.AsType[*UnknownVersionError](err); !ok {
		t.Errorf("got %v, want an *UnknownVersionError", err)
	}
}
