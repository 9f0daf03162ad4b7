package keycmd

import "os"

// keepOwner does nothing: on Windows a new file gets the access list of its directory.
func keepOwner(string, os.FileInfo) error { return nil }
