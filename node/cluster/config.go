package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/settingtag"
	"github.com/dcann/dcann/node/boltlog"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/node/cluster/internal/health"
	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/logsigner"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

const (
	// DefaultLeaseTimeout is the default of Config.LeaseTimeout, unless ElectionTimeout is shorter.
	DefaultLeaseTimeout = 400 * time.Millisecond

	// MaxContactAge is the maximum staleness at which a node still serves bounded reads.
	MaxContactAge = registry.MaxStaleness

	// MaxClockOffset is how far a node's clock may differ from the median of a majority's clocks before the node stops proposing.
	MaxClockOffset = clock.MaxOffset

	// MaxLeaseTimeout is the longest LeaseTimeout with which a cluster of several voters can serve bounded reads.
	//
	// A leader may take two lease timeouts to notice that it was deposed. A follower therefore assumes that its own state is at
	// least two lease timeouts old. The state ages further until the leader replies to the follower's next report. The total age
	// must stay within MaxContactAge.
	MaxLeaseTimeout = (MaxContactAge - report.Interval - lateReplyMargin) / 2

	// lateReplyMargin is the part of MaxContactAge that is reserved for a slow reply from the leader.
	lateReplyMargin = 800 * time.Millisecond
)

// Disk measures and probes the file system of a directory. It must be safe for concurrent use.
type Disk interface {
	// Free returns how many bytes this process may still write.
	Free(dir string) (uint64, error)
	// Probe opens a file, writes to it and syncs it.
	Probe(dir string) error
}

// Settings are the operator's settings for a node's cluster. The manual is generated from their comments: see "A new setting" in
// ARCHITECTURE.md. Only package node enforces their bounds, so that tests can use smaller values.
type Settings struct {
	// RemoveDeadAfter is how long a voter may be silent before it is removed from the registry, at least 30 s. It is
	// removed only if at least three voters remain, and does not rejoin by itself. The default is never. Keep that if the voters
	// span several sites, or one site can end up with a majority.
	RemoveDeadAfter time.Duration `min:"30s" never:"-1s" setting:"shared" help:"remove a voter that is unreachable this long, if three voters remain (default never)"`

	// ElectionTimeout is how long a node waits for its leader before it stands for election. If the nodes are
	// far apart, set it to ten times the round trip or more. Default 500 ms, at most 2.5 s.
	ElectionTimeout time.Duration `default:"500ms" min:"50ms" setting:"shared" help:"how long to wait for the leader before starting an election"`

	// MinFree is the free space under Data, in bytes, below which the node refuses writes. Recoveries and statuses
	// of organisations go on down to half of it, and proofs to about a quarter. The value must cover one second of writes, plus
	// a flush of the node's memory to disk. Default 256 MiB.
	MinFree uint64 `default:"256MiB" setting:"size,shared" help:"reject writes when free disk space falls below this, in bytes or as 512MiB"`

	// LogBytes is how many bytes of the Raft log are kept, so that a node can catch up after an outage. A node that
	// is further behind receives the whole state instead. Until that node has caught up, up to eight
	// times as much of the log is kept. Default 256 MiB, at least 256 KiB.
	LogBytes int64 `default:"256MiB" min:"256KiB" setting:"size,shared" help:"Raft log retained for lagging nodes, in bytes or as 256MiB"`
}

