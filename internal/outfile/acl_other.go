//go:build !linux

package outfile

import "os"

// copyACL does nothing: on macOS and Windows, an access control list does not change the meaning of a mode.
func copyACL(*os.File, string) error { return nil }
