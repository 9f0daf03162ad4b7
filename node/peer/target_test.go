package peer

import "testing"

// A Raft address has the form NAME=HOST:PORT. All three parts are required, and the name must be a valid node name, not an IP
// address.
func TestRaftAddressRequiresNameHostAndPort(t *testing.T) {
	t.Parallel()
	name, hostport, err := parseRaftAddress(RaftAddress("n2", "[::1]:7500"))
	if err != nil || name != "n2" || hostport != "[::1]:7500" {
		t.Errorf("got %q, %q, %v, want n2 and [::1]:7500", name, hostport, err)
	}
	for _, bad := range []string{"", "n2", "127.0.0.1:7500", "=h:1", "n2=", "n2=h", "n2=:1", "n2=h:", "n 2=h:1", "-n=h:1", "n2=h:1:2", "10.0.0.1=h:1"} {
		if _, _, err := parseRaftAddress(bad); err == nil {
			t.Errorf("parseRaftAddress(%q) succeeded, want an error", bad)
		}
	}
}

// Every address that parseRaftAddress accepts survives a round trip through RaftAddress.
func FuzzParseRaftAddress(f *testing.F) {
	for _, seed := range []string{"n2=127.0.0.1:7500", "n2=[::1]:1", "a.b-c_d=h:http", "n2==:", "=", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, target string) {
		name, hostport, err := parseRaftAddress(target)
		if err != nil {
			return
		}
		if back := RaftAddress(name, hostport); back != target {
			t.Errorf("%q became %q in a round trip", target, back)
		}
	})
}
