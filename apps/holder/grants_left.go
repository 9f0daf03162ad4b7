package holder

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/walletdir"
)

// formerFolders tracks the vault folders that strands have moved out of. Their vaults may be permanently gone.
type formerFolders struct {
	device *Device
	record *record

	// The field "left" lists the old folders of the strands that this device has moved with MoveFromExport. The device must still
	// end the grants on those folders.
	left    []registry.Strand
	arrived []registry.Strand // old folders of the moves that the new gate reports as finished
	undone  []registry.Strand // folders whose addition to the passport was undone by a recovery
}

// leftFile is the content of left.json.
type leftFile struct {
	V      int               `json:"v"`
	Places []registry.Strand `json:"places"`
}

func (fp *formerFolders) path() string { return walletdir.FilePath(fp.device.Wallet.Dir, "left.json") }

// The open method loads left.json, and removes the folders that a recovery has put back in the passport.
func (fp *formerFolders) open() error {
	fp.undone = fp.record.undoneStrands()

	var file leftFile
	if err := walletdir.ReadJSON(fp.path(), &file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	fp.left = slices.DeleteFunc(slices.Clone(file.Places), fp.record.has)
	if len(fp.left) < len(file.Places) {
		return walletdir.WriteJSON(fp.path(), leftFile{walletdir.FileFormatVersion, fp.left})
	}
	return nil
}

// The leave method records that a strand has left a folder, so that the folder's grants are ended later.
func (fp *formerFolders) leave(s registry.Strand) error {
	noted := func(k registry.Strand) bool { return endOf(k) == endOf(s) }
	if err := fp.open(); err != nil || slices.ContainsFunc(fp.left, noted) {
		return err
	}
	fp.left = append(fp.left, s)
	return walletdir.WriteJSON(fp.path(), leftFile{walletdir.FileFormatVersion, fp.left})
}

// toEnd reports whether this device must end a grant because the device has moved the grant's strands to another vault.
func (fp *formerFolders) toEnd(g *Grant) bool { return fp.among(fp.left, g) }

// The method "behind" reports whether a finished move or a recovery has taken all of a grant's strands away from the grant's
// vault. An honest gate then denies all access under the grant.
func (fp *formerFolders) behind(g *Grant) bool {
	return fp.toEnd(g) || fp.among(fp.arrived, g) || fp.among(fp.undone, g)
}

// undoneStrands returns the strands that a recovery has removed from the passport, by undoing the operations that added them. It
// skips an operation if it is so old that every grant on its strands has expired.
func (rec *record) undoneStrands() (list []registry.Strand) {
	for _, o := range rec.operations {
		if !o.Undone || o.Operation.Record == nil {
			continue
		}
		longestUse := rec.replay.Window() + time.Duration(grant.MaxLife)*24*time.Hour
		if rec.device.now().Sub(o.Time.Time()) > longestUse {
			continue
		}
		for _, d := range rec.known {
			if slices.Contains(o.Operation.Record.Strands, d.Digest) && !rec.has(d.Strand) {
				list = append(list, d.Strand)
			}
		}
	}
	return list
}

func (fp *formerFolders) among(places []registry.Strand, g *Grant) bool {
	return slices.ContainsFunc(places, g.names) && !slices.ContainsFunc(fp.record.strands(), func(d registry.Disclosure) bool {
		return g.names(d.Strand) || g.grant.LinksAlone() && d.Strand.Provider == g.Provider
	})
}

// mergeLeft fetches the grants from former vaults. These vaults may be permanently gone, so a failure is only a warning.
func (gr *Grants) mergeLeft(ctx context.Context, providers []registry.ID) {
	for _, provider := range providers {
		brief, cancel := context.WithTimeout(ctx, formerVaultTimeout)
		if err := gr.merge(brief, provider); err != nil {
			gr.device.say("WARNING: the old grants at your previous vault %s could not be checked. They have not ended yet, "+
				"but no longer give access to any strand there. The error was: %v",
				gr.parties.nameOf(ctx, provider), err)
		}
		cancel()
	}
}

// endLeft ends the grants on the folders that this device has moved strands out of, if their vaults have responded.
func (gr *Grants) endLeft(ctx context.Context) {
	for _, g := range gr.store.list {
		if !gr.former.toEnd(g) {
			continue
		}
		if err := gr.endOld(ctx, g); err != nil {
			gr.device.say("WARNING: the old grant %s to %s (or the grant that replaced it) has not ended yet, "+
				"because the attempt to end it failed: %v", g.Name, g.Company, err)
		}
	}
}

// endOld ends a grant on a folder that its strand has left. If the grant's ending receipt does not name a successor that was
// issued for it, endOld revokes that successor too. For example, the holder revokes a grant after an export, and a move from that
// export then reissues the grant.
func (gr *Grants) endOld(ctx context.Context, g *Grant) (err error) {
	if g.end() == nil && g.atGate() {
		err = gr.endFor(ctx, g, gr.heirOf(g))
	}
	for _, next := range gr.store.successors[g.Name] {
		if end := g.end(); end != nil && end.Successor != next.Name {
			err = errors.Join(err, gr.endStray(ctx, next))
		}
	}
	return err
}

// beforeReturn ends the old grants on a former folder before a strand moves back to that folder. The folder keeps its path, so
// those grants would otherwise work again.
func (gr *Grants) beforeReturn(ctx context.Context, s registry.Strand) error {
	if gr.record.has(s) {
		return nil
	}

	if err := gr.merge(ctx, s.Provider); err != nil {
		return err
	}
	left := slices.DeleteFunc(slices.Clone(gr.store.list), func(g *Grant) bool {
		return !g.names(s) || g.grant.LinksAlone() && slices.Contains(gr.record.providers(), s.Provider)
	})
	if len(left) == 0 {
		return nil
	}

	if err := gr.record.load(ctx); err != nil || gr.record.has(s) { // another device may have added the folder and issued these grants
		return err
	}

	for _, g := range gr.describe(ctx, left) {
		if err := gr.endOld(ctx, g); err != nil {
			return fmt.Errorf("grant %s to %s must end before strand %s can move back to that grant's vault, "+
				"and ending the grant failed: %w", g.Name, g.Company, s.ID, err)
		}
	}
	return nil
}

// heirOf returns g's first successor that is not revoked, or nil.
func (gr *Grants) heirOf(g *Grant) *Grant {
	for _, next := range gr.store.successors[g.Name] {
		if !next.revoked() {
			return next
		}
	}
	return nil
}

// endFor marks g as replaced by successor at its gate. If successor is nil, it revokes g.
func (gr *Grants) endFor(ctx context.Context, g, successor *Grant) error {
	s, err := gr.gates.session(ctx, g.Provider)
	if err != nil {
		return err
	}

	var r *grant.Receipt
	if successor != nil {
		r, err = s.Replace(ctx, g.Name, successor.grant)
	} else {
		r, err = s.Revoke(ctx, g.Name)
	}
	if err != nil {
		return err
	}

	if err := gr.recordReceipt(ctx, g, string(r.Event), r); err != nil {
		return err
	}
	gr.device.say("%s: grant %s to %s", g.Status, g.Name, g.Company)
	return nil
}

// endStray revokes a stray successor, and the grants that have replaced it in turn. A successor is stray if the grant that it was
// meant to replace has ended with a receipt that does not name it.
func (gr *Grants) endStray(ctx context.Context, g *Grant) (err error) {
	if g.end() == nil && (g.held == vault.Live || g.held == string(grant.Paused)) {
		gr.device.say("WARNING: grant %s to %s had ended at your old vault, so the grant that replaced it ends too",
			g.Replaces, g.Company)
		err = gr.endFor(ctx, g, nil)
	}
	for _, next := range gr.store.successors[g.Name] {
		err = errors.Join(err, gr.endStray(ctx, next))
	}
	return err
}
