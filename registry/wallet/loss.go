package wallet

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/repair"
)

// Loss describes the changes to a record that its registry lost in a restore, relative to the wallet's saved proof.
type Loss struct {
	// Before is the history in the saved proof, and Now the history in the new proof. Either is nil for an erased or absent
	// record.
	Before, Now *registry.Replay

	Operations []registry.Accepted // operations in Before that Now lacks
	Unsaved    []registry.OpID     // operations noted after the saved proof that Now lacks; the wallet has only their IDs

	id      registry.ID
	kept    Kept
	strands []registry.Disclosure // all strands that the wallet knows, including removed ones
	needs   repair.NeededRepairs
}

// lossIn compares a new proof with the saved proof, and returns the changes that the registry has lost. It returns nil unless the
// registry was restored between the two proofs. It also returns nil if the saved proof fails verification, because the lost
// changes cannot be signed again without that proof.
func (w *Wallet) lossIn(id registry.ID, t Proved) *Loss {
	kept := t.Kept.Proof
	if kept == nil || kept.Country() != t.Bundle.Country() || kept.Seal.Epoch >= t.Answer.Epoch {
		return nil
	}
	trust, err := w.Dir.pinned(id)
	if err != nil {
		return nil
	}
	before, err := proof.VerifyAt(t.Kept.Home, kept, trust.Trust, nil, kept.Seal.Time.Time())
	if err != nil {
		return nil
	}

	l := &Loss{Before: before.Record(id).History(), Now: t.Answer.Record(id).History(), id: id, kept: t.Kept}
	l.needs = repair.MarkOf(before.Record(id), before.Checkpoint).RepairsNeededFor(t.Answer.Record(id))
	l.strands, _ = w.Dir.Strands(id) // a damaged strand file must not block the removal of a stolen key
	for _, s := range before.Strands {
		l.strands = append(l.strands, s.Disclosure)
	}

	present := map[registry.OpID]bool{}
	for _, o := range operationsOf(l.Now) {
		present[o.Operation.Name] = true
	}
	unsaved := maps.Clone(t.Kept.Since)
	for _, o := range operationsOf(l.Before) {
		delete(unsaved, o.Operation.Name)
		if !present[o.Operation.Name] {
			l.Operations = append(l.Operations, o)
		}
	}

	// An erased record has no history. It therefore lacks even this wallet's own erase operation, but that is not a loss.
	if t.Answer.Record(id).Status() == registry.Erased && t.Kept.madeErasure() {
		return l
	}
	l.Unsaved = slices.DeleteFunc(slices.Sorted(maps.Keys(unsaved)), func(op registry.OpID) bool { return present[op] })
	return l
}

func operationsOf(history *registry.Replay) []registry.Accepted {
	if history == nil {
		return nil
	}
	return history.Operations()
}

// refusal returns the reason why clients that saw the lost changes reject the record, or nil if they accept it.
func (l *Loss) refusal() error {
	switch {
	case len(l.Unsaved) > 0:
		err := l.errorf("this wallet has no copy of the operations %v, which must be made again", l.Unsaved)
		return errtag.PermanentlyLost.Wrap(err, l.noun(), l.id)
	case l.needs.IsEmpty():
		return nil
	case l.needs.Owner == "" || l.Before == nil || l.Now == nil, l.recoveryKey() != "" && !l.Repairable():
		return errtag.PermanentlyLost.Wrap(l.errorf("%s", l.needs), l.noun(), l.id)
	}
	return errtag.ChangesLost.Wrap(l.errorf("%s", l.needs), l.noun(), l.id)
}

// The method unfinished returns the error from l.refusal, if any. It also fails if the owner has signed only some of the lost
// changes again. l may be nil.
func (l *Loss) unfinished() error {
	if l == nil {
		return nil
	}
	if err := l.refusal(); err != nil || !l.Repairable() {
		return err
	}
	return errtag.ChangesLost.Wrap(l.errorf("some of them are not signed again yet"), l.noun(), l.id)
}

func (l *Loss) errorf(format string, args ...any) error {
	return registry.Errorf(registry.Unverifiable, "the registry was restored from a backup, and has lost changes of %s: %s",
		l.id, fmt.Sprintf(format, args...))
}

// noun returns the record's kind, "org" or "passport", for use in an error's hint.
func (l *Loss) noun() string {
	if l.Before != nil && l.Before.Lineage().Kind == registry.Organisation {
		return "org"
	}
	return "passport"
}

