package nodeconfig

import (
	"fmt"
	"net"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/peerrpc"
)

// ParsePeer reads NAME=HOST:PORT.
func ParsePeer(text string) (peerrpc.Peer, error) {
	name, address, ok := strings.Cut(text, "=")
	if !ok || name == "" {
		return peerrpc.Peer{}, fmt.Errorf("%q: expected NAME=HOST:PORT, such as n1=10.0.0.1:7500", text)
	}
	if err := CheckAddress(address); err != nil {
		return peerrpc.Peer{}, fmt.Errorf("%q: %w", text, err)
	}
	return peerrpc.Peer{Name: name, Address: address}, nil
}

// ParsePeers reads the values of --node. Its errors are usage errors.
func ParsePeers(texts []string) (peers []peerrpc.Peer, _ error) {
	for _, text := range texts {
		p, err := ParsePeer(text)
		if err != nil {
			return nil, errtag.Usagef("--node %w", err)
		}
		peers = append(peers, p)
	}
	return peers, nil
}

// CheckAddress refuses addresses to which other nodes could not connect.
func CheckAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" {
		return fmt.Errorf("address %q: expected HOST:PORT, such as 10.0.0.1:7500", address)
	}
	if n, err := net.LookupPort("tcp", port); err != nil || n == 0 {
		return fmt.Errorf("address %q: expected a port of 1 to 65535", address)
	}
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		return fmt.Errorf("address %q is a wildcard, which is allowed only in the setting 'node-listen': "+
			"set 'node-address' to an address at which other nodes reach this one", address)
	}
	return nil
}
