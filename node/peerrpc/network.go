package peerrpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/registry/wire"
)

// Peer is a node's name and the host:port where it is reached.
type Peer struct{ Name, Address string }

// Validate returns an error if the name or the address of p is invalid.
func (p Peer) Validate() error {
	if !IsValidNodeName(p.Name) {
		return fmt.Errorf("node %s=%s: the name is %q: expected 1 to 63 of a-z, 0-9, . and -", p.Name, p.Address, p.Name)
	}
	if host, port, err := net.SplitHostPort(p.Address); err != nil || host == "" || port == "" {
		return fmt.Errorf("node %s=%s: the address is %q: expected host:port", p.Name, p.Address, p.Address)
	}
	return nil
}

// CheckAddress rejects addresses that other nodes could not connect to.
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

// Network is the transport between the nodes of a registry (mutual TLS on one port). Package node implements it
// with node/peer. Tests implement it with a network that loses messages.
type Network interface {
	// Connect opens the node's connections. From then on, handler serves the calls of other nodes, and the address function
	// resolves node names. At most one Links value is open at a time.
	Connect(address func(name string) (hostport string, ok bool), handler Handler) (Links, error)
}

// Handler handles a call from another node. It receives the caller's name, which the network has authenticated. A Handler must be
// safe for concurrent use.
type Handler func(ctx context.Context, fromNode, method string, request []byte) (reply []byte, err error)

// Links are a node's connections to the others. All methods are safe for concurrent use.
type Links interface {
	// Transport returns the Raft transport, and starts receiving Raft messages. It is called at most once. The caller closes the
	// transport before the Links.
	Transport() (raft.Transport, error)

	// Call invokes the method on the named node. After an error, the other node may still have executed the call, unless the
	// error wraps ErrRequestNotSent.
	Call(ctx context.Context, name, method string, request []byte) (reply []byte, err error)

	// Close closes all connections, and waits for the running handlers to return.
	Close() error
}

// SnapshotStallTimeout is how long a snapshot transfer may stall. TCP doubles its retransmission timeout each time, so after a 30 s
// outage the next bytes can take a full minute.
const SnapshotStallTimeout = 90 * time.Second

// RaftReceiveInterrupter is implemented by Links that can abort the Raft messages that are being received. The senders then retry.
type RaftReceiveInterrupter interface{ Interrupt() }

// RaftConnFilter is implemented by Links that can filter Raft connections by the peer's authenticated name.
type RaftConnFilter interface {
	// GuardRaft installs the filter, and must be called before Transport. Whenever bytes arrive on an incoming connection, the
	// filter is called with the peer's authenticated name. If it returns false, the bytes are dropped and the connection is
	// closed.
	GuardRaft(accepts func(from string) bool)
}

// ErrRequestNotSent means that the request never reached the other node, so a retry is safe. Links.Call returns it wrapped.
var ErrRequestNotSent = errors.New("not sent")

// AddressProber is implemented by Links that can call a node at an explicit address, instead of its known address.
type AddressProber interface {
	Probe(ctx context.Context, name, address, method string, request []byte) (reply []byte, err error)
}

// IsValidNodeName reports whether name has 1 to 63 characters from a-z, 0-9, '.' and '-', with a letter or digit at each end.
func IsValidNodeName(name string) bool { return namePattern.MatchString(name) }

var namePattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$`)

// NodeProfile is a node's description of itself, which "dcann cluster status" shows. Only the operator may see it.
type NodeProfile struct {
	// ConfiguredPeers is the value of the "node" setting that the node would read at its next start.
	ConfiguredPeers []Peer `cbor:"1,keyasint,omitempty"`
	// Settings maps setting names to the node's current values. It holds only the settings that are usually the same on all
	// voters.
	Settings map[string]string `cbor:"2,keyasint,omitempty"`
	Warnings []string          `cbor:"3,keyasint,omitempty"` // from the node's own checks, such as the certificate check
	Notes    []string          `cbor:"4,keyasint,omitempty"` // lesser problems, such as one witness's error

	Certificate *wire.NodeCertificate `cbor:"5,keyasint,omitempty"` // the certificate in use

	// Releases before 0.22.0 send neither Release nor Backups.
	Release string       `cbor:"6,keyasint,omitempty"`
	Backups *BackupTimes `cbor:"7,keyasint,omitempty"`
}

// BackupTimes holds the Unix times of a member's last full backup and last change file. 0 means that none is recorded.
type BackupTimes struct {
	Full    int64 `cbor:"1,keyasint,omitempty"`
	Changes int64 `cbor:"2,keyasint,omitempty"`
}
