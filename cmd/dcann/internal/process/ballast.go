package process

import "os"

// Ballast returns memory that the caller keeps and never touches, so the system does not provide it. Go's
// collector runs whenever the heap has doubled. The live heap of a server can be a few megabytes, and the collector
// would then scan the stacks of all connections dozens of times a second. An operator who tunes it gets no ballast.
func Ballast(bytes int) []byte {
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return nil
	}
	return make([]byte, bytes)
}
