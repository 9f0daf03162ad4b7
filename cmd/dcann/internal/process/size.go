package process

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Size is the value of a flag that takes a number of bytes, such as 512MiB.
type Size[T int64 | uint64] struct{ Bytes *T }

var sizeUnits = []struct {
	suffix string
	shift  int
}{{"KiB", 10}, {"MiB", 20}, {"GiB", 30}, {"TiB", 40}}

// Set implements pflag.Value.
func (s Size[T]) Set(text string) error {
	digits, shift := text, 0
	for _, unit := range sizeUnits {
		if before, ok := strings.CutSuffix(text, unit.suffix); ok {
			digits, shift = strings.TrimSpace(before), unit.shift
		}
	}
	n, err := strconv.ParseUint(digits, 10, 63)
	if err != nil || n > math.MaxInt64>>shift {
		return fmt.Errorf("expected a number of bytes, or one with KiB, MiB, GiB or TiB, such as 512MiB")
	}
	*s.Bytes = T(n) << shift
	return nil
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
