package outfile

import (
	"os"

	"golang.org/x/sys/unix"
)

// copyACL copies the access control list (ACL) of the file at path, or clears the ACL if that file has none. With an ACL, the
// mode's group bits are only a mask, so copying the mode alone would grant access to the whole group.
func copyACL(to *os.File, path string) error {
	const name = "system.posix_acl_access"
	acl := make([]byte, 64<<10) // maximum size of an extended attribute
	n, err := unix.Getxattr(path, name, acl)
	switch err {
	case nil:
		return unix.Fsetxattr(int(to.Fd()), name, acl[:n], 0)
	case unix.ENODATA, unix.ENOTSUP:
		_ = unix.Fremovexattr(int(to.Fd()), name) // the new file may have inherited the directory's default ACL
		return nil
	}
	return err
}
