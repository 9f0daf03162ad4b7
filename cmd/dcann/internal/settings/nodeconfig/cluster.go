package nodeconfig

import (
	"fmt"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/peerrpc"
)

// ParsePeer reads NAME=HOST:PORT.
func ParsePeer(nameAndAddress string) (peerrpc.Peer, error) {
	name, address, ok := strings.Cut(nameAndAddress, "=")
	if !ok || name == "" {
		return peerrpc.Peer{}, fmt.Errorf("%q: expected NAME=HOST:PORT, such as n1=10.0.0.1:7500", nameAndAddress)
	}
	if err := peerrpc.CheckAddress(address); err != nil {
		return peerrpc.Peer{}, fmt.Errorf("%q: %w", nameAndAddress, err)
	}
	return peerrpc.Peer{Name: name, Address: address}, nil
}

// ParsePeers reads the values of --node. Its errors are usage errors.
func ParsePeers(nodeFlagValues []string) (peers []peerrpc.Peer, _ error) {
	for _, text := range nodeFlagValues {
		p, err := ParsePeer(text)
		if err != nil {
			return nil, errtag.Usagef("--node %w", err)
		}
		peers = append(peers, p)
	}
	return peers, nil
}
