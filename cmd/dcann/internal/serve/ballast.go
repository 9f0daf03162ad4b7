package serve

import "os"

// ballastBytes is how much more garbage a node may make between two collections.
const ballastBytes = 64 << 20

// heapBallast returns memory that the caller keeps and never touches, so the system does not provide it. Go's
// collector runs whenever the heap has doubled. The live heap of a node can be a few megabytes, and the collector
// would then scan the stacks of all connections dozens of times a second. An operator who tunes it gets no ballast.
func heapBallast() []byte {
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return nil
	}
	return make([]byte, ballastBytes)
}
