package holder

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// moveFile is the content of moves/ID.json. Once the passport has the new strand, nothing else says where the old one is.
type moveFile struct {
	V    int             `json:"v"`
	From registry.Strand `json:"from"`
}

// move is the move of one strand.
type move struct {
	from, to registry.Strand
	swapped  bool // the passport has the new strand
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
	grants, err := h.grantsToMove(ctx, moves)
	if err != nil {
		return done, err
	}
	var want []registry.Strand
	for _, m := range moves {
		if err := h.prepare(ctx, m, target, invitation); err != nil {
			return done, err
		}
		want = append(want, m.to)
	}
	if done.Strands, err = h.setStrands(ctx, want...); err != nil {
		return done, err
	}
	for _, old := range grants {
		g, err := h.succeed(ctx, old, to, newPaths(old, moves), old.grant.Exp)
		if err != nil {
			return done, fmt.Errorf("grant %s to %s has no successor yet: %w. To move without it: dcann grant revoke %[1]s",
				old.Name, old.Company, err)
		}
		done.Grants = append(done.Grants, g)
	}
	for _, m := range moves {
		if err := h.leave(ctx, m, target); err != nil {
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
			if g.Ended() || !g.atGate() || newPaths(g, moves) == nil {
				continue
			}
			for _, d := range h.strands() {
				if g.names(d.Strand) && !slices.ContainsFunc(moves, func(m *move) bool { return m.from.ID == d.Strand.ID }) {
					return nil, invalid("grant %s to %s is also for strand %s, and a grant has one vault: "+
						"move both with one command, "+
						"or revoke it", g.Name, g.Company, d.Strand.ID)
				}
			}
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
func (h *Holder) prepare(ctx context.Context, m *move, target *vault.Session, invitation string) error {
	if m.swapped {
		return nil
	}
	place, err := target.Place(ctx, m.to.ID, invitation)
	if err != nil {
		return err
	}
	m.to.Path = place.Path
	if err := h.copyFiles(ctx, m, target, true); err != nil {
		return err
	}
	return writeFile(h.moveFile(m.to.ID), moveFile{fileVersion, m.from})
}

// leave ends the old place. Its grants end first, so that nothing is appended after the last copy.
func (h *Holder) leave(ctx context.Context, m *move, target *vault.Session) error {
	if m.from.Provider == m.to.Provider {
		return nil
	}
	grants, err := h.grantsAt(ctx, m.from.Provider)
	if err != nil {
		return err
	}
	for _, g := range grants {
		if g.names(m.from) && g.atGate() {
			if err := h.Revoke(ctx, g); err != nil {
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
		if err = h.copyFiles(ctx, m, target, false); err == nil {
			err = source.DeletePlace(ctx, m.from.ID, m.from.Path)
		}
	}
	if err != nil {
		return err
	}
	return os.Remove(h.moveFile(m.to.ID))
}

// copyFiles copies the files that the new place lacks. With overwrite, it also copies those that differ there. After
// the swap it must not: she may have changed them at the new place.
func (h *Holder) copyFiles(ctx context.Context, m *move, target *vault.Session, overwrite bool) error {
	source, err := h.session(ctx, m.from.Provider)
	if err != nil {
		return err
	}
	files, err := source.Files(ctx, m.from.Path)
	if err != nil {
		return err
	}
	copies, err := target.Files(ctx, m.to.Path)
	if err != nil {
		return err
	}
	sizes := map[string]int64{}
	for _, f := range copies {
		sizes[f.Name] = f.Size
	}
	for _, f := range files {
		size, there := sizes[f.Name]
		if there && (!overwrite || size == f.Size && m.copied(ctx, source, target, f.Name)) {
			continue
		}
		if err := m.copyFile(ctx, source, target, f.Name); err != nil {
			return fmt.Errorf("copy %s/%s: %w", m.to.ID, f.Name, err)
		}
		h.say("copied %s/%s", m.to.ID, f.Name)
	}
	return nil
}

func (m *move) copyFile(ctx context.Context, source, target *vault.Session, name string) error {
	file, err := source.Get(ctx, m.from.Path, name)
	if err != nil {
		return err
	}
	defer file.Body.Close()
	return target.Put(ctx, m.to.Path, name,
		vault.Upload{Body: file.Body, Size: file.ContentLength, Type: file.Header.Get("Content-Type")})
}

// copied reports whether both places have the same content under a name. A vault keeps what is overwritten, so a
// needless copy would count for her quota.
func (m *move) copied(ctx context.Context, source, target *vault.Session, name string) bool {
	sum := func(s *vault.Session, path string) []byte {
		file, err := s.Get(ctx, path, name)
		if err != nil {
			return nil
		}
		defer file.Body.Close()
		hash := sha256.New()
		if _, err := io.Copy(hash, file.Body); err != nil {
			return nil
		}
		return hash.Sum(nil)
	}
	old := sum(source, m.from.Path)
	return old != nil && bytes.Equal(old, sum(target, m.to.Path))
}
