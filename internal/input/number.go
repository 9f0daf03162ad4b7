package input

import (
	"errors"
	"regexp"
	"strconv"
	"strings"

	"github.com/dcann/dcann/registry"
)

var (
	grouped = regexp.MustCompile(`^[+-]?[1-9]\d{0,2}((,\d{3})+|(\.\d{3})+|( \d{3})+|(['’]\d{3})+)$`)
	cents   = regexp.MustCompile(`^(\d+),(\d\d?)$`)
	padded  = regexp.MustCompile(`^([+-]?)0+(\d+)$`)
)

// Whole returns a whole number as strconv takes it with base 0: without separators of thousands, and without zeros
// in front, which would make it octal. Other text is only trimmed.
func Whole(typed string) string {
	text := spaced(typed)
	if grouped.MatchString(text) {
		return strings.NewReplacer(",", "", ".", "", " ", "", "'", "", "’", "").Replace(text)
	}
	return padded.ReplaceAllString(text, "$1$2")
}

// Amount returns a sum of money with a decimal point. It leaves a comma before three digits, which may be either.
func Amount(typed string) string { return cents.ReplaceAllString(Trim(typed), "$1.$2") }

// Bool parses what strconv.ParseBool does, and yes, no, on and off, in any case.
func Bool(typed string) (bool, error) {
	switch lower(Trim(typed)) {
	case "true", "t", "1", "yes", "y", "on":
		return true, nil
	case "false", "f", "0", "no", "n", "off":
		return false, nil
	}
	return false, errors.New("expected true or false")
}

var days = regexp.MustCompile(`^p?(\d{0,4}) ?(|d|days?|w|weeks?)$`)

// Days returns a number of days as registry.ParseDays takes it: P90D for 90d, "90 days" and 90, P14D for 2w. Other
// text is only trimmed, so that the parser refuses it. Months and years have no one length.
func Days(typed string) string {
	m := days.FindStringSubmatch(lower(spaced(typed)))
	if m == nil {
		return Trim(typed)
	}
	if m[1] == "" && m[2] != "day" && m[2] != "week" {
		return Trim(typed)
	}

	n, err := strconv.Atoi(m[1])
	if err != nil {
		n = 1 // as in 4/week
	}
	if strings.HasPrefix(m[2], "w") {
		n *= 7
	}
	return registry.Days(n).String()
}

// Frequency is Days for registry.ParseFrequency: 4/P30D for 4/30d, 1/P7D for 1/week.
func Frequency(typed string) string {
	count, span, ok := strings.Cut(Trim(typed), "/")
	if !ok {
		return count
	}
	return Whole(count) + "/" + Days(span)
}
