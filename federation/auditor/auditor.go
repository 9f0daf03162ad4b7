// Package auditor follows the transparency log of a registry. The log is a Merkle tree with one leaf for each change. The auditor
// replays every leaf to check that the registry has obeyed the rules. Package audit implements those rules. This package fetches
// and stores the leaves, and stores the evidence if the registry breaks a rule. A witness only checks that the log is
// append-only. It becomes an auditor by calling [Auditor.AuditCheckpoint] before it cosigns.
//
// A checkpoint is the log's origin (its name), size and root hash, signed by the registry. The last leaf of each checkpoint is a
// seal: a leaf that records the time and the root hash of the registry's map.
//
// A leaf is validated only after it is proved to be in a signed log. A broken node or an attacker on the network can delay the
// auditor, but cannot forge that proof, and so cannot make the auditor accuse the registry.
//
// Each log has a directory, as in package witness:
//
//	leaves       all leaves, 82 bytes each
//	audited      how many leaves were validated, their root, and the largest checkpoint seen
//	state/       the result of replaying those leaves; only a cache (package auditstore)
//	suspicion    a rule violation that is not confirmed yet; it blocks all approvals meanwhile
//	*.evidence   proof of misbehaviour; any such file except clock.evidence blocks all further approvals
//
// New leaves are written first, then the file "audited", and then the state. After a crash, the state may therefore be older
// than the other files, but never newer. At startup, the auditor replays the leaves that the state lacks. It rebuilds a state
// that is ahead or damaged.
//
// Start reading at Auditor.AuditCheckpoint. mirror.go validates new leaves, and download.go fetches them. load.go opens or
// rebuilds the state, suspicion.go confirms a rule violation, and rewind.go follows a restore. tail.go repairs the newest stored
// leaves, and recheck.go repairs the older ones.
package auditor

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/federation/auditor/auditstore"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

type Config struct {
	Data  string           // data directory; only one Auditor at a time may use it
	Trust *proof.Trust     // must list the log's key
	Nodes []*client.Client // nodes of one registry; at least one of them must serve the signed log
	Now   func() time.Time

	Log    *slog.Logger             // optional; receives warnings about damage to the auditor's own files
	Budget *auditstore.MemoryBudget // optional memory budget, shared by all auditors in a process
}

// Auditor audits the log of one registry. After a restore from a backup, the registry starts a new log with a higher timeline
// number, and the Auditor switches to that log. It is safe for concurrent use.
type Auditor struct {
	config   Config
	fs       vfs.FS
	registry atomic.Pointer[registryConfig]
	status   status

	closing   chan struct{} // closed by Close
	closeOnce sync.Once

	lock      chan struct{}      // a lock, held while a job runs; guards the fields below
	mirrors   map[string]*mirror // by origin
	preferred int                // index of the node to try first, modulo the number of nodes
}

// The type status holds the state that an Auditor shares with its mirrors. Its fields are atomic, so it needs no lock.
type status struct {
	progress       atomic.Pointer[AuditProgress]
	timelineNumber atomic.Uint64 // timeline number of the registry's newest published log
	settled        atomic.Bool   // true once every suspicion found on disk has been confirmed or dismissed
}

// registryConfig is the part of Config that SetTrustAndNodes can replace.
type registryConfig struct {
	trust *proof.Trust
	nodes []*client.Client
}

// AuditProgress describes how much of a log has been audited.
type AuditProgress struct {
	Origin   string    `json:"origin"`
	Audited  int64     `json:"audited"`  // number of audited leaves
	Size     int64     `json:"size"`     // size of the largest checkpoint seen
	Subjects int       `json:"subjects"` // number of distinct subjects (records, strands and so on) in the log
	Time     wire.Time `json:"time"`     // time of the last audited leaf

	Activity  MaintenanceTask `json:"-"`
	Rechecked int64           `json:"-"` // leaves read so far by the current pass of RecheckStoredLeaves
}

// MaintenanceTask identifies a long-running operation on the auditor's local state. The auditor approves no checkpoint while such
// a task runs. The zero value means that none is running.
type MaintenanceTask int

const (
	Replaying  MaintenanceTask = iota + 1 // loading, rebuilding or rewinding the state
	Confirming                            // rebuilding the state to confirm a suspected rule violation
)

// MisbehaviourError is the error for a log that has provably misbehaved. Its kind is Unverifiable.
type MisbehaviourError struct {
	Detail   string
	Evidence string // path of the evidence file
	// Final is true if the log will never be approved again. It is false if the only fault is the registry's clock.
	Final bool
}

func (f *MisbehaviourError) Error() string { return f.Detail }

// Unwrap returns registry.Unverifiable, for errors.Is.
func (f *MisbehaviourError) Unwrap() error { return registry.Unverifiable }

// New returns an Auditor. It does no I/O.
func New(c Config) *Auditor {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Budget == nil {
		c.Budget = new(auditstore.MemoryBudget)
	}

	a := &Auditor{
		config: c, fs: vfs.Default, closing: make(chan struct{}), lock: make(chan struct{}, 1), mirrors: map[string]*mirror{},
	}
	a.SetTrustAndNodes(c.Trust, c.Nodes)
	a.status.progress.Store(new(AuditProgress))
	return a
}

// SetTrustAndNodes replaces Config.Trust and Config.Nodes.
func (a *Auditor) SetTrustAndNodes(trust *proof.Trust, nodes []*client.Client) {
	a.registry.Store(&registryConfig{trust, nodes})
}

