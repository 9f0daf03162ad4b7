package state

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// If a newer release wrote the state, Open returns an UnknownVersionError. If Open reported corruption instead, the node would
// tell its operator to replace a healthy state.
func TestOpenRejectsStateFromNewerRelease(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	s, err := Open("state", Options{FS: fs})
	must(t, err)

	// The first byte of a row is the version of its format. movedVersion is the newest one that this release knows.
	must(t, s.db.Set(keyCounters, []byte{movedVersion + 1, 0xff}, pebble.NoSync)) // a row of an unknown version
	must(t, s.Close())

	_, err = Open("state", Options{FS: fs})
	if _, ok := errors.AsType[*UnknownVersionError](err); !ok {
		t.Errorf("got %v, want an *UnknownVersionError", err)
	}
}
