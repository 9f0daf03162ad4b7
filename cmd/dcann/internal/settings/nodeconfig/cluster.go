package nodeconfig

import (
	"fmt"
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
	if err := peerrpc.CheckAddress(address); err != nil {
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
