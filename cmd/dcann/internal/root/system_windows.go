package root

// keepFilesPrivate does nothing on Windows, where a new file inherits its directory's access list. The default wallet directory
// is accessible only to its owner.

func keepFilesPrivate() {}
