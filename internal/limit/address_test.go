package limit

import (
	"net/http"
	"net/netip"
	"testing"
)

// X-Forwarded-For is used only if the peer is a trusted proxy. The client is then the header's rightmost address that is not a
// trusted proxy. In the table, "remote" is the peer's address, and "header" is X-Forwarded-For. The zero address prints as
// "invalid IP".
func TestForwardedAddressIsAcceptedOnlyFromTrustedProxy(t *testing.T) {
	t.Parallel()
	proxies := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("fd00::/8"), netip.MustParsePrefix("127.0.0.0/8")}
	tests := map[string]struct {
		remote  string
		header  []string
		proxies []netip.Prefix
		want    string
		local   bool
	}{
		"direct":                   {remote: "192.0.2.1:5", want: "192.0.2.1"},
		"loopback":                 {remote: "127.0.0.1:5", want: "127.0.0.1", local: true},
		"IPv6 loopback":            {remote: "[::1]:5", want: "::1", local: true},
		"mapped":                   {remote: "[::ffff:192.0.2.1]:5", want: "192.0.2.1"},
		"untrusted header":         {remote: "192.0.2.1:5", header: []string{"198.51.100.7"}, proxies: proxies, want: "192.0.2.1"},
		"no proxies at all":        {remote: "10.0.0.1:5", header: []string{"198.51.100.7"}, want: "10.0.0.1"},
		"one proxy":                {remote: "10.0.0.1:5", header: []string{"198.51.100.7"}, proxies: proxies, want: "198.51.100.7"},
		"forged on the left":       {remote: "10.0.0.1:5", header: []string{"1.1.1.1, 198.51.100.7"}, proxies: proxies, want: "198.51.100.7"},
		"two proxies":              {remote: "10.0.0.1:5", header: []string{"1.1.1.1, 198.51.100.7,10.2.3.4"}, proxies: proxies, want: "198.51.100.7"},
		"two headers":              {remote: "10.0.0.1:5", header: []string{"198.51.100.7", "10.2.3.4"}, proxies: proxies, want: "198.51.100.7"},
		"with port":                {remote: "10.0.0.1:5", header: []string{"198.51.100.7:80"}, proxies: proxies, want: "198.51.100.7"},
		"IPv6 with port":           {remote: "[fd00::1]:5", header: []string{"[2001:db8::1]:80"}, proxies: proxies, want: "2001:db8::1"},
		"all trusted":              {remote: "10.0.0.1:5", header: []string{"10.1.1.1"}, proxies: proxies, want: "10.1.1.1"},
		"trusted, says nothing":    {remote: "10.0.0.1:5", proxies: proxies, want: "10.0.0.1"},
		"a proxy here":             {remote: "127.0.0.1:5", header: []string{"127.0.0.9"}, proxies: proxies, want: "127.0.0.9"},
		"nonsense from a proxy":    {remote: "10.0.0.1:5", header: []string{"hello"}, proxies: proxies, want: "invalid IP"},
		"nonsense behind a client": {remote: "10.0.0.1:5", header: []string{"hello, 198.51.100.7"}, proxies: proxies, want: "198.51.100.7"},
		"a unix socket":            {remote: "@", want: "invalid IP", local: true},
	}

	for name, c := range tests {
		r := &http.Request{RemoteAddr: c.remote, Host: "127.0.0.1:7400", Header: http.Header{"X-Forwarded-For": c.header}}
		got, local := (&ClientIdentifier{Proxies: c.proxies}).ClientAddress(r)
		if got.String() != c.want || local != c.local {
			t.Errorf("%s: got %s, local %v, want %s, local %v", name, got, local, c.want, c.local)
		}
	}

	// For limits, an IPv6 client counts as its /64, and also towards its site, the /48. IPv4 has no site.
	for addr, want := range map[string]struct{ address, site string }{
		"192.0.2.1":       {"192.0.2.1/32", "invalid Prefix"},
		"2001:db8:1:2::3": {"2001:db8:1:2::/64", "2001:db8:1::/48"},
	} {
		if s := ClientSourceOf(netip.MustParseAddr(addr)); s.Address.String() != want.address || s.Site.String() != want.site {
			t.Errorf("%s counts as %s and %s, want %v", addr, s.Address, s.Site, want)
		}
	}
}

// The limits still apply to a web page in a local browser, and to clients behind a local proxy that is not in trusted-proxies.
func TestOnlyLocalProgramsAreExemptFromLimits(t *testing.T) {
	t.Parallel()
	tests := []struct {
		host, header string
		exempt       bool
	}{
		{"127.0.0.1:7400", "", true},
		{"localhost:7400", "", true},
		{"[::1]:7400", "", true},
		{"[::1]", "", true},
		{"LOCALHOST", "", true},
		{"127.0.0.1:7400", "Origin", false},
		{"127.0.0.1:7400", "Sec-Fetch-Site", false},
		{"127.0.0.1:7400", "X-Forwarded-For", false},
		{"127.0.0.1:7400", "Forwarded", false},
		{"page.example:7400", "", false},
		{"127.0.0.1.page.example", "", false},
		{"localhost.page.example", "", false},
		{"", "", false},
	}

	for _, c := range tests {
		r := &http.Request{RemoteAddr: "127.0.0.1:5", Host: c.host, Header: http.Header{}}
		if c.header != "" {
			r.Header.Set(c.header, "x")
		}
		if exempt := new(ClientIdentifier).Identify(r).Exempt; exempt != c.exempt {
			t.Errorf("Host %q with header %q: exempt %v, want %v", c.host, c.header, exempt, c.exempt)
		}
	}
}
