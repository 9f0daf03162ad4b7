package node

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/names"
)

// Config holds all settings of a node. A zero field means its default, unless noted. The field comments are the manual. The tags
// declare each setting's flag, default and bounds: see "A new setting" in ARCHITECTURE.md.
type Config struct {
	// Data is the directory for everything that the node must not lose. It should be on a disk of its own.
	// The node creates it if necessary, with mode 0700. Required.
	Data string `setting:"path,own" help:"the registry's data directory; two servers cannot share one"`

	// Name is the name of this node, different from those of the registry's other nodes. It can never change
	// for the same Data. Default "node-1".
	Name string `default:"node-1" setting:"own" help:"permanent name of this node"`

	// HTTP is the address of the public listener, host:port. Port 0 picks a free port. Default
	// 127.0.0.1:7400, which other machines cannot reach.
	HTTP string `default:"127.0.0.1:7400" setting:"own" help:"public listen address, host:port; port 0 picks a free port"`

	// TLSCert and TLSKey are PEM files. With them the public listener speaks only HTTPS. Changed files are
	// loaded within 2 s, if certificate and key match. The key must not be world-readable.
	TLSCert string `setting:"path,own" help:"PEM certificate for HTTPS; reloaded when it changes"`
	TLSKey  string `setting:"path,own" help:"PEM private key for --tls-cert"`

	// Admin is the address of the admin socket, which gives full control of the node: "unix:<path>", a loopback host:port, or
	// "off". Default unix:<Data>/admin.sock. Calls to host:port need the bearer token that the node writes to <Data>/admin.token
	// at each start.
	Admin string `setting:"own" help:"admin socket: unix:PATH, loopback host:port, or off (default unix:DATA/admin.sock)"`

	// Country is the country of the registry, two lower-case letters. It can never change.
	// Default: the country in Policy, or xz with Dev.
	Country registry.Country `setting:"own" help:"the registry's country; must match the policy"`

	// NodeListen is the address, host:port, where this node listens for the registry's other nodes. They use
	// mutual TLS. Leave it empty for a registry of one node. Prefer :port to the machine's own name, which
	// /etc/hosts often maps to a loopback address.
	NodeListen string `setting:"own" help:"listen address for peers (mutual TLS), host:port; without it, the node runs standalone"`

	// NodeAddress is the address, host:port, where the other nodes reach this one. Default: the address of
	// this node in Nodes, or else NodeListen.
	NodeAddress string `setting:"own" help:"host:port where other nodes reach this node (default its own entry in --node, else --node-listen)"`

	// Nodes lists the registry's voting nodes and their addresses. At least one is required with NodeListen. To bootstrap a
	// registry, give every founding node the same complete list, and start them in any order. A node that is not in the list
	// waits until you add it with dcann cluster join.
	//
	// Run dcann cluster update-config whenever the voters change. The list's addresses override those that the cluster has
	// stored, and a registry that is restored from a backup starts with the listed nodes as its voters.
	Nodes []peerrpc.Peer `flag:"node" setting:"own" help:"a founding member, NAME=HOST:PORT; repeat for each, identically on all nodes; later, list the current voters"`

	// ManualFounding makes an empty node in a test country wait for dcann cluster found, unless it can join an existing registry.
	// In a real country, an empty node always waits, because bootstrapping a registry twice forks its log.
	ManualFounding bool `setting:"shared" help:"in a test country too, make an empty node wait for dcann cluster found"`

	// NodeCert, NodeKey and NodeCA are PEM files: this node's certificate, with Name as its DNS name; its key; and the CAs that
	// issue all node certificates. Changed files are loaded within 2 s.
	NodeCert string `setting:"path,own" help:"PEM certificate for peer connections, with the node's name as its DNS name; reloaded when it changes"`
	NodeKey  string `setting:"path,own" help:"PEM private key for --node-cert, mode 0600"`
	NodeCA   string `setting:"path,own" help:"PEM certificates of the CA that issues all node certificates; reloaded when they change"`

	// Replica makes this node a read replica, which serves reads and never votes. A node that is already a voter refuses to start
	// with this setting: first remove the node from the registry and empty Data. Protect a replica like a voter: it has all the
	// data, and can request membership and leadership changes.
	Replica bool `setting:"own" help:"run as a read replica, which has all data and serves reads, but never votes"`

	ClusterSettings

	// Policy is a file with the signed first policy (dcann policy new). A first start needs it, unless Dev is
	// set. Later starts only check that it belongs to this registry.
	Policy string `setting:"path,own" help:"signed first policy, for the first start (dcann policy new)"`

	// CheckpointKey is a file with the Ed25519 key that signs the checkpoints of the log (dcann key new),
	// mode 0600. All voters need the same key, and replicas none. If the leader lacks the key, new changes
	// get no proofs. With Dev, the default is a key that the node creates under Data.
	CheckpointKey string `setting:"path,own,shared" help:"Ed25519 key file that signs the log; must be the same on all voters (dcann key new)"`

	// LogHost is the host name of the registry's operator, such as registry.example. With the country it forms the
	// log's name (its origin), which clients pin. It must be the same on all voters. Required with CheckpointKey.
	LogHost string `setting:"own,shared" help:"with --checkpoint-key: the operator's host name, which starts the log's origin"`

	// Witnesses is a trust file (C2SP tlog-policy) that lists witnesses and auditors with their addresses. Give all voters the
	// same file, usually the one that you publish. /readyz warns if there is no witness.
	//
	// The leader waits up to 30 s for a quorum of witnesses to cosign a checkpoint, and then publishes it anyway. Writes never
	// wait for witnesses. A new leader signs nothing until a quorum has responded.
	//
	// With a root zone, the leader also collects the quorum that the zone requires, but waits for it only while the zone's
	// cosigners respond. If they stop, one checkpoint is 8 s late, and only clients that rely on the zone lose their proofs.
	Witnesses string `setting:"path,shared" help:"trust file with the witnesses and auditors that cosign the log (dcann witness --help)"`

	// Zone lists the URLs or absolute directories of the root zone. ZoneRoot is a trusted root file of that
	// zone, such as 1.root.json. Default: none.
	//
	// The node fetches the root zone regularly, and serves a copy at /zone/. A new registry publishes no
	// proofs until the first fetch has succeeded.
	Zone     []string `setting:"shared" help:"URLs or absolute directories of the root zone, which the node follows and serves"`
	ZoneRoot string   `setting:"path,shared" help:"with --zone: trusted root file of the zone, such as 1.root.json"`

	// ZoneRefresh is how often the zone is fetched, from 1 s to 1 h. Default 5 s. When the board adds a required
	// witness, lookups can fail for about this long.
	ZoneRefresh time.Duration `min:"1s" max:"1h" help:"root zone refresh interval (default 5s)"`

	// CA is a PEM file of CAs to trust, in addition to the system's, for connections to the root zone's hosts, other countries
	// and witnesses. Default: none.
	CA string `setting:"path" help:"PEM file of CA certificates for zone hosts and witnesses, in addition to the system CAs (DCANN_CA)"`

	// ProxyAll makes the node use HTTPS_PROXY also for the countries and witnesses that the root zone lists.
	// By default it uses the proxy only for the addresses in Zone and Witnesses.
	ProxyAll bool `help:"also use HTTPS_PROXY for third-party addresses, such as other countries and vaults"`

	// ProxyByName lets a node without DNS reach other countries and witnesses through HTTPS_PROXY. The proxy
	// resolves their names, and must refuse private addresses. It implies ProxyAll.
	ProxyByName bool `help:"like --proxy-all, but the proxy resolves host names and must block private addresses"`

	// Dev runs a test registry. The first start creates an accreditation key under Data (accreditation.pem, mode 0600) and signs
	// a first policy with it. Only test country codes such as xz are allowed, because anyone who controls the machine can
	// accredit any organisation.
	Dev bool `setting:"own" help:"run a test registry, which generates its own accreditation key and policy under --data"`

	// RecoveryWindow is how long a record's higher-ranked key can undo a change by a lower-ranked key, in whole seconds,
	// from 1 s to 30 days. Only with Dev: in other registries the signed policy sets it. Default 72 h.
	RecoveryWindow time.Duration `setting:"own" help:"with --dev: how long a stronger key can undo an operation (default 72h)"`

	// EraseWithin is the deadline for removing erased data from a running node's directory. A large registry spreads the erasure
	// scrub over this time, so a shorter deadline causes more disk writes. It must be at least three times ScrubEvery. Default: 7
	// days, or three times ScrubEvery if that is longer.
	EraseWithin time.Duration `min:"1s" setting:"shared" help:"deadline for removing erased data from disk (default 7d, or 3 times --scrub-every if more)"`

	// ScrubEvery is the minimum interval between two erasure scrubs, which rewrite the tables that still hold erased data. If it
	// is set without EraseWithin, the node scrubs at this interval, however large the tables are. A node that was down for less
	// than this time catches up from the Raft log, subject to LogBytes. Default: 1 h, or a third of EraseWithin if that is
	// shorter.
	ScrubEvery time.Duration `setting:"shared" help:"minimum time between rewrites of tables with erased data; if set alone, also the maximum (default 1h)"`

	// ShutdownDelay is how long the node keeps serving after it is asked to stop, while /readyz fails. Make it longer than your
	// load balancer takes to notice the failing check. At most 1 h. Default 0.
	ShutdownDelay time.Duration `min:"0s" max:"1h" never:"0s" help:"how long to keep serving at shutdown while /readyz fails, for load balancers"`

	// ShutdownGrace is how long the node waits for in-flight requests when it stops. Default 10 s.
	ShutdownGrace time.Duration `default:"10s" help:"how long to wait for in-flight requests at shutdown"`

	// CacheBytes is the size of the memory cache for the state on disk, at least 1 MiB. Default 128 MiB, or less if the
	// node's memory is limited to less than 608 MiB.
	CacheBytes int64 `min:"1MiB" setting:"size" help:"size of the state's block cache (default 128MiB, or less under a memory limit)"`

	APISettings
	Parts
}

