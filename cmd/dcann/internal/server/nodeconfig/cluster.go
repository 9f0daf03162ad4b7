package nodeconfig

import (
	"fmt"
	"net"
	"strings"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/peerrpc"
)

// addCluster adds the flags of a node in a cluster.
func (s *Settings) addCluster(f *pflag.FlagSet) {
	c := &s.Config
	f.StringVar(&c.NodeListen, "node-listen", "", "listen address for peers (mutual TLS), host:port; without it, the node runs standalone")
	f.StringVar(&c.NodeAddress, "node-address", "", "host:port where other nodes reach this node (default its own entry in --node, else --node-listen)")
	f.StringSliceVar(&s.nodes, "node", nil, "a founding member, NAME=HOST:PORT; repeat for each, identically on all nodes; later, list the current voters")
	f.BoolVar(&c.ManualFounding, "manual-founding", false, "in a test country too, make an empty node wait for dcann cluster found")
	f.StringVar(&c.NodeCert, "node-cert", "", "PEM certificate for peer connections, with the node's name as its DNS name; reloaded when it changes")
	f.StringVar(&c.NodeKey, "node-key", "", "PEM private key for --node-cert, mode 0600")
	f.StringVar(&c.NodeCA, "node-ca", "", "PEM certificates of the CA that issues all node certificates; reloaded when they change")
	f.BoolVar(&c.Replica, "replica", false, "run as a read replica, which has all data and serves reads, but never votes")
	f.DurationVar(&c.RemoveDeadAfter, "remove-dead-after", 0,
		"remove a voter that is unreachable this long, if three voters remain (default never)")
	f.DurationVar(&c.ElectionTimeout, "election-timeout", 0, "how long to wait for the leader before starting an election (default 500ms)")
}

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
			return nil, program.Usagef("--node %w", err)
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

// OwnAddress returns the address at which other nodes reach the node of this configuration.
func OwnAddress(c node.Config) string {
	if c.NodeAddress != "" {
		return c.NodeAddress
	}
	for _, p := range c.Nodes {
		if p.Name == c.Name {
			return p.Address
		}
	}
	return c.NodeListen
}