// Config configures a node's Raft log and its membership in the cluster. A zero field selects its default.
type Config struct {
	Settings

	// Dir holds the Raft log and a few small files. It is created if missing. Nodes must not share it. The directory and the
	// node's state database belong together: if either is lost, wipe both.
	Dir string

	// Name is the node's name in the Raft configuration. It never changes. Raft identifies nodes by name, so that a node's
	// address may change.
	Name string

	// Pipeline is how many batches of writes may be in flight at once. The leader fills one more batch meanwhile.
	Pipeline int `default:"4"`

	// BatchCommands and BatchBytes bound one batch, and so each Raft entry. They default to state.MaxCommands
	// and state.MaxBatchBytes, and must not exceed them.
	BatchCommands, BatchBytes int

	// ProposeTimeout is how long a write waits for its outcome before it fails as Unavailable, unless its context has an earlier
	// deadline. It also bounds the wait of a linearizable read (reads.ReadIndex).
	ProposeTimeout time.Duration `default:"10s"`

	// LeaseTimeout is how long a leader keeps leading without hearing from a majority. It is at most ElectionTimeout. If it
	// exceeds MaxLeaseTimeout, a cluster of several voters serves no bounded reads. A sole voter waits for neither timeout at
	// startup.
	LeaseTimeout time.Duration

	// The state is flushed after FlushInterval, or once FlushBytes of entries have been applied. That bounds the replay after a
	// crash: the state has no write-ahead log of its own, so unflushed entries are applied again from the Raft log.
	FlushInterval time.Duration `default:"10s"`
	FlushBytes    int64         `default:"16MiB" setting:"size"`

	// ScrubEvery is the minimum time between two passes of the periodic erasure scrub, which removes erased data from the files.
	// Raft entries younger than ScrubEvery stay in the Raft log, as far as LogBytes allows. If ScrubEvery is 0, only
	// Cluster.ScrubErasedData removes erased data.
	ScrubEvery time.Duration

	// EraseWithin is the deadline for removing erased data from the files. Its minimum and default are three times ScrubEvery.
	EraseWithin time.Duration

	// RewriteEvery is the maximum time between two scrub passes, however large the state. It must be at least ScrubEvery. Its
	// maximum and default are a third of EraseWithin.
	RewriteEvery time.Duration

	// LogStall is how long one write to the Raft log may take. A leader whose disk hangs still sends heartbeats, so no other node
	// would start an election. If there are other voters, the node therefore stops after LogStall (see Cluster.Done).
	LogStall time.Duration `default:"10s"`

	// TransferStall is how long Raft may reject writes because of a stuck leadership transfer. After that, the node stops,
	// because only a restart helps. Default: six times ElectionTimeout. Raft's own timeout for a transfer is one ElectionTimeout.
	TransferStall time.Duration

	// ReportWait is how long a voter may be out of contact with a majority before it counts as unable to lead. Default: ten times
	// ElectionTimeout, or the time for ten reports if that is longer.
	ReportWait time.Duration

	// FoundingWait is how long a node waits for a hello from an existing cluster before it bootstraps a new one. Default: five
	// times ElectionTimeout, and at least 2.5 s. That covers several rounds of hellos, and a second attempt to connect.
	FoundingWait time.Duration

	// Founded is true if the registry is known to exist. A node with Net and without data then waits to be admitted, and never
	// bootstraps a cluster.
	Founded bool

	// FoundingRequested reports whether an operator has asked this node to bootstrap the registry. If it is not nil, the node
	// bootstraps only while this function returns true on at least one founding member.
	FoundingRequested func() bool

	// ListBackups returns the names of the backup files, and may be nil. A voter calls it at startup, and is put on hold if a
	// backup is newer than its data. If a series is given, the function need only list the files of that series that are dated
	// after the given time.
	ListBackups func(ctx context.Context, series string, since time.Time) ([]string, error)

	// Runs records when this node was running. A backup dated within one of those periods, such as one that a test restore made,
	// is not evidence of lost writes. If Runs is nil, the node's data are not compared with its backups.
	Runs *lastbackup.UptimeHistory

	// LeaderWait is how long a write, a linearizable read, a change of members, a check or a backup waits for
	// a leader before it returns Unavailable. A dial that is in progress may take longer.
	LeaderWait time.Duration `default:"2s"`

	// Net connects this node to the others. If it is nil, this node runs alone, as the only voter.
	Net peerrpc.Network

	// NetFault returns a local fault that cuts this node off from the others, such as an expired certificate. Clients see the
	// error. It must not block. The default returns nil.
	NetFault func() error

	// Profile describes this node for Cluster.FetchNodeProfiles. It may be nil.
	Profile func() peerrpc.NodeProfile

	// Address is where the other nodes reach this node, host:port. It is needed with Net.
	Address string

	// Nodes are the founding members of the cluster. They are the same on all founders and at every start. When all founders
	// respond and none of them has data, they bootstrap a cluster. A node that is not a founder queries them to learn whether it
	// has been added. An address here takes precedence over the one in the Raft configuration.
	Nodes []peerrpc.Peer

	// Replica is true if this node never votes. It still serves reads.
	Replica bool

	// CompareEvery is how often a leader compares the states of all members.
	CompareEvery time.Duration `default:"1m"`

	// LogSigner signs the checkpoints of the registry's log. If it is nil, nothing is published while this node leads.
	LogSigner *logsigner.Signer

	// Witnesses returns the trust file that lists the witnesses to ask for cosignatures, or nil if there are none;
	// see logsigner.NewWitnessClient. It returns the same value until the list changes. Default: no witnesses.
	// QuorumWait is how long a checkpoint waits for a quorum of cosignatures.
	Witnesses  func(registry.Country) (*proof.Trust, http.RoundTripper)
	QuorumWait time.Duration

	// MaxUnsealed limits how many new log entries may accumulate while a checkpoint waits for cosignatures. At that limit, the
	// leader abandons the checkpoint and seals again, because a seal blocks writes while it adds all unsealed entries to the map.
	MaxUnsealed uint64 `default:"8192"`

	// Zone returns the root zone version that this node has verified, or zero if there is none. It also reports whether that zone
	// lists logKey. A leader records a zone version in the registry's log only if the zone lists that log's key. If Zone is nil,
	// the node follows no root zone.
	Zone func(logKey string) (v registry.ZoneVersion, admitted bool)

	// Version is the version of this node's software. Other nodes show it to operators.
	Version string

	// OnWait is called with an error that says what Open is waiting for. The error may have private details (errtext.AddPrivateDetails).
	// OnWait may be nil.
	OnWait func(what error)

	onEvent func(what string) // lets tests observe the message of each logged event

	event event.Reporter // set by Open

	// Clock is the source of registry time. Default: the clocks of this machine.
	Clock clock.Clocks

	// ClockRight is called with the reason why this machine's clock is suspect, and returns true if the clock is
	// right anyway. The default returns false: an operator has to confirm the clock (Cluster.ConfirmClock).
	ClockRight func(doubt string) bool

	// Disk measures and probes the file system of Dir. Default: that of this machine.
	Disk Disk

	// OpenLog opens the file of the Raft log, and the file that replaces it when erased data are removed.
	// Default: boltlog.Open.
	OpenLog func(path string) (raftlog.File, error)

	// StartRaft starts Raft on this node's stores. Default: the function StartRaft.
	StartRaft func(*raft.Config, raft.FSM, raft.LogStore, raft.StableStore, raft.SnapshotStore, raft.Transport) (*raft.Raft, error)
}

