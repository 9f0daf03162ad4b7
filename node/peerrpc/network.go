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

// Validate returns an error if p has no valid name or address.
func (p Peer) Validate() error {
	if !IsName(p.Name) {
		return fmt.Errorf("node %s=%s: the name is %q: expected 1 to 63 of a-z, 0-9, . and -", p.Name, p.Address, p.Name)
	}
	if host, port, err := net.SplitHostPort(p.Address); err != nil || host == "" || port == "" {
		return fmt.Errorf("node %s=%s: the address is %q: expected host:port", p.Name, p.Address, p.Address)
	}
	return nil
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

// Network is the transport between the nodes of a registry (mutual TLS on one port). Package node implements it
// with node/peer. Tests implement it with a network that loses messages.
type Network interface {
	// Connect opens the node's connections. From then on, answer serves the calls of other nodes, and address resolves
	// node names. At most one Links is open at a time.
	Connect(address func(name string) (hostport string, ok bool), answer Answer) (Links, error)
}

// Answer is the handler for calls from other nodes. from is the caller's name, which the network has authenticated. The
// handler must be safe for concurrent use.
type Answer func(ctx context.Context, from, method string, request []byte) (reply []byte, err error)

// Links are a node's connections to the others. All methods are safe for concurrent use.
type Links interface {
	// Transport begins to receive Raft's messages. It is called at most once. The caller closes the
	// transport, then the Links.
	Transport() (raft.Transport, error)

	// Call calls method on the named node. After an error the other node may still have executed the call, unless the
	// error wraps ErrNotSent.
	Call(ctx context.Context, name, method string, request []byte) (reply []byte, err error)

	// Close closes all connections, and waits for the running handlers to return.
	Close() error
}

// MaxSnapshotPause is how long the transfer of a snapshot may stand still. TCP doubles its pause before each retransmission, so
// after an outage of half a minute the next bytes can take a whole one.
const MaxSnapshotPause = 90 * time.Second

// Interrupter is implemented by Links that can abort the Raft messages that are being received. The senders then retry.
type Interrupter interface{ Interrupt() }

// RaftGuard is implemented by Links that know which node is at the other end of each of Raft's connections.
type RaftGuard interface {
	// GuardRaft must be called before Transport. Whenever bytes arrive on a connection that another node has opened, the Links
	// call accepts with that node's authenticated name. If it returns false, they drop the bytes and end the connection.
	GuardRaft(accepts func(from string) bool)
}

// ErrNotSent is wrapped by an error of Links.Call if the request never reached the other node, so that a retry is safe.
var ErrNotSent = errors.New("not sent")

// Prober is implemented by Links that can call a node at an explicit address, instead of the one that they know for it.
type Prober interface {
	Probe(ctx context.Context, name, address, method string, request []byte) (reply []byte, err error)
}

// IsName reports whether name is a valid name for a node: 1 to 63 of a-z, 0-9, . and -, with a letter or
// digit at both ends.
func IsName(name string) bool { return namePattern.MatchString(name) }

var namePattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$`)

// Profile is what a node tells another about itself for dcann cluster status. Only the operator may see it.
type Profile struct {
	Listed   []Peer            `cbor:"1,keyasint,omitempty"` // the setting node, as the next start would read it
	Settings map[string]string `cbor:"2,keyasint,omitempty"` // the settings in use that voters usually share, by name
	Warnings []string          `cbor:"3,keyasint,omitempty"` // from its own checks, such as those of its certificates
	Notes    []string          `cbor:"4,keyasint,omitempty"` // what need not be a fault of the cluster, such as the error of one witness

	Certificate *wire.NodeCertificate `cbor:"5,keyasint,omitempty"` // what it has loaded

	// Releases before 0.22.0 send neither of these.
	Release string       `cbor:"6,keyasint,omitempty"`
	Backups *BackupTimes `cbor:"7,keyasint,omitempty"`
}

// BackupTimes has the Unix times of a member's last full backup and last change file. 0 means that it has recorded none.
type BackupTimes struct {
	Full    int64 `cbor:"1,keyasint,omitempty"`
	Changes int64 `cbor:"2,keyasint,omitempty"`
}
