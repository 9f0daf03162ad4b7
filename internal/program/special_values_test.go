package program

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestDescribedDefaultEndsAtItsParenthesis(t *testing.T) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.String("ca", "", "PEM file (default: the system's) (DCANN_CA)")
	if got, want := ValueInForce(flags.Lookup("ca")), "the system's"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAmbiguousFractionKeepsItsValueAndGetsWarning(t *testing.T) {
	for _, c := range []struct {
		typed   string
		value   float64
		warning string
	}{
		{"10.000", 10, "10.000 is read as 10. Write 10000 if the dot separates thousands, or else 10\n"},
		{" 2.500 ", 2.5, "Write 2500 if the dot separates thousands, or else 2.5\n"},
		{"1.125", 1.125, "or else 1.1250\n"},
		{"1.1250", 1.125, ""},
		{"0.125", 0.125, ""},
		{"2.5", 2.5, ""},
		{"1000.000", 1000, ""},
		{"10000", 10000, ""},
	} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		rate := flags.Float64("rate", 0, "")
		err := Set(flags.Lookup("rate"), c.typed)

		var said strings.Builder
		(&Session{Stderr: &said}).WarnOfValues(flags)
		asExpected := strings.HasSuffix(said.String(), c.warning) && (said.Len() == 0) == (c.warning == "")
		if err != nil || *rate != c.value || !asExpected {
			t.Errorf("%q: got %v, %v and %q, want %v and the warning %q", c.typed, *rate, err, said.String(), c.value, c.warning)
		}
	}
}