func (c Config) withDefaults() Config {
	c = settingtag.WithDefaults(c)
	c.QuorumWait = cmp.Or(c.QuorumWait, logsigner.QuorumTimeout)
	c.BatchCommands = cmp.Or(c.BatchCommands, state.MaxCommands)
	c.BatchBytes = cmp.Or(c.BatchBytes, state.MaxBatchBytes)

	// The defaults of the other timeouts depend on ElectionTimeout.
	c.LeaseTimeout = cmp.Or(c.LeaseTimeout, min(DefaultLeaseTimeout, c.ElectionTimeout))
	c.TransferStall = cmp.Or(c.TransferStall, 6*c.ElectionTimeout)
	c.ReportWait = cmp.Or(c.ReportWait, max(10*c.ElectionTimeout, 10*report.Interval))
	c.FoundingWait = cmp.Or(c.FoundingWait, max(5*c.ElectionTimeout, 2500*time.Millisecond))

	c.EraseWithin = cmp.Or(c.EraseWithin, 3*c.ScrubEvery)
	c.RewriteEvery = cmp.Or(c.RewriteEvery, c.EraseWithin/3)

	if c.OnWait == nil {
		c.OnWait = func(error) {}
	}
	if c.onEvent == nil {
		c.onEvent = func(string) {}
	}
	if c.NetFault == nil {
		c.NetFault = func() error { return nil }
	}
	if c.ClockRight == nil {
		c.ClockRight = func(string) bool { return false }
	}

	if c.OpenLog == nil {
		c.OpenLog = func(path string) (raftlog.File, error) {
			mappedBytes := 2 * c.LogBytes // large enough that Bolt rarely has to remap the file
			return boltlog.Open(path, boltlog.NewBoltOptions(mappedBytes))
		}
	}
	if c.StartRaft == nil {
		c.StartRaft = StartRaft
	}
	if c.Disk == nil {
		c.Disk = health.LocalDisk{}
	}
	if c.Clock == nil {
		c.Clock = clock.Machine{}
	}
	return c
}

