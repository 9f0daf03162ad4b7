package node

import (
	"context"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/node/api"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wire"
)

// Config has all settings of a node. A field with its zero value has its default, unless noted. These
// comments are the manual; `dcann serve --help` is a short form of them. A new setting also needs a flag in
// cmd/dcann/internal/server/nodeconfig. If it is for the cluster, Config.cluster passes it on (mesh.go).
type Config struct {
	// Data is the directory for everything that the node must not lose. It should be on a disk of its own.
	// The node creates it if necessary, with mode 0700. Required.
	Data string

	// Name is the name of this node, different from those of the registry's other nodes. It can never change
	// for the same Data. Default "node-1".
	Name string

	// HTTP is the address of the public listener, host:port. Port 0 picks a free port. Default
	// 127.0.0.1:7400, which other machines cannot reach.
	HTTP string

	// TLSCert and TLSKey are PEM files. With them the public listener speaks only HTTPS. Changed files are
	// loaded within 2 s, if certificate and key match. The key must not be world-readable.
	TLSCert string
	TLSKey  string

	// Admin is the address for the operator's commands, which give full control: "unix:<path>", a loopback
	// host:port, or "off". Default unix:<Data>/admin.sock. Calls to host:port need the bearer token that
	// the node writes to <Data>/admin.token at each start.
	Admin string

	// Country is the country of the registry, two lower-case letters. It can never change.
	// Default: the country in Policy, or xz with Dev.
	Country registry.Country

	// Contact is where organisations apply for accreditation, such as an e-mail address or a URL. The node publishes it at / and
	// /.well-known/dcann-registry, and dcann org create prints it. Give all nodes the same. Default: none.
	Contact string

	// NodeListen is the address, host:port, where this node listens for the registry's other nodes. They use
	// mutual TLS. Leave it empty for a registry of one node. Prefer :port to the machine's own name, which
	// /etc/hosts often maps to a loopback address.
	NodeListen string

	// NodeAddress is the address, host:port, where the other nodes reach this one. Default: the address of
	// this node in Nodes, or else NodeListen.
	NodeAddress string

	// Nodes lists the registry's voting nodes and their addresses. At least one is required with NodeListen.
	// To found a registry, give every founding node the same complete list, and start them in any order.
	// A node that is not in the list waits until you add it with dcann cluster join.
	//
	// Run dcann cluster update-config whenever the voters change. The list's addresses override those that the cluster
	// has stored, and a registry that is restored from a backup starts with the listed nodes as its voters.
	Nodes []peerrpc.Peer

	// ManualFounding makes a test country's node without data wait for dcann cluster found, unless it can join its registry.
	// A real country's node always waits, because founding a registry twice forks its log.
	ManualFounding bool

	// NodeCert, NodeKey and NodeCA are PEM files: the certificate of this node with Name as its DNS name, its
	// key, and the authorities that sign the certificates of all nodes. Changed files are loaded within 2 s.
	NodeCert, NodeKey, NodeCA string

	// Replica makes this node a read replica, which answers reads and never votes. A node that already votes
	// refuses to start with this setting: first remove the node from the registry and empty Data.
	// Guard a replica like a voter: it has all the data, and can ask for changes of membership and leadership.
	Replica bool

	// RemoveDeadAfter is how long a voter may be silent before it is removed from the registry, at least 30 s. It is
	// removed only if at least three voters remain, and does not rejoin by itself. The default is never. Keep that if the voters
	// span several sites, or one site can end up with a majority.
	RemoveDeadAfter time.Duration

	// ElectionTimeout is how long a node waits for its leader before it stands for election. If the nodes are
	// far apart, set it to ten times the round trip or more. Default 500 ms, at most 2.5 s.
	ElectionTimeout time.Duration

	// Policy is a file with the signed first policy (dcann policy new). A first start needs it, unless Dev is
	// set. Later starts only check that it belongs to this registry.
	Policy string

	// CheckpointKey is a file with the Ed25519 key that signs the checkpoints of the log (dcann key new),
	// mode 0600. All voters need the same key, and replicas none. If the leader lacks the key, new changes
	// get no proofs. With Dev, the default is a key that the node creates under Data.
	CheckpointKey string

	// LogHost is the host name of the registry's operator, such as registry.example. With the country it forms the
	// log's name (its origin), which clients pin. It must be the same on all voters. Required with CheckpointKey.
	LogHost string

	// Witnesses is a trust file (C2SP tlog-policy) that lists witnesses and auditors with their addresses. Give all
	// voters the same file, usually the one that you publish. /readyz warns if there is no witness.
	//
	// The leader waits up to 30 s for a quorum of witnesses to cosign a checkpoint, and then publishes it anyway.
	// Writes never wait for witnesses. A new leader signs nothing until a quorum has responded.
	//
	// With a root zone, the leader collects the zone's quorum too, but waits for it only while the zone's cosigners work.
	// If they stop responding, one checkpoint is 8 s late, and only clients of the zone lose their proofs.
	Witnesses string

	// Zone lists the URLs or absolute directories of the root zone. ZoneRoot is a trusted root file of that
	// zone, such as 1.root.json. Default: none.
	//
	// The node fetches the root zone regularly, and serves a copy at /zone/. A new registry publishes no
	// proofs until the first fetch has succeeded.
	Zone     []string
	ZoneRoot string

	// ZoneRefresh is how often the zone is fetched, from 1 s to 1 h. Default 5 s. When the board adds a required
	// witness, lookups can fail for about this long.
	ZoneRefresh time.Duration

	// CA is a PEM file with authorities that may sign the certificates of the zone's hosts, of other countries and
	// of witnesses. The system's authorities count too. Default: none.
	CA string

	// ProxyAll makes the node use HTTPS_PROXY also for the countries and witnesses that the root zone lists.
	// By default it uses the proxy only for the addresses in Zone and Witnesses.
	ProxyAll bool

	// ProxyByName lets a node without DNS reach other countries and witnesses through HTTPS_PROXY. The proxy
	// resolves their names, and must refuse private addresses. It implies ProxyAll.
	ProxyByName bool

	// Dev makes a registry for tests. The first start creates an accreditation key under Data
	// (accreditation.pem, mode 0600) and signs a first policy with it. Only test country codes such as xz are
	// allowed, because anyone who controls the machine can accredit any organisation.
	Dev bool

	// RecoveryWindow is how long a record's higher-ranked key can undo a change by a lower-ranked key, in whole seconds,
	// from 1 s to 30 days. Only with Dev: in other registries the signed policy sets it. Default 72 h.
	RecoveryWindow time.Duration

	// MinFree is the free space under Data, in bytes, below which the node refuses writes. Recoveries and statuses
	// of organisations go on down to half of it, and proofs to about a quarter. The value must cover one second of writes, plus
	// a flush of the node's memory to disk. Default 256 MiB.
	MinFree uint64

	// LogBytes is how many bytes of the Raft log are kept, so that a node can catch up after an outage. A node that
	// is further behind receives the whole state instead. Until that node has caught up, up to eight
	// times as much of the log is kept. Default 256 MiB, at least 256 KiB.
	LogBytes int64

	// EraseWithin is the time within which erased data leaves a running node's directory. A large registry spreads the work
	// over it, so a shorter time writes more. At least three times ScrubEvery. Default 7 days, or that if it is more.
	EraseWithin time.Duration

	// ScrubEvery is the shortest time between two rewrites of the tables that still hold erased data. If you set only this, the
	// node rewrites them that often, however large they are. A node that was away for less catches up from the Raft log, within
	// LogBytes. Default 1 h, or a third of EraseWithin if that is less.
	ScrubEvery time.Duration

	// ShutdownDelay is how long the node serves on after it is asked to stop, while /readyz fails. Make it longer than
	// your load balancer takes to notice that. At most 1 h. Default 0.
	ShutdownDelay time.Duration

	// ShutdownGrace is how long running requests may take to end when the node stops. Default 10 s.
	ShutdownGrace time.Duration

	// CacheBytes is the size of the memory cache for the state on disk, at least 1 MiB. Default 128 MiB, or less if the
	// node's memory is limited to less than 608 MiB.
	CacheBytes int64

	// RequestsPerSecond and CreationsPerHour limit the requests and the new records of one network address.
	// Each node counts separately. An IPv6 /64 counts as one address, and a /48 gets 8 times the limit.
	// Default 1000 and 100; 0 means the default. For no limit, write never, or a negative value.
	RequestsPerSecond, CreationsPerHour int

	// CreationsByNetwork raises or lowers the limit on new records for some networks, as a list of NETWORK=NUMBER.
	// All addresses of a network share that number per hour, in place of CreationsPerHour. The longest matching prefix counts.
	// For no limit, write never, or a negative number. 0 is refused. Default: none.
	CreationsByNetwork []api.NetworkLimit

	// Withhold takes organisations out of searches and the explorer, as a list of DID=REFERENCE. The reference names
	// the court's order, and is published. An entry counts only while its organisation is suspended or revoked.
	// Give all nodes the same list. Default: none.
	Withhold []wire.Withholding

	// LimitLoopback applies the rate limits also to programs on this machine, which are exempt by default.
	// Requests from web pages or through a local proxy are always limited.
	LimitLoopback bool

	// TrustedProxies lists the networks whose X-Forwarded-For header is trusted. Default: none. All clients of any
	// other proxy share the limits of one address. For a proxy on this machine, give 127.0.0.1/32.
	TrustedProxies []netip.Prefix

	Parts
}

