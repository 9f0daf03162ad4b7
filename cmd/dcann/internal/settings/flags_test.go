package settings

import (
	"fmt"
	"testing"
)

// Spaces are trimmed, and an IPv4-mapped address counts as IPv4.
func TestTrustedProxiesAcceptsNetworksAndSingleAddresses(t *testing.T) {
	f := Flags{proxies: []string{"10.0.0.0/8", " 192.0.2.1", "::1", "::ffff:192.0.2.2"}}
	networks, err := f.TrustedProxies()

	const want = "[10.0.0.0/8 192.0.2.1/32 ::1/128 192.0.2.2/32]"
	if got := fmt.Sprint(networks); err != nil || got != want {
		t.Errorf("the trusted proxies are %s, %v: expected %s", got, err, want)
	}
}
