// Package bytesize formats byte counts in human-readable form.
package bytesize

import (
	"strings"

	"github.com/docker/go-units"
)

// Format returns byteCount as text, with a unit and at most one decimal place.
func Format(byteCount int64) string {
	text := units.CustomSize("%.1f %s", float64(byteCount), 1024, []string{"bytes", "KiB", "MiB", "GiB", "TiB"})
	return strings.Replace(text, ".0 ", " ", 1)
}