// Parts are the replaceable dependencies of a node. The zero value selects the production defaults. Tests use Parts
// to inject faults.
type Parts struct {
	// Clock is the node's source of time. nil means clock.Machine.
	Clock clock.Clocks

	// CheckpointSigner replaces Config.CheckpointKey, for example with a key in a hardware module. It may be nil.
	CheckpointSigner jws.Signer

	// MarkDir is a directory outside Config.Data. The node writes its founding marker there if the directory of its key
	// is read-only. It may be empty. dcann serve uses systemd's STATE_DIRECTORY.
	MarkDir string

	// MemoryLimit is the Go runtime's memory limit in bytes, or 0 if there is none. The node shrinks its caches and budgets to
	// fit. It does not set the limit: dcann serve takes it from GOMEMLIMIT, or derives it from the limit of its cgroup.
	MemoryLimit int64

	// ListedNodes returns Config.Nodes as the next start would read it, so that dcann cluster status judges the settings file
	// and not the running process. nil means that the list does not change.
	ListedNodes func() ([]peerrpc.Peer, error)

	// CheckFounding is called at the start of a node that could found a registry by itself. After an error, the node waits as with
	// Config.ManualFounding. It may be nil. dcann serve looks for the backups of an earlier registry.
	CheckFounding func(context.Context) error

	// ListBackups is cluster.Config.ListBackups. It may be nil.
	ListBackups func(ctx context.Context) ([]string, error)

	// Wire may modify the cluster configuration before the node uses it. It may be nil.
	Wire func(*cluster.Config)
}

