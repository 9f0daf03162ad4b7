//go:build !unix

package keyring

import "io/fs"

// othersHaveAccess is false: on these systems, a file's mode does not say who may read it.
func othersHaveAccess(fs.FileInfo) bool { return false }
