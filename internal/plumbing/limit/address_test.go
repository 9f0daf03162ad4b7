package limit

import (
	"net/http"
	"net/netip"
	"testing"
)

func TestClientAddress(t *testing.T) {
	t.Parallel()
	proxies := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("fd00::/8"), netip.MustParsePrefix("127.0.0.0/8")}
	for name, c := range map[string]struct {
		remote  string
		header  []string
		proxies []netip.Prefix
		want    string
		local   bool
	}{
		"direct":                   {"192.0.2.1:5", nil, nil, "192.0.2.1", false},
		"loopback":                 {"127.0.0.1:5", nil, nil, "127.0.0.1", true},
		"IPv6 loopback":            {"[::1]:5", nil, nil, "::1", true},
		"mapped":                   {"[::ffff:192.0.2.1]:5", nil, nil, "192.0.2.1", false},
		"untrusted header":         {"192.0.2.1:5", []string{"198.51.100.7"}, proxies, "192.0.2.1", false},
		"no proxies at all":        {"10.0.0.1:5", []string{"198.51.100.7"}, nil, "10.0.0.1", false},
		"one proxy":                {"10.0.0.1:5", []string{"198.51.100.7"}, proxies, "198.51.100.7", false},
		"forged on the left":       {"10.0.0.1:5", []string{"1.1.1.1, 198.51.100.7"}, proxies, "198.51.100.7", false},
		"two proxies":              {"10.0.0.1:5", []string{"1.1.1.1, 198.51.100.7,10.2.3.4"}, proxies, "198.51.100.7", false},
		"two headers":              {"10.0.0.1:5", []string{"198.51.100.7", "10.2.3.4"}, proxies, "198.51.100.7", false},
		"with port":                {"10.0.0.1:5", []string{"198.51.100.7:80"}, proxies, "198.51.100.7", false},
		"IPv6 with port":           {"[fd00::1]:5", []string{"[2001:db8::1]:80"}, proxies, "2001:db8::1", false},
		"all trusted":              {"10.0.0.1:5", []string{"10.1.1.1"}, proxies, "10.1.1.1", false},
		"trusted, says nothing":    {"10.0.0.1:5", nil, proxies, "10.0.0.1", false},
		"a proxy here":             {"127.0.0.1:5", []string{"127.0.0.9"}, proxies, "127.0.0.9", false},
		"nonsense from a proxy":    {"10.0.0.1:5", []string{"hello"}, proxies, "invalid IP", false},
		"nonsense behind a client": {"10.0.0.1:5", []string{"hello, 198.51.100.7"}, proxies, "198.51.100.7", false},
		"a unix socket":            {"@", nil, nil, "invalid IP", true},
	} {
		r := &http.Request{RemoteAddr: c.remote, Host: "127.0.0.1:7400", Header: http.Header{"X-Forwarded-For": c.header}}
		got, local := (&Clients{Proxies: c.proxies}).Address(r)
		if got.String() != c.want || local != c.local {
			t.Errorf("%s: got %s, local %v, want %s, local %v", name, got, local, c.want, c.local)
		}
	}
	for addr, want := range map[string]struct{ address, site string }{
		"192.0.2.1": {"192.0.2.1/32", "invalid Prefix"}, "2001:db8:1:2::3": {"2001:db8:1:2::/64", "2001:db8:1::/48"},
	} {
		if s := SourceOf(netip.MustParseAddr(addr)); s.Address.String() != want.address || s.Site.String() != want.site {
			t.Errorf("%s counts as %s and %s, want %v", addr, s.Address, s.Site, want)
		}
	}
}

// TestOnlyLocalProgramsAreExemptFromLimits checks that the limits apply to a web page in a browser on this
// machine, and to clients behind a proxy that trusted-proxies does not name.
func TestOnlyLocalProgramsAreExemptFromLimits(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		host, header string
		exempt       bool
	}{
		{"127.0.0.1:7400", "", true}, {"localhost:7400", "", true}, {"[::1]:7400", "", true}, {"[::1]", "", true}, {"LOCALHOST", "", true},
		{"127.0.0.1:7400", "Origin", false}, {"127.0.0.1:7400", "Sec-Fetch-Site", false},
		{"127.0.0.1:7400", "X-Forwarded-For", false}, {"127.0.0.1:7400", "Forwarded", false},
		{"page.example:7400", "", false}, {"127.0.0.1.page.example", "", false}, {"localhost.page.example", "", false}, {"", "", false},
	} {
		r := &http.Request{RemoteAddr: "127.0.0.1:5", Host: c.host, Header: http.Header{}}
		if c.header != "" {
			r.Header.Set(c.header, "x")
		}
		if exempt := new(Clients).Source(r).Exempt; exempt != c.exempt {
			t.Errorf("Host %q with header %q: exempt %v, want %v", c.host, c.header, exempt, c.exempt)
		}
	}
}
