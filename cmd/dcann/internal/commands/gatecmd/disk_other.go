//go:build !unix

package gatecmd

import (
	"path/filepath"
	"strings"
)

// sameDisk reports whether two directories are known to be on one drive.
func sameDisk(a, b string) bool {
	a, errA := filepath.Abs(a)
	b, errB := filepath.Abs(b)
	return errA == nil && errB == nil && strings.EqualFold(filepath.VolumeName(a), filepath.VolumeName(b))
}
