//go:build !unix

package keyring

import "io/fs"

// othersHaveAccess always returns false, because on these systems a file's mode does not say who may read the file.
func othersHaveAccess(fs.FileInfo) bool { return false }
