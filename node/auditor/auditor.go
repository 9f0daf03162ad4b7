// Package auditor follows the log of a registry, and replays every leaf (DESIGN 11). Package audit has the
// rules. This one fetches the leaves, keeps them, and keeps the evidence if the registry breaks a rule.
// [Auditor.Audit] is what a witness asks before it cosigns as an auditor.
//
// Leaves are judged only after they were proved to be in a signed log. So a broken node or a stranger on the
// way can hold the auditor up, and cannot make it accuse the registry.
//
// Each log has a directory, as with a witness:
//
//	leaves       all leaves, 82 bytes each
//	audited      how many of them were judged, their root, and the largest checkpoint that was seen
//	*.evidence   what the registry did wrong; while there is any but clock.evidence, nothing is approved
//
// A start reads the leaves again to fill the map in memory. It fetches only the new ones. Start reading at
// Auditor.Audit; ledger.go has the files.
package auditor

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/witness"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Config says what an Auditor works with. All fields are required.
type Config struct {
	Data     string       // directory; only one Auditor at a time may use it
	Trust    *proof.Trust // has the key of the log
	Registry *client.Client
	Now      func() time.Time
}

// Auditor audits the logs that one registry serves: one at a time, and another after a restore. It is safe
// for concurrent use.
type Auditor struct {
	config   Config
	progress atomic.Pointer[Progress]

	turn    chan struct{}      // holds a value while an audit runs; guards ledgers
	ledgers map[string]*ledger // by origin
}

// Progress says how far an audit is.
type Progress struct {
	Origin   string    `json:"origin"`
	Audited  int64     `json:"audited"` // leaves
	Size     int64     `json:"size"`    // of the largest checkpoint
	Subjects int       `json:"subjects"`
	Time     wire.Time `json:"time"` // of the last audited leaf
}

// Finding is the error for a log that has lied. Its kind is Unverifiable.
type Finding struct {
	Detail   string
	Evidence string // path of the file
	Final    bool   // the log cannot make up for it, as it can for a wrong clock
}

func (f *Finding) Error() string { return f.Detail }

// Unwrap returns the kind, for errors.Is.
func (f *Finding) Unwrap() error { return registry.Unverifiable }

// New returns an Auditor. It does no I/O.
func New(c Config) *Auditor {
	a := &Auditor{config: c, turn: make(chan struct{}, 1), ledgers: map[string]*ledger{}}
	a.progress.Store(new(Progress))
	return a
}

// Close closes the files. No audit may run.
func (a *Auditor) Close() (err error) {
	for _, l := range a.ledgers {
		err = errors.Join(err, l.file.Close())
	}
	return err
}

// Progress returns how far the last audit has come. It is zero before the first.
func (a *Auditor) Progress() Progress { return *a.progress.Load() }

// AuditPublished fetches the registry's checkpoint, and audits it.
func (a *Auditor) AuditPublished(ctx context.Context) error {
	signed, err := a.config.Registry.Checkpoint(ctx)
	if err != nil { // whatever a node says, it must not end the audit
		return registry.Errorf(registry.Unavailable, "fetch the checkpoint: %v", err)
	}
	return a.Audit(ctx, signed)
}

// Audit returns nil if the log keeps all rules up to a signed checkpoint, and its seal is within
// proof.MaxSkew of this machine's clock. If ctx ends, what was audited so far is kept.
//
// The error is a *Finding, or of kind Unverifiable for a wrong signature or time, Unavailable if the registry
// does not serve the signed log, or Invalid if the auditor's own files are damaged. It can also be
// audit.ErrUnknownType, or an error of the disk.
func (a *Auditor) Audit(ctx context.Context, signed string) error {
	seen := a.config.Now()
	c, err := a.config.Trust.Open(signed)
	if err == nil {
		_, err = proof.ParseCheckpoint(signed)
	}
	if err != nil {
		return registry.Errorf(registry.Unverifiable, "%v", err)
	}
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
		p := a.Progress()
		return registry.Errorf(registry.Unavailable, "the auditor is at leaf %d of %d: try again", p.Audited, p.Size)
	}
	l, err := a.ledger(ctx, c.Origin)
	if err != nil {
		return err
	}
	if err = a.catchUp(ctx, l, c); err == nil {
		c.Note = signed // with the cosignatures
		err = a.checkSeal(l, c, seen)
	}
	if lie, ok := errors.AsType[*audit.Lie](err); ok {
		return l.keep(lie)
	}
	return err
}

