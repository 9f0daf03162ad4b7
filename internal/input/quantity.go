package input

import (
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"strings"
	"time"
)

// The regexp "quantity" matches a number and its unit. The regexp "thousands" matches an ambiguous number such as 1.500, which
// means fifteen hundred in some countries and one and a half in others.
var (
	quantity  = regexp.MustCompile(`^(\d{1,20}(?:\.\d{1,9})?)\s*([\pL]*)\s*`)
	thousands = regexp.MustCompile(`(^|[^\d.])[1-9]\d{0,2}[.,]\d{3}($|\D)`)
)

// The function spaced trims a value, and replaces each run of whitespace in the value with one space.
func spaced(userInput string) string {
	return strings.Join(strings.FieldsFunc(TrimSpaceAndQuotes(userInput), isBlank), " ")
}

const day = 24 * time.Hour

var timeUnits = map[string]time.Duration{
	"ns": 1, "us": time.Microsecond, "µs": time.Microsecond, "ms": time.Millisecond,
	"s": time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
	"m": time.Minute, "min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"d": day, "day": day, "days": day, "w": 7 * day, "week": 7 * day, "weeks": 7 * day,
}

var errDuration = errors.New("expected a duration such as 90s or 1h30m, or in days such as 3d")

// ParseDuration is like time.ParseDuration, but also accepts days (24 hours), weeks, spelled-out units and capitals, as in 3d,
// 1d12h or "5 min". It rejects months and years, whose length varies, and a number without a unit. The error does not include the
// input.
func ParseDuration(userInput string) (time.Duration, error) {
	rest := spaced(userInput)
	if d, err := time.ParseDuration(rest); err == nil {
		return d, nil
	}
	if rest == "" || thousands.MatchString(rest) {
		return 0, errDuration
	}

	sum := new(big.Rat)
	for rest != "" {
		m := quantity.FindStringSubmatch(rest)
		switch {
		case m == nil:
			return 0, errDuration
		case m[2] == "M":
			return 0, fmt.Errorf("the unit M is ambiguous, as it could mean minutes or months: %w", errDuration)
		case m[2] == "":
			return 0, fmt.Errorf("%s has no unit: %w", m[1], errDuration)
		case timeUnits[lower(m[2])] == 0:
			return 0, errDuration
		}
		sum.Add(sum, times(m[1], int64(timeUnits[lower(m[2])])))
		rest = rest[len(m[0]):]
	}

	n, fits := whole(sum)
	if !fits {
		return 0, errors.New("expected a duration of at most 290 years")
	}
	return time.Duration(n), nil
}

var sizeUnits = map[string]int64{
	"": 1, "b": 1, "byte": 1, "bytes": 1, "kb": 1e3, "mb": 1e6, "gb": 1e9, "tb": 1e12,
	"kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30, "tib": 1 << 40, "ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40,
}

var errSize = errors.New("expected a number of bytes, or one with kB, MB, GB, TB or KiB, MiB, GiB, TiB, such as 512MiB")

// ParseSize parses a byte count with an optional unit. 1GB is 1000³ bytes, and 1GiB is 1024³. The error does not include the input.
func ParseSize(userInput string) (int64, error) {
	text := spaced(userInput)
	m := quantity.FindStringSubmatch(text)
	if m == nil || m[0] != text || thousands.MatchString(text) {
		return 0, errSize
	}

	unit := sizeUnits[lower(m[2])]
	if unit == 0 && sizeUnits[lower(m[2])+"ib"] != 0 {
		return 0, fmt.Errorf("the size %s is ambiguous: expected %s%[3]sB or %[2]s%[3]siB", m[2], m[1], strings.ToUpper(m[2]))
	}

	n, fits := whole(times(m[1], unit))
	partOfByte := unit == 1 && strings.Contains(m[1], ".")
	if !fits || unit == 0 || partOfByte {
		return 0, errSize
	}
	return n, nil
}

// The function times multiplies a number by its unit. The number must come from a match of the regexp "quantity".
func times(number string, unit int64) *big.Rat {
	n, _ := new(big.Rat).SetString(number)
	return n.Mul(n, big.NewRat(unit, 1))
}

// The function whole rounds r down, and reports whether the result fits in an int64.
func whole(r *big.Rat) (n int64, fits bool) {
	rounded := new(big.Int).Quo(r.Num(), r.Denom())
	return rounded.Int64(), rounded.IsInt64()
}
