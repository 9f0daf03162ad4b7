package wire

import (
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// The paths of the admin API, which a node serves on its admin socket.
const (
	PathPolicy         = "/policy"
	PathClusterVersion = "/level"
	PathScrub          = "/scrub"
	PathLimits         = "/limits" // GET: LimitReport
	PathBackup         = "/backup"
	PathChanges        = "/changes" // GET: the applied Raft entries after an index
	PathCluster        = "/cluster" // GET: all members, as the leader knows them
	PathFound          = "/cluster/found"
	PathJoin           = "/cluster/join"
	PathRemove         = "/cluster/remove"
	PathTransfer       = "/cluster/transfer"
	PathCheck          = "/cluster/check"
	PathClock          = "/cluster/clock" // GET: the node's time; POST: confirm that it is correct
	PathOverrule       = "/cluster/overrule"

	PathHistories = "/histories" // GET: HistoryCheck
)

// Overrule overrides a witness's objection to the log.
type Overrule struct {
	Witness string `json:"witness"` // the witness's name in the trust file, or OverruleBackups
}

// OverruleBackups is a value for Overrule.Witness that names no witness. It lifts the hold on a voter that has found newer writes
// in its backup files than in its own data.
const OverruleBackups = "backups"

// Join adds a running node to the cluster. The node becomes a voter once it has caught up, unless it is a replica.
type Join struct {
	Address string `json:"address"` // the host:port at which the other nodes reach the new node
	Name    string `json:"name"`
	Replica bool   `json:"replica"` // join as a permanent non-voter
}

// Remove removes a member from the cluster.
type Remove struct {
	Name string `json:"name"`
}

// Transfer transfers leadership to another member.
type Transfer struct {
	To string `json:"to"` // the name of a voter; if empty, the voter with the most entries is chosen
}

// Check is a request to compare the states of all members.
type Check struct {
	Full bool `json:"full"` // also read all rows from disk
}

// Overview is the operator's view of the cluster, as known to the leader. If no leader responds, it is the
// queried node's view.
type Overview struct {
	Node           string `json:"node"`             // name of the node that answered
	Leader         string `json:"leader,omitempty"` // the leader's name; empty if no leader is known
	Term           uint64 `json:"term"`
	Commit         uint64 `json:"commit"` // the commit index, according to the node that answered
	ClusterVersion uint32 `json:"level"`

	// Removed says that the queried node is no longer a cluster member. The overview then has only that node's local view.
	Removed bool `json:"removed,omitempty"`

	Nodes []NodeStatus `json:"nodes"` // sorted by name

	// HealthFaults lists the faults of each unhealthy member, by member name.
	HealthFaults map[string][]HealthFault `json:"sicknesses,omitempty"`

	// Warnings lists the problems that the queried node has found. They concern the log, the witnesses, the root zone, or the
	// members' certificates and settings. SilentWitnesses names the witnesses whose cosignature is missing from that node's
	// published checkpoint.
	Warnings        []string `json:"warnings,omitempty"`
	SilentWitnesses []string `json:"silentWitnesses,omitempty"`

	// NoWitness repeats the warning that no witness is configured, if Warnings contains it.
	NoWitness string `json:"noWitness,omitempty"`

	// Notes are findings that may be intentional, or that are harmless by themselves.
	Notes []string `json:"notes,omitempty"`

	// Certificates describes the certificate that each member has loaded, by member name. It omits members that do not
	// respond.
	Certificates map[string]NodeCertificate `json:"certificates,omitempty"`

	// Country is the registry's country.
	Country string `json:"country,omitempty"`

	// PolicyVersion, AccreditationKeys and ServiceKeys come from the queried node's current policy.
	PolicyVersion     uint64         `json:"policyVersion,omitzero"`
	AccreditationKeys []jws.Multikey `json:"accreditationKeys,omitempty"`
	ServiceKeys       []jws.Multikey `json:"serviceKeys,omitempty"`

	Survival *Survival `json:"survival,omitempty"`

	// LastBackup and LastChanges are the newest full backup and the newest change file, according to the members that responded.
	// Each field is absent if no such file is known.
	LastBackup  *RecordedBackup `json:"lastBackup,omitempty"`
	LastChanges *RecordedBackup `json:"lastChanges,omitempty"`

	// LastRestore is absent unless the registry has started a new log after a restore or a recovery.
	LastRestore *RestoreLoss `json:"lastRestore,omitempty"`
}

// RecordedBackup says when a member last learned that one of its backups was verified and stored.
type RecordedBackup struct {
	Node string `json:"node"`
	Time Time   `json:"time"`
}

// RestoreLoss reports how many entries of the previous log were lost in the last restore or recovery.
type RestoreLoss struct {
	Log string `json:"log"` // origin of the previous log

	// Witness names the witness that saw the most entries of the previous log. Lost is the number of entries that this witness
	// cosigned beyond the last entry known to have survived. The count includes seals. Both fields are absent if no witness knows
	// where the previous log ended.
	Lost    *int64 `json:"lost,omitempty"`
	Witness string `json:"witness,omitempty"`
}

// WarningNoWitness appears in Overview.Warnings if a registry runs without witnesses. That is a valid choice, not a fault.
const WarningNoWitness = "no witness is configured"

// CheckNoWitness is the name of the /readyz check that reports WarningNoWitness.
const CheckNoWitness = "no-witness"

// Survival says whether clients could still write and get proofs after the loss of any one machine.
type Survival struct {
	Survives bool   `json:"survives"`
	Detail   string `json:"detail,omitempty"` // why the cluster would not survive, or what could not be checked
}

// NodeStatus is one member of the cluster. Fields that the member has not reported are zero.
type NodeStatus struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`
	Replica bool   `json:"replica,omitempty"` // a permanent non-voter
	Leader  bool   `json:"leader,omitempty"`

	// Heard is the time since the leader last heard from the member, in milliseconds. It is absent if the
	// leader has not heard from the member since the election.
	Heard *int64 `json:"heardMillis,omitempty"`

	Applied  uint64 `json:"applied"`  // index of the last entry that the member has applied
	Durable  uint64 `json:"durable"`  // index of the last entry that is durable in the member's state
	Last     uint64 `json:"last"`     // index of the last entry in the member's Raft log
	LastTerm uint64 `json:"lastTerm"` // term of the last entry; a Raft log with a higher term is newer
	Lag      uint64 `json:"lag"`      // entries between the leader's commit index and Applied

	// ClockOffset is how far the member's clock is ahead of the leader's, in milliseconds.
	ClockOffset int64 `json:"clockOffsetMillis"`

	// ClockDoubt says why the member's clock is suspect, or is empty. A node with a suspect clock writes nothing. A leader with a
	// suspect clock transfers leadership if another voter can take over.
	ClockDoubt string `json:"clockDoubt,omitempty"`

	// Unreachable says why calls to the member fail. The caller is the leader, or the queried node if there is no leader.
	Unreachable string `json:"unreachable,omitempty"`

	// Lacks is set if a joining member has caught up but cannot become a voter. It is the fault that prevents the promotion.
	Lacks HealthFault `json:"lacks,omitzero"`

	MaxClusterVersion uint32 `json:"maxLevel"` // highest cluster version that the member's release supports
	Version           string `json:"version"`  // version of the member's software
	Healthy           bool   `json:"healthy"`  // the member is caught up, has no faults, and recently contacted a leader

	// Release is the member's release number, such as 0.22.0. It is a separate field because Version lacks that number in a build
	// from source. Members that run older software omit Release.
	Release string `json:"release,omitempty"`

	Stale bool `json:"stale,omitzero"` // the member refuses lookups, because its data may be too old

	// Fitness is the worst grade among the member's Overview.HealthFaults, or Fit if it has none.
	Fitness Fitness `json:"fitness,omitempty"`

	// Differs says that the member's state differed from the majority's state when the leader last compared them. If there was no
	// majority, the leader's state was the reference.
	Differs bool `json:"differs,omitempty"`
}

// CheckReport compares the state of all members at one index.
type CheckReport struct {
	Index uint64 `json:"index"`
	// Equal means that all members returned the same hash. If Check.Full was set, their rows also match that hash.
	Equal bool        `json:"equal"`
	Full  bool        `json:"full"`
	Nodes []NodeCheck `json:"nodes"` // sorted by name
}

// HistoryCheck is the result of verifying a node's stored histories as a client would. It skips records whose only
// operation is a create, and records whose history is erased.
type HistoryCheck struct {
	Verified     int64 `json:"verified"`
	Unverifiable int64 `json:"unverifiable"` // records that clients reject
	Unchecked    int64 `json:"unchecked"`    // records that the node could not check in full

	FirstBadEntry Time `json:"firstBadEntry,omitzero"` // registry time of the earliest invalid entry
	// Incomplete says why the check ended early. The remaining records were not checked either.
	Incomplete string `json:"incomplete,omitzero"`
	Next       string `json:"next,omitzero"` // the next call's "after" parameter; empty on the last page
}

// Add adds the counts of another HistoryCheck to c, and keeps the earlier FirstBadEntry.
func (c *HistoryCheck) Add(other HistoryCheck) {
	c.Verified += other.Verified
	c.Unverifiable += other.Unverifiable
	c.Unchecked += other.Unchecked
	if other.FirstBadEntry != 0 && (c.FirstBadEntry == 0 || other.FirstBadEntry < c.FirstBadEntry) {
		c.FirstBadEntry = other.FirstBadEntry
	}
}

// NodeCheck is one member's result in a CheckReport.
type NodeCheck struct {
	Name string `json:"name"`
	Hash string `json:"hash,omitempty"` // in hexadecimal; empty if the member returned no hash
	// Problem says why there is no hash, how the hash differs, or what a scan of the rows found.
	Problem string `json:"problem,omitempty"`
}

// ClockReport describes a node's clock, and the log entries whose timestamps are ahead of that clock.
type ClockReport struct {
	Node string    `json:"node"`
	Time time.Time `json:"time"` // according to the node's clock
	// Doubt says why the clock may be wrong. While Doubt is set, the node writes nothing.
	Doubt string `json:"doubt,omitempty"`
	// Ahead is how far registry time is ahead of the node's clock, in milliseconds. A difference of up to 5 s is reported as 0.
	Ahead int64 `json:"aheadMillis,omitempty"`

	// Written lists the first log entries that are dated more than 5 s ahead of the node's clock. Count is the total number of
	// such entries.
	Written []Event `json:"written,omitempty"`
	Count   uint64  `json:"count,omitempty"`
}

// NodeCertificate describes the certificate with which a node authenticates to its peers, and the CAs that it trusts. Each
// certificate is identified by its SHA-256 fingerprint, in hex.
type NodeCertificate struct {
	Fingerprint string   `json:"fingerprint"`
	Expires     string   `json:"expires"` // the earliest expiry in the certificate chain, in RFC 3339 format
	Authority   string   `json:"authority"`
	Trusted     []string `json:"trusted"` // sorted
}

// LimitReport lists the clients that have used more than 90% of a rate limit at one node. A client is given as a network in CIDR
// notation, or as "unknown" if its address cannot be read.
type LimitReport struct {
	Requests  []string `json:"requests"`  // near the requests-per-second limit
	Creations []string `json:"creations"` // near the creations-per-hour limit
	Networks  []string `json:"networks"`  // near the creations-by-network limit
}
