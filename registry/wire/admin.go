package wire

import "time"

// The paths of the operator's calls. A node serves them at an address of their own (DESIGN 12).
const (
	PathPolicy   = "/policy"
	PathLevel    = "/level"
	PathScrub    = "/scrub"
	PathLimits   = "/limits" // GET: LimitReport
	PathBackup   = "/backup"
	PathChanges  = "/changes" // GET: the applied Raft entries after an index
	PathCluster  = "/cluster" // GET: all members, as the leader knows them
	PathFound    = "/cluster/found"
	PathJoin     = "/cluster/join"
	PathRemove   = "/cluster/remove"
	PathTransfer = "/cluster/transfer"
	PathCheck    = "/cluster/check"
	PathClock    = "/cluster/clock" // GET: the time on this node; POST: confirms it
	PathOverrule = "/cluster/overrule"

	PathHistories = "/histories" // GET: HistoryCheck
)

// Overrule sets aside the objection of a witness to the log.
type Overrule struct {
	Witness string `json:"witness"` // name in the trust file
}

// Join makes a running node a member. It becomes a voter once it has caught up, unless it is a replica.
type Join struct {
	Address string `json:"address"` // host:port where the other nodes reach it
	Name    string `json:"name"`
	Replica bool   `json:"replica"` // it never votes
}

// Remove takes a member out of the cluster.
type Remove struct {
	Name string `json:"name"`
}

// Transfer lets another member lead.
type Transfer struct {
	To string `json:"to"` // a voter; if empty, the one with the most entries
}

// Check compares the states of all members.
type Check struct {
	Full bool `json:"full"` // also read all rows from disk
}

// Overview is what an operator sees of the whole cluster, as its leader knows it. If no leader answers, it is
// what the asked node knows.
type Overview struct {
	Node   string `json:"node"`             // name of the node that answered
	Leader string `json:"leader,omitempty"` // name; empty if no leader is known
	Term   uint64 `json:"term"`
	Commit uint64 `json:"commit"` // commit index that Node knows
	Level  uint32 `json:"level"`  // level of the state (DESIGN 8)

	// Removed says that Node is no longer a member. Node then tells only what it knows by itself.
	Removed bool `json:"removed,omitempty"`

	Nodes []NodeStatus `json:"nodes"` // by name

	// Sicknesses says why members are not fit, by their names.
	Sicknesses map[string][]Sickness `json:"sicknesses,omitempty"`

	// Warnings says what the asked node finds wrong with the log, the witnesses, the root zone, and the members'
	// certificates and settings.
	// SilentWitnesses names those whose cosignature its published checkpoint lacks.
	Warnings        []string `json:"warnings,omitempty"`
	SilentWitnesses []string `json:"silentWitnesses,omitempty"`

	// Notes are findings that may be intended, or that do no harm by themselves.
	Notes []string `json:"notes,omitempty"`

	// Certificates says what the members have loaded, by their names. It lacks members that do not answer, or that run an
	// earlier release.
	Certificates map[string]NodeCertificate `json:"certificates,omitempty"`

	// Country is that of the registry. It is absent from the answer of an earlier release.
	Country string `json:"country,omitempty"`

	// Survival is absent from the answer of an earlier release.
	Survival *Survival `json:"survival,omitempty"`
}

// WarningNoWitness is among the Overview.Warnings of a registry that runs without witnesses. That is a choice, and no fault.
const WarningNoWitness = "no witness is configured"

// Survival says whether clients could still write and get proofs after the loss of any one machine.
type Survival struct {
	Survives bool   `json:"survives"`
	Detail   string `json:"detail,omitempty"` // why not; or else what could not be checked
}

