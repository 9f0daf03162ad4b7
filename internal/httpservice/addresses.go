package httpservice

import (
	"net"
	"net/netip"
	"strings"
)

// ListenAddress is a setting that says where a server listens.
type ListenAddress struct{ Setting, Value string }

// CheckListenAddresses returns an error of kind Invalid if a port is invalid or two listen addresses conflict. It skips values
// that are not host:port, such as unix sockets, and does not resolve host names.
func CheckListenAddresses(addresses ...ListenAddress) error {
	byPort := map[int][]ListenAddress{}
	for _, a := range addresses {
		_, service, err := net.SplitHostPort(a.Value)
		if err != nil || strings.HasPrefix(a.Value, "unix:") {
			continue
		}
		port, err := net.LookupPort("tcp", service)
		if err != nil {
			return invalid("the setting '%s' is %q: expected a port of 0 to 65535", a.Setting, a.Value)
		}
		if port == 0 { // the system picks a free port, so there is no conflict
			continue
		}

		for _, earlier := range byPort[port] {
			if hostsOverlap(earlier.host(), a.host()) {
				return invalid("the settings '%s' (%s) and '%s' (%s) use the same address: give each its own port",
					earlier.Setting, earlier.Value, a.Setting, a.Value)
			}
		}
		byPort[port] = append(byPort[port], a)
	}
	return nil
}

// host returns the host in canonical form, or "" for a wildcard address.
func (a ListenAddress) host() string {
	host, _, _ := net.SplitHostPort(strings.ToLower(a.Value))
	ip, err := netip.ParseAddr(host)
	switch {
	case host == "localhost":
		return "127.0.0.1"
	case err != nil:
		return host
	case ip.IsUnspecified():
		return ""
	}
	return ip.Unmap().String()
}

func hostsOverlap(a, b string) bool { return a == b || a == "" || b == "" }
