package companycmd

import (
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/grant"
)

func TestALastOptionalClaimStaysOptional(t *testing.T) {
	got, err := readLinkAsks([]string{" Passport: birthdate?, age_over_18, given_name? ", "mobile"}, "high")
	want := []grant.LinkAsk{{Kind: grant.LinkPassport, Claims: []string{"age_over_18"}, Optional: []string{"birthdate", "given_name"},
		Assurance: grant.AssuranceHigh}, {Kind: grant.LinkMobile, Assurance: grant.AssuranceHigh}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestSlipsInPromises(t *testing.T) {
	for code, want := range map[string]string{"EUR": "", "CHF": "", "EUO": "did you mean EUR?"} {
		var said strings.Builder
		s := new(cli.Session)
		s.Stderr = &said
		warnOfCurrency(s, &grant.Consideration{Currency: code})
		if got := said.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q", code, got)
		}
	}
	for _, typed := range []string{"15", "15%", "15 %"} {
		var r askFlags
		f := pflag.NewFlagSet("", pflag.ContinueOnError)
		r.add(f)
		if err := cli.Set(f.Lookup("discount"), typed); err != nil || r.discount != 15 {
			t.Errorf("%s: got %d, and %v", typed, r.discount, err)
		}
	}
}