// Limits of ElectionTimeout. A read with consistency=bounded must return data at most 5 s old, which limits the leader's
// lease to cluster.MaxLeaseTimeout. The lease is 4/5 of the election timeout (leaseTimeout), hence the 5/4.
const (
	minElectionTimeout = 50 * time.Millisecond
	maxElectionTimeout = cluster.MaxLeaseTimeout * 5 / 4
)

// Lower limits of CacheBytes and RemoveDeadAfter. A smaller cache cannot hold the working set. A member that is
// silent for a shorter time may only be restarting.
const (
	minCacheBytes      = 1 << 20
	minRemoveDeadAfter = 30 * time.Second
)

// minLogBytes is the lower limit of LogBytes.
const minLogBytes = 256 << 10

// leaseTimeout returns how long a leader keeps leading without contact to a majority.
func (c Config) leaseTimeout() time.Duration { return c.ElectionTimeout * 4 / 5 }

// The defaults of Config.
const (
	DefaultName          = "node-1"
	DefaultHTTP          = "127.0.0.1:7400"
	DefaultMinFree       = 256 << 20
	DefaultScrubEvery    = time.Hour
	DefaultEraseWithin   = 7 * 24 * time.Hour
	DefaultShutdownGrace = 10 * time.Second
	DefaultDevCountry    = registry.Country("xz")
)

// AdminOff is the Config.Admin of a node without admin listener.
const AdminOff = service.AdminOff

// withDefaults returns c with defaults for all missing values.
func (c Config) withDefaults() Config {
	def := func(field *string, value string) {
		if *field == "" {
			*field = value
		}
	}

	def(&c.Name, DefaultName)
	def(&c.HTTP, DefaultHTTP)
	def(&c.Admin, "unix:"+filepath.Join(c.Data, "admin.sock"))

	for _, p := range c.Nodes {
		if p.Name == c.Name {
			def(&c.NodeAddress, p.Address)
		}
	}
	def(&c.NodeAddress, c.NodeListen)

	if c.ElectionTimeout == 0 {
		c.ElectionTimeout = cluster.DefaultHeartbeatTimeout
	}
	if c.RemoveDeadAfter == 0 {
		c.RemoveDeadAfter = -time.Second // never
	}
	if c.MinFree == 0 {
		c.MinFree = DefaultMinFree
	}
	if c.ShutdownGrace == 0 {
		c.ShutdownGrace = DefaultShutdownGrace
	}
	return c
}