// These groups of settings are declared in the packages that use them, and embedded in Config.
type (
	APISettings     = lookup.Settings
	ClusterSettings = cluster.Settings
)

// Parts are the replaceable dependencies of a node. The zero value selects the production defaults. Tests use Parts
// to inject faults.
type Parts struct {
	// Clock is the node's source of time. nil means clock.Machine.
	Clock clock.Clocks

	// CheckpointSigner replaces Config.CheckpointKey, for example with a key in a hardware module. It may be nil.
	CheckpointSigner jws.Signer

	// MarkerDir is a directory outside Config.Data. The node writes its founding marker file to MarkerDir if the directory of its
	// key is read-only. MarkerDir may be "". "dcann serve" uses systemd's STATE_DIRECTORY.
	MarkerDir string

	// MemoryLimit is the Go runtime's memory limit in bytes, or 0 if there is none. The node shrinks its caches and budgets to
	// fit, but does not set the limit. "dcann serve" takes the limit from GOMEMLIMIT, or derives it from the cgroup's limit.
	MemoryLimit int64

	// Release is this program's release version, for "dcann cluster status". It may be empty.
	Release string

	// ListedNodes returns Config.Nodes as the next start would read it, so that "dcann cluster status" checks the settings file
	// instead of the running process's settings. nil means that the list does not change.
	ListedNodes func() ([]peerrpc.Peer, error)

	// CheckFounding is called at the start of a node that could bootstrap a registry automatically. If it returns an error, the
	// node waits as with Config.ManualFounding. It may be nil. "dcann serve" uses it to look for an earlier registry's backups.
	CheckFounding func(context.Context) error

	// OnLock is called once the data directory is locked. It may be nil.
	OnLock func() error

	// ListBackups is passed on as cluster.Config.ListBackups. It may be nil.
	ListBackups func(ctx context.Context, series string, since time.Time) ([]string, error)

	// ConfigureCluster can modify the cluster configuration before the node uses it. It may be nil.
	ConfigureCluster func(*cluster.Config)
}

