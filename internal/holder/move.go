package holder

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/dcann/dcann/internal/holder/walletfile"
	"github.com/dcann/dcann/internal/plumbing/fact"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// moveFile is the content of moves/ID.json. Once the passport has the new strand, nothing else says where the old one is.
type moveFile struct {
	V      int                `json:"v"`
	From   registry.Strand    `json:"from"`
	Copied map[string]version `json:"copied"` // by the file's name
}

// move is the move of one strand.
type move struct {
	from, to       registry.Strand
	swapped        bool // the passport has the new strand
	copied         map[string]version
	source, target *vault.Session
}

// Moved is the result of Move.
type Moved struct {
	Strands []Strand `json:"strands"`
	Grants  []*Grant `json:"grants"` // the successors
}

// Moves takes strands from one provider to another.
type Moves struct {
	device      *Device
	record      *record
	parties     *parties
	gates       *gates
	receipts    *Receipts
	grants      *Grants
	revocations *Revocations
	vaults      *Vaults
	links       *Links
	successors  *Successors
}

// Move takes strands to another provider, with their files and grants. The steps are: new places, copies, one
// operation that swaps the strands, successors for the grants that she confirms, and the end of the old places. No
// step loses anything if the next one fails, and Move can be called again.
func (ms *Moves) Move(ctx context.Context, names []string, to registry.ID, invitation string) (done Moved, err error) {
	target, err := ms.gates.active(ctx, to)
	if err != nil {
		return done, err
	}
	moves, err := ms.planMoves(unique(names), to)
	if err != nil {
		return done, err
	}
	for _, m := range moves {
		if m.target = target; !m.swapped {
			if _, err := ms.filesToMove(ctx, m); err != nil { // a refusal comes before any question or copy
				return done, err
			}
		}
	}
	grants, err := ms.grantsToMove(ctx, moves)
	if err != nil {
		return done, err
	}
	for _, old := range grants {
		if _, err := ms.links.presentLinks(ctx, old); err != nil { // before any strand has moved
			return done, err
		}
	}
	var want []registry.Strand
	for _, m := range moves {
		if err := ms.prepare(ctx, m, invitation); err != nil {
			return done, err
		}
		want = append(want, m.to)
	}
	if done.Strands, err = ms.vaults.setStrands(ctx, want...); err != nil {
		return done, err
	}
	if done.Grants, err = ms.carry(ctx, grants, moves, to); err != nil {
		return done, err
	}
	for _, m := range moves {
		if err := ms.leave(ctx, m); err != nil {
			return done, err
		}
	}
	return done, nil
}

func (ms *Moves) moveFile(name string) string {
	return walletfile.Path(ms.device.Wallet.Dir, "moves", name+".json")
}

// planMoves finds out how far each strand has come. from is to for one that has arrived.
func (ms *Moves) planMoves(names []string, to registry.ID) (moves []*move, err error) {
	for _, name := range names {
		d, err := ms.record.strand(name)
		if err != nil {
			return nil, err
		}
		m := &move{from: d.Strand, to: d.Strand, swapped: d.Strand.Provider == to}
		var begun moveFile
		switch err := walletfile.Read(ms.moveFile(name), &begun); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, err
		case m.swapped:
			m.from = begun.From
		case begun.From.Provider != d.Strand.Provider:
			return nil, fact.MoveUnfinished.Of(registry.Errorf(registry.Conflict,
				"the last move of %s is not finished. To leave its old place as it is, delete %s", name, ms.moveFile(name)),
				name, d.Strand.Provider)
		}
		m.copied = map[string]version{}
		maps.Copy(m.copied, begun.Copied)
		m.to.Provider, moves = to, append(moves, m)
	}
	return moves, nil
}

// prepare does all that comes before the passport changes.
func (ms *Moves) prepare(ctx context.Context, m *move, invitation string) error {
	if m.swapped {
		return nil
	}
	place, err := m.target.Place(ctx, m.to.ID, invitation)
	if err != nil {
		return err
	}
	m.to.Path = place.Path
	return errors.Join(ms.copyAll(ctx, m), ms.keepMove(m))
}

func (ms *Moves) keepMove(m *move) error {
	return walletfile.Write(ms.moveFile(m.to.ID), moveFile{walletfile.Version, m.from, m.copied})
}

// leave ends the old place. Its grants end first, so that nothing is appended after the last copy.
func (ms *Moves) leave(ctx context.Context, m *move) error {
	if m.from.Provider == m.to.Provider {
		return nil
	}
	if err := ms.endGrants(ctx, m); err != nil {
		return err
	}
	source := ms.gates.sessions[m.from.Provider]
	held, err := source.Holder(ctx)
	if err == nil && slices.ContainsFunc(held.Places, func(p vault.Place) bool { return p.Path == m.from.Path }) {
		if err = ms.copyChanges(ctx, m); err == nil {
			err = source.DeletePlace(ctx, m.from.ID, m.from.Path)
		}
	}
	if err != nil {
		return err
	}
	return os.Remove(ms.moveFile(m.to.ID))
}
