package root

// keepFilesPrivate does nothing on Windows, where a new file inherits its directory's access list. Only its user can access the
// default wallet directory.

func keepFilesPrivate() {}
