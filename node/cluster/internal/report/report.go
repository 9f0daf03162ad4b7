// Package report defines the status report that each node sends to its leader, and the table in which the leader keeps the
// latest report of each node.
//
// The leader uses the reports to compare clocks, to promote and remove members, and to show the cluster's status.
package report

import (
	"maps"
	"sync"
	"time"

	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

const (
	// Interval is how often a node reports to its leader.
	Interval = 200 * time.Millisecond

	// MaxAge is how long the leader trusts the Clock and MaxClusterVersion of a report.
	MaxAge = 3 * time.Second
)

// Report is the status of one node. It is the request of peerrpc.MethodFollowerReport, so the CBOR keys are a wire format.
type Report struct {
	Term              uint64          `cbor:"1,keyasint"`
	Applied           uint64          `cbor:"2,keyasint"`
	DurableIndex      uint64          `cbor:"3,keyasint"` // index up to which the state is flushed to disk
	LastIndex         uint64          `cbor:"4,keyasint"` // index of the last Raft entry, stored or applied
	LastTerm          uint64          `cbor:"5,keyasint"` // term of that entry
	Clock             registry.Millis `cbor:"6,keyasint"` // the node's wall clock
	MaxClusterVersion uint32          `cbor:"7,keyasint"` // highest cluster version that the node's release supports
	Version           string          `cbor:"8,keyasint"`
	Replica           bool            `cbor:"9,keyasint"`
	// Reach is the node's last applied entry. It is used to detect a later rollback of the node's data.
	Reach           startup.HighWaterMark `cbor:"10,keyasint"`
	ProcessID       uint64                `cbor:"11,keyasint"`           // reveals when two processes use the same node name
	ClockWarning    string                `cbor:"12,keyasint,omitempty"` // why the node's clock may be wrong
	UnloggedEntries uint64                `cbor:"13,keyasint,omitempty"` // log entries that are not yet in the node's Merkle tree

	Health        wire.Fitness       `cbor:"14,keyasint,omitempty"` // the node's overall health
	Faults        []wire.HealthFault `cbor:"15,keyasint,omitempty"`
	Recovered     bool               `cbor:"16,keyasint,omitempty"` // every fault in Faults has just ended
	SlowAbilities []wire.Ability     `cbor:"17,keyasint,omitempty"` // abilities that are slow, but may not be faults yet

	// Settings lists the optional settings that this node has and that a leader needs.
	Settings []string `cbor:"20,keyasint"`

	// KeepFrom is the first Raft entry that a receiver of this node's snapshots still needs, or 0.
	KeepFrom uint64 `cbor:"21,keyasint,omitempty"`

	// RefusesSnapshot is set if the node lacks the disk space to catch up. Faults has the details.
	RefusesSnapshot bool `cbor:"22,keyasint,omitempty"`

	Stale      bool `cbor:"23,keyasint,omitempty"` // the node's state may be too old for bounded reads
	OnlyBehind bool `cbor:"24,keyasint,omitempty"` // the node's only storage fault is a backlog of unapplied entries
}

// ReceivedReport is a Report as the leader received it.
type ReceivedReport struct {
	Report
	At         time.Time     // when the report arrived
	LeaderTerm uint64        // the leader's term when the report arrived
	ClockAhead time.Duration // how far the sender's clock was ahead of the leader's
	Skew       time.Duration // the leader's wall clock minus its monotonic clock, on arrival
}

// LatestReports holds the latest report of each node. It is safe for concurrent use. The zero value is an empty table.
type LatestReports struct {
	mu        sync.Mutex
	latest    map[string]ReceivedReport
	forgotten map[string]time.Time // when Forget was last called for each node
}

func (t *LatestReports) Put(nodeName string, received ReceivedReport) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.latest == nil {
		t.latest = make(map[string]ReceivedReport)
	}
	t.latest[nodeName] = received
}

// Forget drops the report of a node that has lost its data, and restarts the node's ReportingDuration timer.
func (t *LatestReports) Forget(nodeName string) {
	t.mu.Lock()
	defer t.mu.Unlock()

	delete(t.latest, nodeName)
	if t.forgotten == nil {
		t.forgotten = make(map[string]time.Time)
	}
	t.forgotten[nodeName] = time.Now()
}

// ReportingDuration returns how long a node has been reporting: the time from the last call of Forget for that node to the node's
// latest report. The result is 0 if there is no report, and very long if Forget was never called for the node.
func (t *LatestReports) ReportingDuration(nodeName string) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()

	r, ok := t.latest[nodeName]
	if !ok {
		return 0
	}
	return r.At.Sub(t.forgotten[nodeName])
}

// All returns a copy of the table, by node name.
func (t *LatestReports) All() map[string]ReceivedReport {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.latest)
}