// ledger returns the ledger of a log that is not known to have lied.
func (a *Auditor) ledger(ctx context.Context, origin string) (*ledger, error) {
	l := a.ledgers[origin]
	if l == nil {
		dir, err := witness.MakeDir(a.config.Data, origin)
		if err != nil {
			return nil, err
		}
		l = &ledger{dir: dir, replay: audit.NewReplay(origin), target: proof.Checkpoint{Origin: origin}, shown: &a.progress}
		if err := l.open(ctx, a.config.Trust); err != nil {
			return nil, err
		}
		a.ledgers[origin] = l
	}
	return l, l.checkRecord()
}

// stepLeaves is how many leaves are fetched, judged and stored at a time, and fetchers how many requests are
// under way for them.
const (
	stepLeaves = 1 << 16
	fetchers   = 8
)

// catchUp checks that c and the largest checkpoint so far are of one log, and judges all leaves of that log.
func (a *Auditor) catchUp(ctx context.Context, l *ledger, c proof.Checkpoint) error {
	err := audit.Compare(c, l.target, func(larger proof.Checkpoint) merkle.Tiles {
		if larger.Size == l.log.Size() {
			return l
		}
		return a.config.Registry.Tiles(ctx, larger)
	})
	if err != nil {
		return unserved(err)
	}
	if c.Size > l.target.Size {
		l.target = c
	}
	for l.show(); l.log.Size() < l.target.Size; l.show() {
		p, err := l.target.Prefix(min(l.log.Size()+stepLeaves, l.target.Size), a.config.Registry.Tiles(ctx, l.target))
		if err != nil {
			return unserved(err)
		}
		leaves, err := a.fetch(ctx, l.target, l.log.Size(), p.Size)
		if err != nil {
			return unserved(err)
		}
		if err := l.extend(leaves, p, a.policies(ctx, c.Origin, leaves)); err != nil {
			return err
		}
	}
	return nil
}

// unserved returns the error for an answer that is missing or wrong. Nobody has signed it, so it is no lie.
func unserved(err error) error {
	if _, lied := errors.AsType[*audit.Lie](err); lied {
		return err
	}
	return registry.Errorf(registry.Unavailable, "the registry does not serve the log that it has signed: %v", err)
}

// fetch returns the leaves of c from one index up to another, without the latter.
func (a *Auditor) fetch(ctx context.Context, c proof.Checkpoint, from, to int64) ([]merkle.Leaf, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	start := from - from%256
	leaves := make([]merkle.Leaf, to-start)
	var work sync.WaitGroup
	for i := range int64(fetchers) {
		work.Go(func() {
			for at := start + 256*i; at < to && ctx.Err() == nil; at += 256 * fetchers {
				tile, err := a.config.Registry.Leaves(ctx, c, at/256)
				if copy(leaves[at-start:], tile); err != nil {
					fail(err)
				}
			}
		})
	}
	work.Wait()
	return leaves[from-start:], context.Cause(ctx)
}

// policies returns the history of the policy if leaves have an erase, which its recovery window decides on.
// Without an answer, the shortest window that any policy may have is demanded.
func (a *Auditor) policies(ctx context.Context, origin string, leaves []merkle.Leaf) []proof.Entry {
	if !slices.ContainsFunc(leaves, func(l merkle.Leaf) bool { return l.Type() == merkle.TypeErase }) {
		return nil
	}
	country, _ := proof.SplitOrigin(origin)
	// The sender of a checkpoint must not get the shorter window by hanging up. The client has a time-out.
	b, err := a.config.Registry.SubjectBundle(context.WithoutCancel(ctx), merkle.PolicyKey(string(country)), false)
	if err != nil || b.Policy == nil {
		return nil
	}
	return b.Policy.Entries
}

// checkSeal checks that c ends in a seal whose time is near that at which c was seen.
func (a *Auditor) checkSeal(l *ledger, c proof.Checkpoint, seen time.Time) error {
	sealed, err := l.sealed(c)
	if err != nil {
		return err
	}
	off := sealed.Seal.Time.Time().Sub(seen)
	if off.Abs() <= proof.MaxSkew {
		return nil
	}
	if err := audit.CompareClocks(a.config.Trust, sealed); err != nil {
		return err
	}
	return registry.Errorf(registry.Unverifiable, "the seal of the log %s at size %d is dated %s, and the auditor's clock says %s: "+
		"expected at most %s between them; a clock is wrong, or the log stands still",
		c.Origin, c.Size, wire.Time(sealed.Seal.Time), wire.Time(registry.MillisOf(seen)), proof.MaxSkew)
}
