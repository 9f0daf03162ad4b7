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

// NormaliseInt converts a user's integer to the form that strconv.ParseInt accepts with base 0. It removes thousands separators.
// It also removes leading zeros, because they would make the number octal. Any other text is only trimmed.
func NormaliseInt(userInput string) string {
	text := spaced(userInput)
	if grouped.MatchString(text) {
		return strings.NewReplacer(",", "", ".", "", " ", "", "'", "", "’", "").Replace(text)
	}
	return padded.ReplaceAllString(text, "$1$2")
}

// NormaliseDecimalComma converts the decimal comma in a sum of money to a point. A comma before three digits is left alone, since
// it may be a thousands separator.
func NormaliseDecimalComma(userInput string) string {
	return cents.ReplaceAllString(TrimSpaceAndQuotes(userInput), "$1.$2")
}

// ParseBool is like strconv.ParseBool, but ignores case and also accepts yes, no, on and off.
func ParseBool(userInput string) (bool, error) {
	switch lower(TrimSpaceAndQuotes(userInput)) {
	case "true", "t", "1", "yes", "y", "on":
		return true, nil
	case "false", "f", "0", "no", "n", "off":
		return false, nil
	}
	return false, errors.New("expected true or false")
}

var days = regexp.MustCompile(`^p?(\d{0,4}) ?(|d|days?|w|weeks?)$`)

// NormaliseDays converts a period that a user typed to the form that registry.ParseDays accepts: 90d, "90 days" and 90 become
// P90D, and 2w becomes P14D. Any other text is only trimmed, so the parser rejects it. Months and years are not supported,
// because their length varies.
func NormaliseDays(userInput string) string {
	m := days.FindStringSubmatch(lower(spaced(userInput)))
	if m == nil {
		return TrimSpaceAndQuotes(userInput)
	}
	if m[1] == "" && m[2] != "day" && m[2] != "week" {
		return TrimSpaceAndQuotes(userInput)
	}

	n, err := strconv.Atoi(m[1])
	if err != nil {
		n = 1 // the period has no number, like "week" in the frequency 4/week
	}
	if strings.HasPrefix(m[2], "w") {
		n *= 7
	}
	return registry.Days(n).String()
}

// NormaliseFrequency converts a frequency that a user typed to the form that registry.ParseFrequency accepts: 4/30d becomes
// 4/P30D, and 1/week becomes 1/P7D.
func NormaliseFrequency(userInput string) string {
	count, span, ok := strings.Cut(TrimSpaceAndQuotes(userInput), "/")
	if !ok {
		return count
	}
	return NormaliseInt(count) + "/" + NormaliseDays(span)
}
