package outfile

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestReplacedFileKeepsACL(t *testing.T) {
	const attribute, noID = "system.posix_acl_access", 1<<32 - 1
	type entry struct {
		Tag, Rights uint16
		ID          uint32
	}

	// This is user::rw-, user:4711:r--, group::---, mask::r--, other::---.
	want, err := binary.Append([]byte{2, 0, 0, 0}, binary.LittleEndian,
		[]entry{{0x01, 6, noID}, {0x02, 4, 4711}, {0x04, 0, noID}, {0x10, 4, noID}, {0x20, 0, noID}})
	must(t, err)

	for name, replace := range replacers {
		dir := t.TempDir()
		target := filepath.Join(dir, "target")
		must(t, os.WriteFile(target, []byte("old"), 0o600))
		if err := unix.Setxattr(target, attribute, want, 0); err != nil {
			t.Skipf("this file system has no access control lists: %v", err)
		}

		must(t, replace(dir))
		got := make([]byte, len(want))
		if _, err := unix.Getxattr(target, attribute, got); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: got the list %x and %v, want %x", name, got, err, want)
		}
	}
}