// maxElectionTimeout limits ElectionTimeout. A read with consistency=bounded must return data at most 5 s old, which limits the
// leader's lease to cluster.MaxLeaseTimeout. The lease is 4/5 of the election timeout (leaseTimeout), hence the 5/4.
const maxElectionTimeout = cluster.MaxLeaseTimeout * 5 / 4

// leaseTimeout returns how long a leader stays leader without contact with a majority.
func (c Config) leaseTimeout() time.Duration { return c.ElectionTimeout * 4 / 5 }

// The defaults that depend on other settings.
const (
	DefaultScrubEvery  = time.Hour
	DefaultEraseWithin = 7 * 24 * time.Hour
	DefaultDevCountry  = registry.Country("xz")
)

// AdminSocketDisabled is the value of Config.Admin that disables the admin socket.
const AdminSocketDisabled = httpservice.AdminSocketDisabled

// withDefaults returns c with defaults for all missing values.
func (c Config) withDefaults() Config {
	c = settingtag.WithDefaults(c)
	c.Admin = cmp.Or(c.Admin, "unix:"+filepath.Join(c.Data, "admin.sock"))
	c.NodeAddress = c.AdvertisedAddress()
	return c
}

// AdvertisedAddress returns the address at which other nodes reach this node.
func (c Config) AdvertisedAddress() string {
	for _, p := range c.Nodes {
		if p.Name == c.Name {
			return cmp.Or(c.NodeAddress, p.Address, c.NodeListen)
		}
	}
	return cmp.Or(c.NodeAddress, c.NodeListen)
}

