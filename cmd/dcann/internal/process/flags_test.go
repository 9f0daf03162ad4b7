package process

import (
	"fmt"
	"testing"
)

func TestTrustedProxiesTakeAddresses(t *testing.T) {
	f := Flags{proxies: []string{"10.0.0.0/8", " 192.0.2.1", "::1", "::ffff:192.0.2.2"}}
	networks, err := f.TrustedProxies()
	if got := fmt.Sprint(networks); err != nil || got != "[10.0.0.0/8 192.0.2.1/32 ::1/128 192.0.2.2/32]" {
		t.Errorf("%s, %v", got, err)
	}
}