// NodeStatus is one member of the cluster. Fields that the member has not reported are zero.
type NodeStatus struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`
	Replica bool   `json:"replica,omitempty"` // it never votes
	Leader  bool   `json:"leader,omitempty"`

	// Heard is how long ago the leader last heard from it, in milliseconds. It is absent if the leader has
	// not heard from it since it was elected.
	Heard *int64 `json:"heardMillis,omitempty"`

	Applied  uint64 `json:"applied"`  // index of the last entry that its state shows
	Durable  uint64 `json:"durable"`  // index of the last entry that is durable in its state
	Last     uint64 `json:"last"`     // index of the last log entry
	LastTerm uint64 `json:"lastTerm"` // Raft term of that entry; a log with a higher one is newer
	Lag      uint64 `json:"lag"`      // entries between the leader's commit index and Applied

	// ClockOffset is how far its clock is ahead of the leader's, in milliseconds.
	ClockOffset int64 `json:"clockOffsetMillis"`

	// ClockDoubt says why its clock may be wrong. The node then writes nothing. If it leads, it hands
	// leadership over, unless no other voter can take it. ClockDoubt is empty if there is no doubt.
	ClockDoubt string `json:"clockDoubt,omitempty"`

	// Unreachable says why calls to it fail: the leader's, or else those of the asked node.
	Unreachable string `json:"unreachable,omitempty"`

	// Lacks is why a joining member gets no vote although it has caught up.
	Lacks Sickness `json:"lacks,omitzero"`

	MaxLevel uint32 `json:"maxLevel"` // newest level that its release knows (DESIGN 8)
	Version  string `json:"version"`  // version of its software
	Healthy  bool   `json:"healthy"`  // a leader heard from it lately, it has caught up, and it has no sickness

	// Fitness is that of the worst of its Overview.Sicknesses, or Fit if it has none.
	Fitness Fitness `json:"fitness,omitempty"`

	// Differs says that its state differed when the leader last compared the members' states: from that of
	// the majority, or from the leader's if there was no majority.
	Differs bool `json:"differs,omitempty"`
}

// CheckReport compares the state of all members at one index (DESIGN 8).
type CheckReport struct {
	Index uint64      `json:"index"`
	Equal bool        `json:"equal"` // all answered with the same hash; with Full, their rows agree with it
	Full  bool        `json:"full"`
	Nodes []NodeCheck `json:"nodes"` // by name
}

// HistoryCheck is the result of verifying a node's stored histories as a client would. It leaves out the records that were
// only created, and those whose history is erased.
type HistoryCheck struct {
	Verified     int64 `json:"verified"`
	Unverifiable int64 `json:"unverifiable"` // records that clients refuse
	Unchecked    int64 `json:"unchecked"`    // records that the node could not check in full

	FirstBadEntry Time   `json:"firstBadEntry,omitzero"` // registry time of the earliest invalid entry
	Incomplete    string `json:"incomplete,omitzero"`    // why the check ended early; the other records are unchecked too
	Next          string `json:"next,omitzero"`          // the parameter "after" of the next call; empty at the end
}

// Add adds the counts of part to c, and keeps the earlier FirstBadEntry.
func (c *HistoryCheck) Add(part HistoryCheck) {
	c.Verified += part.Verified
	c.Unverifiable += part.Unverifiable
	c.Unchecked += part.Unchecked
	if part.FirstBadEntry != 0 && (c.FirstBadEntry == 0 || part.FirstBadEntry < c.FirstBadEntry) {
		c.FirstBadEntry = part.FirstBadEntry
	}
}

// NodeCheck is one member's part in a CheckReport.
type NodeCheck struct {
	Name string `json:"name"`
	Hash string `json:"hash,omitempty"` // hexadecimal; empty if there is none
	// Problem says why there is no hash, how it differs, or what a scan of the rows found.
	Problem string `json:"problem,omitempty"`
}

// ClockReport describes the clock of a node's machine, and the journal entries that are dated later than it.
type ClockReport struct {
	Node  string    `json:"node"`
	Time  time.Time `json:"time"`                  // by its clock
	Doubt string    `json:"doubt,omitempty"`       // why the clock may be wrong: the node then writes nothing
	Ahead int64     `json:"aheadMillis,omitempty"` // how far registry time is ahead of the clock; 0 up to 5 s

	// Written has the first journal entries whose time is later than the node's clock by more than 5 s
	// (DESIGN 6, rule 5). Count is the number of all such entries.
	Written []Event `json:"written,omitempty"`
	Count   uint64  `json:"count,omitempty"`
}

// NodeCertificate describes the certificate with which a node identifies itself to the others, and the authorities that it
// trusts. Each certificate is named by its SHA-256 fingerprint, in hex.
type NodeCertificate struct {
	Fingerprint string   `json:"fingerprint"`
	Expires     string   `json:"expires"` // RFC 3339; of the first certificate in its chain to expire
	Authority   string   `json:"authority"`
	Trusted     []string `json:"trusted"` // sorted
}

// LimitReport lists the clients that have less than a tenth of a rate limit left at one node. Each is a network in CIDR
// notation, or "unknown" for the clients whose address cannot be read.
type LimitReport struct {
	Requests  []string `json:"requests"`  // of requests-per-second
	Creations []string `json:"creations"` // of creations-per-hour
	Networks  []string `json:"networks"`  // of creations-by-network
}
