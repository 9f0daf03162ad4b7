package program

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestDefaultValueIsParsedFromHelpText(t *testing.T) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.String("ca", "", "PEM file (default: the system's) (DCANN_CA)")
	if got, want := EffectiveValue(flags.Lookup("ca")), "the system's"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNumberWithAmbiguousDecimalPointIsRejected(t *testing.T) {
	for _, c := range []struct {
		typed   string
		value   float64
		refusal string
	}{
		{"10.000", 0, "write 10000 if the dot separates thousands, or else 10"},
		{" 2.500 ", 0, "write 2500 if the dot separates thousands, or else 2.5"},
		{"1.125", 0, "or else 1.1250"},
		{"1.1250", 1.125, ""},
		{"0.125", 0.125, ""},
		{"2.5", 2.5, ""},
		{"1000.000", 1000, ""},
		{"10000", 10000, ""},
	} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		rate := flags.Float64("rate", 0, "")
		err := SetFlag(flags.Lookup("rate"), c.typed)

		asExpected := (err == nil) == (c.refusal == "") && (err == nil || strings.HasSuffix(err.Error(), c.refusal))
		if *rate != c.value || !asExpected {
			t.Errorf("%q: got %v and %v, want %v and the refusal %q", c.typed, *rate, err, c.value, c.refusal)
		}
	}
}
