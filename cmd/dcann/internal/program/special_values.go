package program

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/internal/input"
)

const (
	neverAnnotation   = "dcann_never"   // the value that switches the setting off
	zeroAnnotation    = "dcann_zero"    // the default value that 0 selects
	warningAnnotation = "dcann_warning" // a pending warning about the value that was set
)

// smallSize is the threshold, in bytes, below which a size without a unit is probably a mistake.
const smallSize = 64 << 10

// dotBeforeThreeDigits matches a number such as 10.000, which an integer setting would read as ten thousand.
var dotBeforeThreeDigits = regexp.MustCompile(`^\+?[1-9]\d{0,2}\.\d{3}$`)

// AllowNeverAsValue lets the named flags accept the word "never", which sets them to neverValue.
func AllowNeverAsValue(flags *pflag.FlagSet, neverValue string, flagNames ...string) {
	for _, name := range flagNames {
		annotate(flags.Lookup(name), neverAnnotation, neverValue)
	}
}

// MarkZeroMeansDefault declares flags for which 0 selects the default. Setting such a flag to 0 causes a warning, because users
// often type 0 to disable something.
func MarkZeroMeansDefault(flags *pflag.FlagSet, flagNames ...string) {
	for _, name := range flagNames {
		f := flags.Lookup(name)
		value := f.DefValue
		if described := describedDefault(f); described != "" {
			value = described
		}
		annotate(f, zeroAnnotation, value)
	}
}

// describedDefault returns the default stated in a flag's help text, or "".
func describedDefault(f *pflag.Flag) string {
	_, described, _ := strings.Cut(f.Usage, "(default")
	described, _, _ = strings.Cut(described, ")")
	return strings.TrimLeft(described, ": ")
}

// EffectiveValue returns a flag's value for display. It returns "never" for a disabled flag. For a flag that is zero or unset, it
// returns the default from the help text.
func EffectiveValue(f *pflag.Flag) string {
	value := f.Value.String()
	isZero := slices.Contains([]string{"", "0", "0s"}, value)
	switch {
	case f.Annotations[neverAnnotation] != nil && strings.HasPrefix(value, "-"):
		return "never"
	case isZero && f.Annotations[zeroAnnotation] != nil:
		return f.Annotations[zeroAnnotation][0]
	case isZero && value == f.DefValue:
		return cmp.Or(describedDefault(f), value)
	}
	return value
}

func annotate(f *pflag.Flag, key string, values ...string) {
	if f.Annotations == nil {
		f.Annotations = map[string][]string{}
	}
	f.Annotations[key] = values
}

// IsOffValue reports whether a value is one of the words that switch a setting off.
func IsOffValue(value string) bool {
	return slices.Contains([]string{"never", "off", "none"}, strings.ToLower(input.TrimSpaceAndQuotes(value)))
}

// valueWarning returns a warning if the value just assigned to f is probably a mistake, or else "".
func valueWarning(f *pflag.Flag) string {
	isZero := slices.Contains([]string{"0", "0s"}, f.Value.String())
	if meaning := f.Annotations[zeroAnnotation]; meaning != nil && isZero {
		warning := fmt.Sprintf("the setting '%s' is 0, which means its default: %s", f.Name, meaning[0])
		if f.Annotations[neverAnnotation] != nil {
			warning += ". To switch it off, write never"
		}
		return warning
	}
	return ""
}

// checkUnambiguous rejects a number that has two likely meanings. The error states both meanings.
func checkUnambiguous(valueType, typed string) error {
	number := input.TrimSpaceAndQuotes(typed)
	if valueType == "float64" && dotBeforeThreeDigits.MatchString(number) {
		return fmt.Errorf("the number is ambiguous: write %s if the dot separates thousands, or else %s",
			input.NormaliseInt(number), asFraction(number))
	}

	bytes, _ := strconv.Atoi(number) // the result is 0 if the number has a unit
	if valueType == "size" && bytes > 0 && bytes < smallSize {
		return fmt.Errorf("a small size needs a unit: write %dMiB, for example, or %[1]dB if you mean bytes", bytes)
	}
	return nil
}

// asFraction rewrites a number so that its dot cannot be read as a thousands separator. For example, 10.000 becomes 10, and
// 1.125 becomes 1.1250.
func asFraction(number string) string {
	if !strings.HasSuffix(number, "0") {
		return number + "0"
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}

// WarnOfSuspiciousValues prints the pending warnings about suspicious flag values that SetFlag has recorded, and clears them.
func (s *Session) WarnOfSuspiciousValues(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		for _, warning := range f.Annotations[warningAnnotation] {
			s.Say("WARNING: %s", warning)
		}
		delete(f.Annotations, warningAnnotation)
	})
}