// startupConfig returns the configuration for package startup, which runs before Raft.
func (c Config) startupConfig() startup.Config {
	return startup.Config{
		Dir: c.Dir, Name: c.Name, Address: c.Address, Version: c.Version, Nodes: c.Nodes, Replica: c.Replica, Net: c.Net,
		HeartbeatTimeout: c.ElectionTimeout, FoundingWait: c.FoundingWait, Founded: c.Founded, Clock: c.Clock,
		FoundingRequested: c.FoundingRequested,
		OnWait:            c.OnWait, OpenLog: c.OpenLog,
	}
}

// Validate returns an error if a field is wrong, or if two fields disagree. It applies the defaults first.
func (c Config) Validate() error {
	c = c.withDefaults()

	switch {
	case c.Dir == "":
		return fmt.Errorf("cluster: Dir is empty: expected the directory of the Raft log")
	case !peerrpc.IsValidNodeName(c.Name):
		return fmt.Errorf("cluster: Name %q: expected 1 to 63 of a-z, 0-9, . and -", c.Name)
	case c.LeaseTimeout > c.ElectionTimeout:
		return fmt.Errorf("cluster: LeaseTimeout %s is longer than ElectionTimeout %s", c.LeaseTimeout, c.ElectionTimeout)
	case c.LeaseTimeout < 5*time.Millisecond:
		return fmt.Errorf("cluster: LeaseTimeout %s: expected at least 5ms", c.LeaseTimeout)
	case c.Net == nil && len(c.Nodes) > 0:
		return fmt.Errorf("cluster: Nodes is set without Net, which is needed to reach them")
	case c.Net == nil && c.Replica:
		return fmt.Errorf("cluster: Config.Net is not set, but a replica needs it to reach the voters")
	case min(c.FlushBytes, c.LogBytes) < 0, min(c.FlushInterval, c.ProposeTimeout, c.LogStall, c.CompareEvery) < 0:
		return fmt.Errorf("cluster: durations and sizes must not be negative")
	case c.ScrubEvery < 0 || c.RewriteEvery < c.ScrubEvery || c.RewriteEvery > c.EraseWithin/3:
		return fmt.Errorf("cluster: expected 0 <= ScrubEvery (%s) <= RewriteEvery (%s) <= a third of EraseWithin (%s)",
			c.ScrubEvery, c.RewriteEvery, c.EraseWithin)
	}
	return c.validateNodes()
}

// validateNodes checks Address and Nodes, which matter only if Net is set.
func (c Config) validateNodes() error {
	if c.Net == nil {
		return nil
	}

	self := peerrpc.Peer{Name: c.Name, Address: c.Address}
	if err := self.Validate(); err != nil {
		return fmt.Errorf("cluster: Address: %w", err)
	}
	if err := ValidateFoundingMembers(c.Nodes, c.Name, c.Replica); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	return nil
}

// ValidateFoundingMembers validates a list of founding members (Config.Nodes) for the node called ownName.
func ValidateFoundingMembers(nodes []peerrpc.Peer, ownName string, isReplica bool) error {
	if len(nodes) == 0 {
		return errors.New("the setting 'node' is empty: list the founding members as NAME=HOST:PORT or, " +
			"on a node that joins later, some current members")
	}

	names := map[string]bool{}
	addresses := map[string]string{} // the name of the node at each address
	for _, p := range nodes {
		if err := p.Validate(); err != nil {
			return err
		}
		if names[p.Name] {
			return fmt.Errorf("in the setting 'node', the member %s is named twice", p.Name)
		}
		if other := addresses[p.Address]; other != "" {
			return fmt.Errorf("in the setting 'node', the members %s and %s are both at %s: each needs its own address",
				other, p.Name, p.Address)
		}
		names[p.Name] = true
		addresses[p.Address] = p.Name
	}

	if isReplica && names[ownName] {
		return fmt.Errorf("this node is set to be a replica, but %s is among the founding members in the setting 'node': "+
			"take it out of that list, and join it later", ownName)
	}
	return nil
}
