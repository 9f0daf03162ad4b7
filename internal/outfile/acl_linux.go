package outfile

import (
	"os"

	"golang.org/x/sys/unix"
)

// copyACL gives a file the access control list of the file at path, or none. With a list, the group's bits of a mode are only a
// mask, so the mode alone would open the file to its whole group.
func copyACL(to *os.File, path string) error {
	const name = "system.posix_acl_access"
	acl := make([]byte, 64<<10) // the longest attribute
	n, err := unix.Getxattr(path, name, acl)
	switch err {
	case nil:
		return unix.Fsetxattr(int(to.Fd()), name, acl[:n], 0)
	case unix.ENODATA, unix.ENOTSUP:
		_ = unix.Fremovexattr(int(to.Fd()), name) // it has one only if the directory has a default list
		return nil
	}
	return err
}