// Validate checks c, with its defaults, as far as possible without looking at the machine. If two settings
// contradict each other, the message names both. The error's kind is Invalid.
func (c Config) Validate() error {
	c = c.withDefaults()
	if c.Data == "" {
		return invalid("the setting 'data' is empty: expected the directory to keep the registry in")
	}
	if !peerrpc.IsName(c.Name) {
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

	if err := names.CheckText(c.Contact); err != nil {
		return invalid("the setting 'contact' is %q: %v", c.Contact, err)
	}
	if err := c.validateNetworkLimits(); err != nil {
		return err
	}
	if err := c.validateWithhold(); err != nil {
		return err
	}
	if err := c.validateScrub(); err != nil {
		return err
	}

	switch {
	case c.LogBytes != 0 && c.LogBytes < minLogBytes:
		return invalid("the setting 'log-bytes' is %d: expected at least %d", c.LogBytes, minLogBytes)
	case c.ShutdownDelay < 0 || c.ShutdownDelay > time.Hour:
		return invalid("the setting 'shutdown-delay' is %v: expected 0s to 1h", c.ShutdownDelay)
	case c.ShutdownGrace < 0:
		return invalid("the setting 'shutdown-grace' is %v: it must not be negative", c.ShutdownGrace)
	case c.CacheBytes != 0 && c.CacheBytes < minCacheBytes:
		return invalid("cache-bytes is %d: expected at least %d", c.CacheBytes, minCacheBytes)
	case c.ElectionTimeout < minElectionTimeout:
		return invalid("the setting 'election-timeout' is %v: expected %v to %v",
			c.ElectionTimeout, minElectionTimeout, maxElectionTimeout)
	case c.ElectionTimeout > maxElectionTimeout:
		return invalid("election-timeout is %v, which is too long, "+
			"since reads with consistency=bounded must return data at most %v old: expected at most %v",
			c.ElectionTimeout, cluster.MaxContactAge, maxElectionTimeout)
	case c.RemoveDeadAfter >= 0 && c.RemoveDeadAfter < minRemoveDeadAfter:
		return invalid("remove-dead-after is %v: expected at least %v, to allow for a restart, or never (a negative value)",
			c.RemoveDeadAfter, minRemoveDeadAfter)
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
func (c Config) listener() service.Config {
	return service.Config{
		HTTP: c.HTTP, TLSCert: c.TLSCert, TLSKey: c.TLSKey,
		TrustedProxies: c.TrustedProxies, LimitLoopback: c.LimitLoopback,
	}
}

// validateAddresses checks that the node can listen at all its addresses.
func (c Config) validateAddresses() error {
	return service.CheckAddresses(
		service.Address{Setting: "http", Value: c.HTTP},
		service.Address{Setting: "node-listen", Value: c.NodeListen},
		service.Address{Setting: "admin", Value: c.Admin})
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

	if err := cluster.CheckNodes(c.Nodes, c.Name, c.Replica); err != nil {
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
	if c.Admin == AdminOff {
		return nil
	}

	if path, ok := strings.CutPrefix(c.Admin, "unix:"); ok {
		if path == "" || len(path) > service.MaxSocketPath {
			return invalid("the setting 'admin' is %q, but a socket's path must have 1 to %d bytes: choose another path, "+
				"or set it to %q", c.Admin, service.MaxSocketPath, AdminOff)
		}
		return nil
	}

	host, _, err := net.SplitHostPort(c.Admin)
	if err != nil {
		return invalid("the setting 'admin' is %q: expected unix:<path>, host:port or %q", c.Admin, AdminOff)
	}
	ip, err := netip.ParseAddr(host)
	loopback := host == "localhost" || err == nil && ip.IsLoopback()
	if !loopback {
		return invalid("the setting 'admin' is %q: expected a loopback address, since the admin API gives full control of the node",
			c.Admin)
	}
	return nil
}
