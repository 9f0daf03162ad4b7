package nodeconfig

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/registry"
)

func TestKeyValueListsAreParsedAndValidated(t *testing.T) {
	a := string(registry.NewID("xz", registry.OpIDOf([32]byte{1})))
	b := string(registry.NewID("xz", registry.OpIDOf([32]byte{2})))
	const networks = "creations-by-network"
	const withhold = "withhold"

	for _, test := range []struct{ flag, typed, want string }{
		{networks, " 192.0.2.9/24 = 50,000, 2001:DB8::1=-1,", "[192.0.2.0/24=50000 2001:db8::1/128=-1]"},
		{networks, "192.0.2.0/24", "such as 192.0.2.0/24=50000"},
		{networks, "192.0.2.0/24=5,198.51.100.0/24", "such as 192.0.2.0/24=50000"},
		{networks, "192.0.2.0/24= Never", "[192.0.2.0/24=-1]"},
		{networks, "192.0.2.0/24=0", "at least 1"},
		{networks, "192.0.2.0/24=1,192.0.2.1/24=2", "twice"},
		{networks, "::ffff:192.0.2.0/120=1", "expected a network"},
		{withhold, strings.ToUpper(a) + " = Court,\u00a0 §=1 , " + b + "=2", "[{" + a + " Court, §=1} {" + b + " 2}]"},
		{withhold, a + "=1," + b, "needs the order's reference"},
		{withhold, a + "=1 " + b + "=2", "separate entries by commas"},
		{withhold, a + "=1," + a + "=2", "twice"},
		{withhold, a + "=" + strings.Repeat("x", 201), "1 to 200 bytes"},
		{withhold, "Firm=1", "expected DID=REFERENCE"},
	} {
		var s Settings
		flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
		s.AddFlags(flags)
		if err := flags.Parse([]string{"--data", "/d", "--" + test.flag, test.typed}); err != nil {
			t.Fatal(err)
		}

		c, err := s.NodeConfig()
		if got := fmt.Sprint(c.CreationsByNetwork, c.Withhold, err); !strings.Contains(got, test.want) {
			t.Errorf("--%s %q: got %s, want %s", test.flag, test.typed, got, test.want)
		}
	}
}
