package settings

import (
	"strconv"

	"github.com/dcann/dcann/internal/input"
)

// ByteSizeFlag is a pflag.Value for a number of bytes, such as 512MiB.
type ByteSizeFlag[T int64 | uint64] struct{ Bytes *T }

func (s ByteSizeFlag[T]) Set(text string) error {
	n, err := input.ParseSize(text)
	if err == nil {
		*s.Bytes = T(n)
	}
	return err
}

func (s ByteSizeFlag[T]) String() string {
	if s.Bytes == nil || *s.Bytes == 0 {
		return "0" // pflag shows no default for 0
	}
	n := *s.Bytes
	unit := "B"
	// Use a larger unit only if it needs no rounding, because the text may be parsed again.
	for _, larger := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if n%1024 != 0 {
			break
		}
		n = n / 1024
		unit = larger
	}
	return strconv.FormatUint(uint64(n), 10) + unit
}

func (s ByteSizeFlag[T]) Type() string { return "size" }
