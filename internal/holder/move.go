package holder

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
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

// Move takes strands to another provider, with their files and grants. The steps are: new places, copies, one
// operation that swaps the strands, successors for the grants that she confirms, and the end of the old places. No
// step loses anything if the next one fails, and Move can be called again.
func (h *Holder) Move(ctx context.Context, names []string, to registry.ID, invitation string) (done Moved, err error) {
	target, err := h.activeSession(ctx, to)
	if err != nil {
		return done, err
	}
	moves, err := h.planMoves(unique(names), to)
	if err != nil {
		return done, err
	}
	for _, m := range moves {
		if m.target = target; !m.swapped {
			if _, err := h.filesToMove(ctx, m); err != nil { // a refusal comes before any question or copy
				return done, err
			}
		}
	}
	grants, err := h.grantsToMove(ctx, moves)
	if err != nil {
		return done, err
	}
	for _, old := range grants {
		if _, err := h.presentLinks(ctx, old); err != nil { // before any strand has moved
			return done, err
		}
	}
	var want []registry.Strand
	for _, m := range moves {
		if err := h.prepare(ctx, m, invitation); err != nil {
			return done, err
		}
		want = append(want, m.to)
	}
	if done.Strands, err = h.setStrands(ctx, want...); err != nil {
		return done, err
	}
	for _, old := range grants {
		g, err := h.succeed(ctx, old, to, newPaths(old, moves), old.grant.Exp)
		if err != nil && g == nil { // the answer to the deposit may have been lost
			err = fmt.Errorf("the new vault has not confirmed a successor of grant %s to %s: %w. "+
				"To move without it: dcann grant revoke %[1]s", old.Name, old.Company, err)
		}
		if err != nil {
			return done, err
		}
		done.Grants = append(done.Grants, g)
	}
	for _, m := range moves {
		if err := h.leave(ctx, m); err != nil {
			return done, err
		}
	}
	return done, nil
}

// newPaths returns the paths of a grant's successor. They keep their order, by which a company tells them apart.
func newPaths(old *Grant, moves []*move) (paths []string) {
	for _, path := range old.grant.Paths {
		for _, m := range moves {
			if m.from.Provider == old.Provider && m.from.Path == path {
				paths = append(paths, m.to.Path)
			}
		}
	}
	return paths
}

func (h *Holder) moveFile(name string) string { return pathIn(h.Wallet.Dir, "moves", name+".json") }

// planMoves finds out how far each strand has come. from is to for one that has arrived.
func (h *Holder) planMoves(names []string, to registry.ID) (moves []*move, err error) {
	for _, name := range names {
		d, err := h.strand(name)
		if err != nil {
			return nil, err
		}
		m := &move{from: d.Strand, to: d.Strand, swapped: d.Strand.Provider == to}
		var begun moveFile
		switch err := readFile(h.moveFile(name), &begun); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, err
		case m.swapped:
			m.from = begun.From
		case begun.From.Provider != d.Strand.Provider:
			return nil, registry.Errorf(registry.Conflict,
				"the last move of %s is not finished: type dcann strand move --to %s %[1]s, "+
					"or delete %[3]s to leave its old place as it is", name, d.Strand.Provider, h.moveFile(name))
		}
		m.copied = map[string]version{}
		maps.Copy(m.copied, begun.Copied)
		m.to.Provider, moves = to, append(moves, m)
	}
	return moves, nil
}

// grantsToMove returns the grants that are to get successors. She confirms each, since a vault may list as live what
// she has revoked from another device.
func (h *Holder) grantsToMove(ctx context.Context, moves []*move) (keep []*Grant, err error) {
	var providers []registry.ID
	for _, m := range moves {
		if m.from.Provider != m.to.Provider {
			providers = append(providers, m.from.Provider)
		}
	}
	for _, provider := range unique(providers) {
		grants, err := h.grantsAt(ctx, provider)
		if err != nil {
			return nil, err
		}
		for _, g := range grants {
			if g.Ended() || !slices.ContainsFunc(moves, func(m *move) bool { return g.names(m.from) }) {
				continue
			}
			for _, d := range h.strands() {
				if g.names(d.Strand) && !slices.ContainsFunc(moves, func(m *move) bool { return m.from.ID == d.Strand.ID }) {
					return nil, invalid("grant %s to %s is also for strand %s, and a grant has one vault: "+
						"move both with one command, "+
						"or revoke it", g.Name, g.Company, d.Strand.ID)
				}
			}
			_ = h.CheckCompanies(ctx, []*Grant{g}) // the new gate does so too, and has the last word
			if !slices.Contains([]string{vault.Live, string(grant.StrandGone), string(grant.ProviderInactive)}, g.Status) {
				h.say("WARNING: grant %s to %s is %s: it ends with the move", g.Name, g.Company, g.Status)
				continue
			}
			yes, err := h.Confirm(g.Lines(), "Does this grant go on at the new vault?")
			if err != nil {
				return nil, err
			}
			if yes {
				keep = append(keep, g)
			}
		}
	}
	return keep, nil
}

// prepare does all that comes before the passport changes.
func (h *Holder) prepare(ctx context.Context, m *move, invitation string) error {
	if m.swapped {
		return nil
	}
	place, err := m.target.Place(ctx, m.to.ID, invitation)
	if err != nil {
		return err
	}
	m.to.Path = place.Path
	return errors.Join(h.copyAll(ctx, m), h.keepMove(m))
}

func (h *Holder) keepMove(m *move) error {
	return writeFile(h.moveFile(m.to.ID), moveFile{fileVersion, m.from, m.copied})
}

// leave ends the old place. Its grants end first, so that nothing is appended after the last copy.
func (h *Holder) leave(ctx context.Context, m *move) error {
	if m.from.Provider == m.to.Provider {
		return nil
	}
	grants, err := h.grantsAt(ctx, m.from.Provider)
	if err != nil {
		return err
	}
	for _, g := range grants {
		if g.names(m.from) && g.toRevoke() {
			if err := h.revokeOne(ctx, g); err != nil {
				return err
			}
		}
	}
	if err := h.fetchReceipts(ctx, m.from.Provider, grants); err != nil { // the wallet may never ask this vault again
		h.say("WARNING: %v", err)
	}
	source := h.sessions[m.from.Provider]
	held, err := source.Holder(ctx)
	if err == nil && slices.ContainsFunc(held.Places, func(p vault.Place) bool { return p.Path == m.from.Path }) {
		if err = h.copyChanges(ctx, m); err == nil {
			err = source.DeletePlace(ctx, m.from.ID, m.from.Path)
		}
	}
	if err != nil {
		return err
	}
	return os.Remove(h.moveFile(m.to.ID))
}
