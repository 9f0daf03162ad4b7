package health

import (
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/registry/wire"
)

const (
	// SampleInterval is how often the Monitor samples the progress of the storage and of replication.
	SampleInterval = 500 * time.Millisecond

	// ProbeInterval is how often the disk and the other voters are probed.
	ProbeInterval = time.Second
)

// A Check is a health check that another package runs.
type Check interface {
	// Fault returns the error from the latest check, or nil if it passed. It must not block.
	Fault() error
}

// ReplicationCheck fails when a leader's entries do not reach a majority.
type ReplicationCheck interface {
	Check
	// CheckForStall updates the result of Fault.
	CheckForStall()
}

// SignerCheck fails when the node cannot sign the registry's transparency log.
type SignerCheck interface {
	Check
	// IsSlow reports whether signing is slow now, even if that is not a fault yet.
	IsSlow() bool
}

// Monitor combines all health checks of this node into one Assessment. It only reads results that the checks have stored,
// so it never waits for the disk, another node or Raft. It is safe for concurrent use.
type Monitor struct {
	Name  string // this node's name
	Life  *lifecycle.Lifetime
	Event event.Reporter

	IsRemoved func() bool // reports whether this node has learned that it was removed from the cluster

	Contacts    *ConnectivityCheck
	Clocks      *Clocks
	Storage     *StorageCheck
	Replication ReplicationCheck
	Backlog     Check // fails when committed entries stay unapplied
	Signer      SignerCheck
	Witnesses   Check // fails when this node is cut off from the external servers that cosign the transparency log

	mu   sync.Mutex
	past map[wire.Ability]pastFailure
}

// LatestCheckResults returns the latest result of every check. Each check tests one ability that a leader needs. The check's
// grade says whether a failure leaves the node impaired or unable to lead. For each ability, the checks with the worse grade come
// first.
//
// Most failures linger: after such a failure clears, the node stays impaired for a few seconds, because one good probe does not
// prove that the fault is over. Clock and backlog failures do not linger, because they are measured directly.
func (m *Monitor) LatestCheckResults() []CheckResult {
	return []CheckResult{
		{Ability: wire.AbilityNetwork, grade: wire.Unable, err: m.Contacts.Fault(), lingers: true},
		{Ability: wire.AbilityNetwork, grade: wire.Unable, err: m.Replication.Fault(), lingers: true},
		{Ability: wire.AbilityClock, grade: wire.Unable, err: m.Clocks.Fault()},
		{Ability: wire.AbilityStore, grade: wire.Unable, err: m.Storage.checkWritable(), lingers: true},
		{Ability: wire.AbilityStore, grade: wire.Unable, err: m.Backlog.Fault(), backlog: true},
		{Ability: wire.AbilityStore, grade: wire.Impaired, err: m.Storage.checkSpeed(), lingers: true},
		{Ability: wire.AbilitySign, grade: wire.Impaired, err: m.Signer.Fault(), lingers: true},
		{Ability: wire.AbilityPublish, grade: wire.Impaired, err: m.Witnesses.Fault(), lingers: true},
	}
}

// AssessHealth returns the current health of this node.
func (m *Monitor) AssessHealth() Assessment {
	results := m.LatestCheckResults()

	m.mu.Lock()
	defer m.mu.Unlock()

	now := time.Now()
	if m.past == nil {
		m.past = make(map[wire.Ability]pastFailure)
	}
	for _, r := range firstFailures(results) {
		if r.lingers {
			m.past[r.Ability] = pastFailure{err: r.err, at: now}
		}
	}
	return assess(results, m.past, now)
}

// SlowAbilities returns the abilities that are currently slow, even if not yet for long enough to be a fault.
func (m *Monitor) SlowAbilities() []wire.Ability {
	var abilities []wire.Ability
	if m.Storage.slow() {
		abilities = append(abilities, wire.AbilityStore)
	}
	if m.Signer.IsSlow() {
		abilities = append(abilities, wire.AbilitySign)
	}
	return abilities
}

// Run samples the checks, and logs each fault when it begins and ends. It returns when the node closes.
func (m *Monitor) Run() {
	log := faultLog{name: m.Name, event: m.Event}
	m.Life.RepeatUntilClosing(SampleInterval, func() {
		m.Storage.sample()
		m.Replication.CheckForStall()

		// The local clock check (clock.Monitor) logs its own warnings, so this loop does not log a new clock fault while that
		// check fails. A clock fault that this loop has already logged must stay in the list, however. If it were removed, the
		// loop would wrongly log a recovery.
		//
		// Check the backlog both before and after AssessHealth, because the backlog can clear while AssessHealth runs.
		behind := m.Backlog.Fault() != nil
		faults := m.AssessHealth().AllFaults()
		if m.Clocks.CheckWallClock(CheckAsAnyRole) != nil && !log.faults.Affect(wire.AbilityClock) {
			faults = slices.DeleteFunc(faults, func(f wire.HealthFault) bool { return f.Ability == wire.AbilityClock })
		}

		// Log no faults on a removed node. Its peers are expected to reject its calls, and the removal has already been logged.
		if m.IsRemoved() {
			return
		}
		onlyBehind := (behind || m.Backlog.Fault() != nil) && m.Storage.checkWritable() == nil
		log.update(faults, onlyBehind, time.Now())
	})
}
