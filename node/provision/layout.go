package provision

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node/peerrpc"
)

// File names in a cluster directory and in its node subdirectories.
const (
	authorityCertFile = "ca.pem"
	authorityKeyFile  = "ca-key.pem"
	nodeFile          = "node.yaml"
	nodeCertFile      = "cert.pem"
	nodeKeyFile       = "key.pem"
	nodeCAFile        = "ca.pem"
	nodePolicyFile    = "policy.jwt"
	nodeDataDir       = "data"
	trustFile         = "trust.txt"
)

// Node describes a node for which "dcann cluster init" writes files.
type Node struct {
	Name    string
	Address string // the host:port at which the other nodes reach this node
	Listen  string // where this node listens for the other nodes (if empty, at Address)
	HTTP    string // host:port of the public listener
	Replica bool
}

// nodeName matches valid node names. A name is used as a directory name, and as a DNS name in the node's certificate.
var nodeName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

// ParseNodes parses voters and read replicas, each given as NAME=ADDRESS,HTTP, and checks that no names or addresses collide.
func ParseNodes(voterSpecs, replicaSpecs []string) ([]Node, error) {
	var plan []Node
	for i, text := range append(voterSpecs[:len(voterSpecs):len(voterSpecs)], replicaSpecs...) {
		n, err := parseNode(text, i >= len(voterSpecs))
		if err != nil {
			return nil, err
		}
		plan = append(plan, n)
	}
	return plan, checkPlan(plan)
}

// founders returns the founding members of a plan. Replicas join later.
func founders(plan []Node) []peerrpc.Peer {
	var list []peerrpc.Peer
	for _, n := range plan {
		if !n.Replica {
			list = append(list, peerrpc.Peer{Name: n.Name, Address: n.Address})
		}
	}
	return list
}

// parseNode parses NAME=ADDRESS,HTTP.
func parseNode(text string, replica bool) (Node, error) {
	name, addresses, _ := strings.Cut(text, "=")
	address, http, ok := strings.Cut(addresses, ",")
	if !ok {
		return Node{}, errtag.Usagef("node %q: expected NAME=HOST:PORT,HOST:PORT, "+
			"the address for other nodes and the public address, such as n1=10.0.0.1:7500,10.0.0.1:7400", text)
	}
	if !nodeName.MatchString(name) {
		return Node{}, errtag.Usagef("node %q: the name is %q: expected 1 to 63 of a-z, 0-9 and -", text, name)
	}

	if err := peerrpc.CheckAddress(address); err != nil {
		return Node{}, errtag.Usage(fmt.Errorf("node %s: %w", name, err))
	}
	_, port, err := net.SplitHostPort(http)
	if err != nil {
		return Node{}, errtag.Usagef("node %s: HTTP address %q: expected HOST:PORT, such as 10.0.0.1:7400", name, http)
	}
	if _, err := net.LookupPort("tcp", port); err != nil {
		return Node{}, errtag.Usagef("node %s: HTTP address %q: expected a port of 0 to 65535", name, http)
	}

	n := Node{Name: name, Address: address, HTTP: http, Replica: replica}

	// Listen on all interfaces. On the node's own machine, its host name may resolve to loopback or to a router's address.
	host, peerPort, _ := net.SplitHostPort(address)
	if net.ParseIP(host) == nil && !isLoopback(address) {
		n.Listen = ":" + peerPort
	}
	return n, nil
}

func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return host == "localhost" || strings.HasSuffix(host, ".localhost") || net.ParseIP(host).IsLoopback()
}

// warnOfLoopback warns if only some nodes in the plan have a loopback address. Such a plan works only on a single machine.
func warnOfLoopback(env Dependencies, plan []Node) {
	local := slices.IndexFunc(plan, func(n Node) bool { return isLoopback(n.Address) })
	remote := slices.IndexFunc(plan, func(n Node) bool { return !isLoopback(n.Address) })
	if local >= 0 && remote >= 0 {
		env.Notify("WARNING: node %s is at the loopback address %s, which node %s cannot reach from another machine",
			plan[local].Name, plan[local].Address, plan[remote].Name)
	}
}

// checkPlan rejects a plan in which a name or an address occurs twice. Validating each node's configuration on its own would not
// detect that.
func checkPlan(nodes []Node) error {
	names := map[string]bool{}
	addresses := map[string]string{}
	for _, n := range nodes {
		if names[n.Name] {
			return errtag.Usagef("node %s is named twice: give each node its own name", n.Name)
		}
		names[n.Name] = true

		for _, address := range []string{n.Address, n.HTTP} {
			if strings.HasSuffix(address, ":0") {
				continue // port 0 picks any free port, so it cannot collide
			}
			key := n.collisionKey(address)
			if other, ok := addresses[key]; ok {
				return errtag.Usagef("address %s is used by both node %s and node %s: each node needs two addresses of its own",
					address, other, n.Name)
			}
			addresses[key] = n.Name
		}
	}
	return nil
}

// collisionKey returns a key that is equal for addresses that collide. Wildcard and loopback addresses collide only on the same
// machine, so their key includes the host from n.Address.
func (n Node) collisionKey(address string) string {
	local := func(address string) bool {
		host, _, _ := net.SplitHostPort(address)
		return isLoopback(address) || host == "" || net.ParseIP(host).IsUnspecified()
	}
	if machine, _, _ := net.SplitHostPort(n.Address); local(address) && !local(n.Address) {
		return machine + " " + address
	}
	return address
}
