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
	zeroAnnotation    = "dcann_zero"    // the default that 0 stands for
	warningAnnotation = "dcann_warning" // about the value that was typed, until it is printed
)

// smallSize is the number of bytes below which a size without a unit was probably meant in a larger one.
const smallSize = 64 << 10

// dotBeforeThreeDigits matches a number such as 10.000, which is ten thousand in a setting for whole numbers.
var dotBeforeThreeDigits = regexp.MustCompile(`^\+?[1-9]\d{0,2}\.\d{3}$`)

// AllowNever lets these flags take the word never, which sets them to the value off.
func AllowNever(flags *pflag.FlagSet, off string, names ...string) {
	for _, name := range names {
		annotate(flags.Lookup(name), neverAnnotation, off)
	}
}

// ZeroMeansDefault marks flags for which 0 selects the default. People type 0 to switch something off, so it gets a warning.
func ZeroMeansDefault(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		f := flags.Lookup(name)
		value := f.DefValue
		if described := describedDefault(f); described != "" {
			value = described
		}
		annotate(f, zeroAnnotation, value)
	}
}

// describedDefault returns the default that the help of a flag names, or "".
func describedDefault(f *pflag.Flag) string {
	_, described, _ := strings.Cut(f.Usage, "(default")
	described, _, _ = strings.Cut(described, ")")
	return strings.TrimLeft(described, ": ")
}

// ValueInForce returns what the value of a flag means: the word never, the default in the words of its help, or else the value.
func ValueInForce(f *pflag.Flag) string {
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

// IsNever reports whether a value is one of the words that switch a setting off.
func IsNever(typed string) bool {
	return slices.Contains([]string{"never", "off", "none"}, strings.ToLower(input.Trim(typed)))
}

// valueWarning returns a warning if the value that f was just set to is probably not what was meant, or else "".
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

// checkUnambiguous rejects a number that has two likely readings, and names both.
func checkUnambiguous(valueType, typed string) error {
	number := input.Trim(typed)
	if valueType == "float64" && dotBeforeThreeDigits.MatchString(number) {
		return fmt.Errorf("the number is ambiguous: write %s if the dot separates thousands, or else %s",
			input.Whole(number), asFraction(number))
	}

	bytes, _ := strconv.Atoi(number) // 0 if there is a unit
	if valueType == "size" && bytes > 0 && bytes < smallSize {
		return fmt.Errorf("a small size needs a unit: write %dMiB, for example, or %[1]dB if you mean bytes", bytes)
	}
	return nil
}

// asFraction rewrites a number such as 10.000 or 1.125 so that its dot can only be a decimal point.
func asFraction(number string) string {
	if !strings.HasSuffix(number, "0") {
		return number + "0"
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}

// WarnOfValues prints the warnings about the values that Set has given to flags, each only once.
func (s *Session) WarnOfValues(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		for _, warning := range f.Annotations[warningAnnotation] {
			s.Say("WARNING: %s", warning)
		}
		delete(f.Annotations, warningAnnotation)
	})
}
