package main

import "os"

// On Windows a new file gets the access list of its directory. The default wallet directory is its user's alone.

func keepFilesPrivate() {}

func keepOwner(string, os.FileInfo) error { return nil }
