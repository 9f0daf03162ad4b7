package root

// On Windows a new file gets the access list of its directory. The default wallet directory is its user's alone.

func keepFilesPrivate() {}
