package program

import (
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
