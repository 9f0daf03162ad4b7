package peer

import (
	"fmt"
	"net"
	"strings"
)

// RaftAddress returns the address that the Raft stream layer dials, in the form "n2=host:port". It validates neither argument;
// Dial returns an error if they are wrong.
func RaftAddress(nodeName, hostport string) string { return nodeName + "=" + hostport }

// parseRaftAddress splits and validates an address from RaftAddress.
func parseRaftAddress(target string) (name, hostport string, err error) {
	name, hostport, ok := strings.Cut(target, "=")
	if !ok {
		return "", "", fmt.Errorf("peer address %q: expected NAME=HOST:PORT", target)
	}
	if err := checkName(name); err != nil {
		return "", "", fmt.Errorf("peer address %q: %w", target, err)
	}

	host, port, err := net.SplitHostPort(hostport)
	if err != nil {
		return "", "", fmt.Errorf("peer address %q: %w", target, err)
	}
	if host == "" || port == "" {
		return "", "", fmt.Errorf("peer address %q: expected NAME=HOST:PORT, with a host and a port", target)
	}
	return name, hostport, nil
}