// Validate checks c, with its defaults applied, as far as possible without accessing files or the network. If two settings
// contradict each other, the message names both. The error's kind is Invalid.
func (c Config) Validate() error {
	c = c.withDefaults()
	if c.Data == "" {
		return invalid("the setting 'data' is empty: expected the directory to keep the registry in")
	}
	if !peerrpc.IsValidNodeName(c.Name) {
		return invalid("invalid node name %q: expected 1 to 63 of a-z, 0-9, . and -, starting and ending with a letter or digit",
			c.Name)
	}

	if err := c.listener().Validate(); err != nil {
		return err
	}
	if err := c.validateAdmin(); err != nil {
		return err
	}
	if c.Country != "" {
		if _, err := registry.ParseCountry(string(c.Country)); err != nil {
			return err
		}
	}

	if err := names.CheckVisibleText(c.Contact); err != nil {
		return invalid("the setting 'contact' is %q: %v", c.Contact, err)
	}
	if err := c.validateNetworkLimits(); err != nil {
		return err
	}
	if err := c.validateWithhold(); err != nil {
		return err
	}

	if err := settingtag.Validate(c); err != nil {
		return invalid("%v", err)
	}
	if err := c.validateScrub(); err != nil {
		return err
	}
	if c.ElectionTimeout > maxElectionTimeout {
		return invalid("election-timeout is %v, which is too long, "+
			"since reads with consistency=bounded must return data at most %v old: expected at most %v",
			c.ElectionTimeout, cluster.MaxContactAge, maxElectionTimeout)
	}

	if err := c.validateNodes(); err != nil {
		return err
	}
	if err := c.validateAddresses(); err != nil {
		return err
	}
	if err := c.validateLog(); err != nil {
		return err
	}
	if err := c.validateZone(); err != nil {
		return err
	}
	return c.validateDev()
}

// listener returns the settings of the public listener.
func (c Config) listener() httpservice.Config {
	return httpservice.Config{
		Data: c.Data, HTTP: c.HTTP, TLSCert: c.TLSCert, TLSKey: c.TLSKey, Public: true, Grace: c.ShutdownGrace,
		TrustedProxies: c.TrustedProxies, LimitLoopback: c.LimitLoopback, OnLock: c.OnLock,
	}
}

// validateAddresses checks that the listen addresses have valid ports and do not conflict.
func (c Config) validateAddresses() error {
	return httpservice.CheckListenAddresses(
		httpservice.ListenAddress{Setting: "http", Value: c.HTTP},
		httpservice.ListenAddress{Setting: "node-listen", Value: c.NodeListen},
		httpservice.ListenAddress{Setting: "admin", Value: c.Admin})
}

// clustered reports whether the registry may have other nodes.
func (c Config) clustered() bool { return c.NodeListen != "" }