// Close interrupts any background work, flushes the state to disk, and closes the files. It must not be called concurrently with
// other methods.
func (a *Auditor) Close() (err error) {
	a.closeOnce.Do(func() { close(a.closing) })
	a.lock <- struct{}{}
	defer func() { <-a.lock }()

	for origin := range a.mirrors {
		err = errors.Join(err, a.closeMirror(origin))
	}
	return err
}

// Progress returns the progress of the latest audit. It is zero before the first.
func (a *Auditor) Progress() AuditProgress { return *a.status.progress.Load() }

// AuditPublishedCheckpoints fetches each node's published checkpoint, and audits them from oldest to newest. It stops at a
// MisbehaviourError whose Final field is set, and otherwise returns the result for the newest checkpoint. Before contacting any
// node, it confirms or dismisses any stored suspicion of a rule violation.
func (a *Auditor) AuditPublishedCheckpoints(ctx context.Context) error {
	if !a.status.settled.Load() {
		if err := a.exclusively(ctx, a.settleSuspicions); err != nil {
			return err
		}
	}

	nodes := a.registry.Load().nodes
	all := make([]proof.Checkpoint, len(nodes))
	errs := make([]error, len(nodes))
	var work sync.WaitGroup
	for i, node := range nodes {
		work.Go(func() { all[i], errs[i] = a.published(ctx, node) })
	}
	work.Wait()

	slices.SortFunc(all, func(x, y proof.Checkpoint) int {
		return cmp.Or(cmp.Compare(x.Epoch, y.Epoch), cmp.Compare(x.Size, y.Size))
	})
	all = slices.Compact(all)
	all = slices.DeleteFunc(all, func(c proof.Checkpoint) bool { return c.Note == "" }) // drop the results of nodes that failed

	err := errs[0] // returned if every node has failed
	for _, c := range all {
		a.status.timelineNumber.Store(all[len(all)-1].Epoch) // from here on, AuditCheckpoint rejects older timelines
		err = a.AuditCheckpoint(ctx, c.Note)
		if f, found := errors.AsType[*MisbehaviourError](err); found && f.Final {
			break
		}
	}
	return err
}

// The method published fetches a node's published checkpoint, including its cosignatures, and verifies the log's signature.
func (a *Auditor) published(ctx context.Context, node *client.Client) (c proof.Checkpoint, err error) {
	signed, err := node.Checkpoint(ctx)
	// Report every failed request as Unavailable, because an error from one node must not end the audit.
	if err != nil {
		return c, registry.Errorf(registry.Unavailable, "cannot fetch the checkpoint: %v", err)
	}
	if c, err = a.registry.Load().trust.Open(signed); err != nil {
		return c, registry.Errorf(registry.Unverifiable, "node %s: %v", outbound.RedactURL(node.Base()), err)
	}
	c.Note = signed
	return c, nil
}

// AuditCheckpoint returns nil if the log obeys all rules up to a signed checkpoint, and the checkpoint's seal is within
// proof.MaxSkew of this machine's clock. If ctx ends, the progress so far is kept, and any replay of the local state continues in
// the background.
//
// The error may be a *MisbehaviourError, audit.ErrUnknownType or a disk error. Any other error has one of three kinds.
// Unverifiable means a wrong signature or time. Unavailable means that the registry does not serve the signed log. Invalid means
// that the auditor's own files are corrupt.
func (a *Auditor) AuditCheckpoint(ctx context.Context, signedCheckpoint string) error {
	receivedAt := a.config.Now()
	c, err := a.registry.Load().trust.Open(signedCheckpoint) // verifies the log's signature
	if err == nil {
		// ParseCheckpoint is stricter than Open. It refuses a size of 0, and additional lines.
		_, err = proof.ParseCheckpoint(signedCheckpoint)
	}
	if err != nil {
		return registry.Errorf(registry.Unverifiable, "%v", err)
	}
	if c.Epoch < a.status.timelineNumber.Load() { // a resent old checkpoint must not reopen an ended log
		return errEnded(c.Origin)
	}

	return a.exclusively(ctx, func(long context.Context) error {
		a.closeEndedLogs()
		m, err := a.mirror(c.Origin)
		if err != nil {
			return err
		}

		return a.withState(long, m, func() error {
			if err := m.checkTail(); err != nil {
				return err
			}
			if err := a.catchUp(ctx, long, m, c); err != nil {
				return err
			}
			if err := m.state.StartFlushIfDue(); err != nil {
				return err
			}

			cosigned := c
			cosigned.Note = signedCheckpoint
			return a.checkSeal(m, cosigned, receivedAt)
		})
	})
}

func errEnded(origin string) error {
	return registry.Errorf(registry.Unverifiable, "the log %s has ended: the registry now serves a newer log", origin)
}

// checkSeal checks that c ends in a seal whose time is close to receivedAt, the time at which the auditor received c.
func (a *Auditor) checkSeal(m *mirror, c proof.Checkpoint, receivedAt time.Time) error {
	sealed, err := m.finalSeal(c)
	if err != nil {
		return err
	}

	skew := sealed.Seal.Time.Time().Sub(receivedAt)
	if skew.Abs() <= proof.MaxSkew {
		return nil
	}

	// The auditor's own clock proves nothing to others. Only the signed times of cosigners can be evidence against the log.
	if err := audit.CompareClocks(a.registry.Load().trust, sealed); err != nil {
		return err
	}
	return registry.Errorf(registry.Unverifiable, "the newest timestamp (seal) of the log %s at size %d is dated %s, "+
		"and the auditor's clock says %s: expected at most %s between them; a clock is wrong, or the log has stalled",
		c.Origin, c.Size, wire.Time(sealed.Seal.Time), wire.Time(registry.MillisOf(receivedAt)), proof.MaxSkew)
}
