//go:build !(linux || darwin || freebsd)

package disk

import "os"

// Space returns zeros, which mean that the free and the total bytes are unknown on this platform.
func Space(*os.File) (free, total int64) { return 0, 0 }