// validateNodes checks the cluster settings. Without NodeListen, none of them may be set.
func (c Config) validateNodes() error {
	if !c.clustered() {
		clusterSettings := map[string]bool{
			"node": len(c.Nodes) > 0, "node-address": c.NodeAddress != "", "replica": c.Replica,
			"node-cert": c.NodeCert != "", "node-key": c.NodeKey != "", "node-ca": c.NodeCA != "",
		}
		for name, given := range clusterSettings {
			if given {
				return invalid("%s is set without node-listen: set node-listen to the address where the nodes talk to each other",
					name)
			}
		}
		return nil
	}

	for name, address := range map[string]string{"node-listen": c.NodeListen, "node-address": c.NodeAddress} {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return invalid("%s %q: expected host:port", name, address)
		}
	}
	for name, file := range map[string]string{"node-cert": c.NodeCert, "node-key": c.NodeKey, "node-ca": c.NodeCA} {
		if file == "" {
			return invalid("node-listen is %s, but the required setting %s is empty: "+
				"expected a PEM file (dcann cluster init creates these files)", c.NodeListen, name)
		}
	}

	if c.Dev {
		return invalid("--dev cannot be used with --node-listen %s: create a multi-node test registry with dcann cluster init",
			c.NodeListen)
	}

	if err := c.validateMembers(); err != nil {
		return err
	}
	if err := c.cluster(nil).Validate(); err != nil {
		return invalid("%v", err)
	}
	return nil
}

// validateMembers checks the addresses and names of this node and of the founding members.
func (c Config) validateMembers() error {
	host, _, _ := net.SplitHostPort(c.NodeAddress)
	ip, err := netip.ParseAddr(host)
	wildcard := host == "" || err == nil && ip.IsUnspecified()
	if wildcard && c.NodeAddress != c.NodeListen {
		return invalid("node-address %q: expected an address at which others reach this node; "+
			"only node-listen may be a wildcard address", c.NodeAddress)
	}

	if err := cluster.ValidateFoundingMembers(c.Nodes, c.Name, c.Replica); err != nil {
		return invalid("this node is set up for a cluster (node-listen is %s), but its list of members is invalid: %v",
			c.NodeListen, err)
	}
	return nil
}

// validateDev checks Dev and the settings that depend on it.
func (c Config) validateDev() error {
	switch {
	case !c.Dev && c.RecoveryWindow != 0:
		return invalid("--recovery-window is %v without --dev: only a test registry can set it; "+
			"other registries take the value from their signed policy",
			c.RecoveryWindow)
	case c.Dev && c.Policy != "":
		return invalid("with --dev the node signs its own first policy, but --policy is %q: set only one of the two", c.Policy)
	case c.Dev && c.Country != "" && !c.Country.UserAssigned():
		return invalid("--dev cannot be used with country %s: expected a user-assigned code (aa, qm-qz, zz, or xa-xz except xk), "+
			"such as %s",
			c.Country, DefaultDevCountry)
	case c.RecoveryWindow%time.Second != 0 || c.RecoveryWindow < 0 || c.RecoveryWindow > 30*24*time.Hour:
		return invalid("recovery-window is %v: expected whole seconds, at most 720h", c.RecoveryWindow)
	}
	return nil
}

// validateAdmin checks that Admin is off, a unix socket or a loopback address.
func (c Config) validateAdmin() error {
	if c.Admin == AdminSocketDisabled {
		return nil
	}

	if path, ok := strings.CutPrefix(c.Admin, "unix:"); ok {
		if path == "" || len(path) > httpservice.MaxSocketPathLength {
			return invalid("the setting 'admin' is %q, but a socket's path must have 1 to %d bytes: choose another path, "+
				"or set it to %q", c.Admin, httpservice.MaxSocketPathLength, AdminSocketDisabled)
		}
		return nil
	}

	host, _, err := net.SplitHostPort(c.Admin)
	if err != nil {
		return invalid("the setting 'admin' is %q: expected unix:<path>, host:port or %q", c.Admin, AdminSocketDisabled)
	}
	ip, err := netip.ParseAddr(host)
	loopback := host == "localhost" || err == nil && ip.IsLoopback()
	if !loopback {
		return invalid("the setting 'admin' is %q: expected a loopback address, since the admin API gives full control of the node",
			c.Admin)
	}
	return nil
}