// setAside copies a record's saved proof and trust file to proofs/lost, as evidence of what that timeline's log contained.
func (d Dir) setAside(id registry.ID, timelineNumber uint64) error {
	bundle, trust := d.ProofFiles(id)
	if err := durable.MakeDir(d.lostProofs(), 0o700); err != nil {
		return err
	}

	for _, file := range []string{trust, bundle} {
		text, err := hostfs.ReadFile(file)
		if err != nil {
			return err
		}
		if err := durable.Replace(d.lostFile(file, timelineNumber), text, 0o600); err != nil {
			return err
		}
	}
	return nil
}

func (d Dir) lostProofs() string { return filepath.Join(string(d), "proofs", "lost") }

// CheckAcceptedLoss checks whether a Loss that the owner acknowledged with Wallet.Accept still needs repair. It compares the
// record's current proof with its newest proof in proofs/lost, which is ignored if unreadable. The error's kind is Conflict if
// the owner must still sign a lost change again. Until then, clients that saw the lost change reject the record.
func (d Dir) CheckAcceptedLoss(id registry.ID, currentProof *proof.Answer) error {
	if currentProof.Record(id).History() == nil {
		return nil
	}

	before, err := d.lostProof(id, d.lastLostTimeline(id))
	if err != nil {
		return nil
	}
	lostIn, _ := proof.SplitOrigin(before.Origin)
	country, _ := proof.SplitOrigin(currentProof.Origin)
	if lostIn != country {
		return nil
	}

	needs := repair.MarkOf(before.Record(id), before.Checkpoint).RepairsNeededFor(currentProof.Record(id))
	if needs.Owner == "" {
		return nil
	}
	return registry.Errorf(registry.Conflict, "resolvers and vaults that saw a lost change still reject %s: %s", id, needs.Owner)
}

// lastLostTimeline returns the timeline number of the record's newest proof in proofs/lost, or 0.
func (d Dir) lastLostTimeline(id registry.ID) (last uint64) {
	bundleFile, _ := d.ProofFiles(id)
	aside, _ := hostfs.ReadDir(d.lostProofs()) // the directory usually does not exist
	for _, f := range aside {
		number, name, _ := strings.Cut(f.Name(), "-")
		timelineNumber, err := strconv.ParseUint(number, 10, 64)
		if err == nil && name == filepath.Base(bundleFile) {
			last = max(last, timelineNumber)
		}
	}
	return last
}

// lostProof reads and verifies a proof that setAside saved.
func (d Dir) lostProof(id registry.ID, timelineNumber uint64) (*proof.Answer, error) {
	bundleFile, trustFile := d.ProofFiles(id)
	trust, err := ReadTrust(d.lostFile(trustFile, timelineNumber))
	if err != nil {
		return nil, err
	}
	pages, err := hostfs.ReadFile(d.lostFile(bundleFile, timelineNumber))
	if err != nil {
		return nil, err
	}
	bundle, err := proof.ParsePages(pages)
	if err != nil {
		return nil, err
	}
	return proof.VerifyAt(Kept{Proof: bundle}.Home, bundle, trust.Trust, nil, bundle.Seal.Time.Time())
}

// lostFile returns the path in proofs/lost to which setAside copies the given file.
func (d Dir) lostFile(file string, timelineNumber uint64) string {
	return filepath.Join(d.lostProofs(), fmt.Sprintf("%d-%s", timelineNumber, filepath.Base(file)))
}

// LostOperations returns the record's operations that are in the wallet's saved proofs but not in stillInRegistry. The keys in
// these operations may have signed grants. LostOperations skips unreadable proofs, and does not set Undone. d must not be empty.
func (d Dir) LostOperations(id registry.ID, stillInRegistry []registry.Accepted) (lost []registry.Accepted) {
	current, _ := d.ProofFiles(id)
	files := []string{current}
	aside, _ := hostfs.ReadDir(d.lostProofs()) // the directory usually does not exist
	for _, f := range aside {
		if strings.HasSuffix(f.Name(), filepath.Base(current)) {
			files = append(files, filepath.Join(d.lostProofs(), f.Name()))
		}
	}

	seen := map[string]bool{}
	for _, o := range stillInRegistry {
		seen[o.Operation.Message().Compact()] = true
	}
	for _, file := range files {
		pages, _ := hostfs.ReadFile(file)
		b, err := proof.ParsePages(pages)
		if err != nil || b.Record == nil {
			continue
		}

		for _, e := range b.Record.Entries {
			if seen[e.JWS] {
				continue
			}
			seen[e.JWS] = true
			if op, err := registry.ReplayOperation([]byte(e.JWS + "~")); err == nil {
				lost = append(lost, registry.Accepted{Operation: op, Time: e.Time})
			}
		}
	}
	return lost
}
