package httpservice

import (
	"fmt"
	"strings"
	"testing"
)

func TestConflictingListenAddressesAreRejected(t *testing.T) {
	t.Parallel()
	const twice = "use the same address"
	for pair, want := range map[[2]string]string{
		{"127.0.0.1:7400", "127.0.0.1:7400"}: twice,
		{"localhost:7400", "127.0.0.1:7400"}: twice,
		{"10.0.0.1:443", ":https"}:           twice,
		{"[::]:7400", "n1.example:7400"}:     twice,
		{"127.0.0.1:7400", "127.0.0.1:7500"}: "<nil>",
		{"127.0.0.1:7400", "10.0.0.1:7400"}:  "<nil>",
		{"127.0.0.1:0", "127.0.0.1:0"}:       "<nil>",
		{"unix:admin.sock", "off"}:           "<nil>",
		{"", ""}:                             "<nil>",
		{":7400", ":75000"}:                  `'b' is ":75000": expected a port`,
	} {
		got := fmt.Sprint(CheckListenAddresses(ListenAddress{"a", pair[0]}, ListenAddress{"b", pair[1]}))
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", pair, got, want)
		}
	}
}
