package process

import (
	"strconv"

	"github.com/dcann/dcann/internal/input"
)

// Size is the value of a flag that takes a number of bytes, such as 512MiB.
type Size[T int64 | uint64] struct{ Bytes *T }

var sizeUnits = []struct {
	suffix string
	shift  int
}{{"KiB", 10}, {"MiB", 20}, {"GiB", 30}, {"TiB", 40}}

// Set implements pflag.Value.
func (s Size[T]) Set(text string) error {
	n, err := input.Size(text)
	if err == nil {
		*s.Bytes = T(n)
	}
	return err
}

// String implements pflag.Value.
func (s Size[T]) String() string {
	if s.Bytes == nil || *s.Bytes == 0 {
		return "0" // pflag shows no default for 0
	}
	n, unit := *s.Bytes, ""
	for _, u := range sizeUnits {
		if n%(1<<u.shift) == 0 {
			unit = u.suffix
		}
	}
	for _, u := range sizeUnits {
		if u.suffix == unit {
			n >>= u.shift
		}
	}
	return strconv.FormatUint(uint64(n), 10) + unit
}

// Type implements pflag.Value.
func (s Size[T]) Type() string { return "size" }
