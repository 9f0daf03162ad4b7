package holder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// TrashItem is a deleted file or folder that can be restored.
type TrashItem struct {
	vault.Deleted
	Provider registry.ID `json:"provider"`
}

// Trash lists and restores the deleted files and folders that the holder's vaults keep.
type Trash struct {
	device *Device
	record *record
	gates  *gates
	vaults *Vaults
}

// List returns the restorable files and folders of the named strand, oldest first. An empty strandID selects all strands.
// List includes the strands' former vaults, and returns only names that start with namePrefix. The error reports
// unreachable vaults.
func (tr *Trash) List(ctx context.Context, strandID, namePrefix string) (list []TrashItem, unreachableErr error) {
	var providers []registry.ID
	for _, d := range tr.record.known {
		if strandID == "" || d.Strand.ID == strandID {
			providers = append(providers, d.Strand.Provider)
		}
	}
	if d, err := tr.record.strand(strandID); err == nil {
		providers = []registry.ID{d.Strand.Provider}
	} else if providers == nil {
		providers = tr.record.providers()
	}

	for _, provider := range unique(providers) {
		all, err := tr.at(ctx, provider)
		list = append(list, all...)
		unreachableErr = errors.Join(unreachableErr, err)
	}
	for _, d := range tr.record.strands() {
		if (strandID == "" || d.Strand.ID == strandID) && unreachableErr == nil {
			list = append(list, tr.leftBehind(ctx, d.Strand, providers)...)
		}
	}

	list = slices.DeleteFunc(list, func(d TrashItem) bool {
		otherStrand := strandID != "" && d.Place != strandID
		return otherStrand || !strings.HasPrefix(d.Name, namePrefix)
	})
	slices.SortStableFunc(list, func(a, b TrashItem) int { return a.Deleted.Deleted.Compare(b.Deleted.Deleted) })
	return list, unreachableErr
}

// The method "at" returns the restorable files and folders at one vault.
func (tr *Trash) at(ctx context.Context, provider registry.ID) (list []TrashItem, _ error) {
	s, err := tr.gates.session(ctx, provider)
	if err != nil {
		return nil, err
	}
	all, err := s.Deleted(ctx)
	for _, d := range all {
		list = append(list, TrashItem{d, provider})
	}
	return list, err
}

// DeleteFile deletes a file from a strand. If the vault cannot restore deleted files, it prompts for confirmation first.
func (tr *Trash) DeleteFile(ctx context.Context, strandID, fileName string) error {
	d, err := tr.record.strand(strandID)
	if err != nil {
		return err
	}
	here, err := tr.gates.folder(ctx, d.Strand)
	if err != nil {
		return err
	}

	if hasNoTrash(here.Session) {
		what := fmt.Sprintf("%s keeps no deleted files, so %s/%s cannot be brought back.", here.vault, strandID, fileName)
		if err := tr.device.agree([]string{what}, "Do you want that?"); err != nil {
			return err
		}
	}
	if err := here.Delete(ctx, here.path, fileName); err != nil {
		return err
	}
	noteDeletion(tr.device, d.Strand, fileName)
	return nil
}

// UndeleteSelection chooses what Undelete restores. The zero value restores the last version of each missing file. It also
// restores the strand and its folder, if they were deleted.
type UndeleteSelection struct {
	File    string    // restore only the last deleted version of this file
	Version string    // restore the version with this ID
	At      time.Time // restore each file to its version at this time
}

// The method "single" reports whether the selection asks for exactly one version.
func (sel UndeleteSelection) single() bool {
	return sel.Version != "" || sel.File != "" && sel.At.IsZero()
}

// Undelete restores files of a strand, including files at its former vaults. An existing file with the same name moves
// to the trash.
func (tr *Trash) Undelete(ctx context.Context, strandID string, selection UndeleteSelection) (restored []TrashItem, err error) {
	if selection.File == "" && selection.Version == "" {
		restored, err = tr.repairMove(ctx, strandID, false)
		if returned := restored != nil && restored[0].Name == ""; returned || err != nil {
			return restored, err
		}
		place, err := tr.undeleteFolder(ctx, strandID)
		if errors.Is(err, grant.NotYours) {
			if restored, failed := tr.repairMove(ctx, strandID, true); restored != nil || failed != nil {
				return restored, failed
			}
		}
		if err != nil {
			return restored, err
		}
		restored = append(restored, place...)
	}

	d, err := tr.record.strand(strandID)
	if err != nil {
		return restored, err
	}
	here, err := tr.gates.folder(ctx, d.Strand)
	if err != nil {
		return restored, err
	}

	chosen, err := tr.choose(ctx, d.Strand, here, selection)
	if err != nil {
		return restored, err
	}
	var done []TrashItem
	if selection.single() {
		done, err = tr.restoreOnce(ctx, d.Strand, here, selection, chosen)
	} else {
		done, err = tr.restore(ctx, d.Strand, here, chosen)
	}

	switch {
	case err != nil || done != nil:
	case hasNoTrash(here.Session):
		err = registry.Errorf(registry.NotFound, "the vault %s keeps no deleted files, so nothing in %s can be restored",
			here.vault, strandID)
	case selection.single():
		err = advice.NoSuchFileVersion.Wrap(registry.Errorf(registry.NotFound, "the vault has no such earlier version"), strandID)
	}
	return append(restored, done...), err
}

// versions returns the deleted files of a strand, including those at its former vaults, oldest first.
func (tr *Trash) versions(ctx context.Context, s registry.Strand) ([]TrashItem, error) {
	all, err := tr.at(ctx, s.Provider)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(d TrashItem) bool { return d.Path != s.Path || d.Name == "" })
	return append(tr.leftBehind(ctx, s, nil), all...), nil
}

// choose returns the deleted versions that match a selection, at most one per file.
func (tr *Trash) choose(ctx context.Context, s registry.Strand, here folder, sel UndeleteSelection) (chosen []TrashItem, _ error) {
	all, err := tr.versions(ctx, s)
	if err != nil {
		return nil, err
	}
	var files []vault.Item
	if sel.File+sel.Version == "" || !sel.At.IsZero() {
		if files, err = here.Files(ctx, s.Path); err != nil {
			return nil, err
		}
	}

	other := func(d TrashItem) bool {
		otherFile := sel.File != "" && d.Name != sel.File
		otherVersion := sel.Version != "" && d.ID != sel.Version
		return otherFile || otherVersion
	}
	if !sel.At.IsZero() {
		return slices.DeleteFunc(tr.chooseAt(ctx, s, sel, all, files), other), nil
	}
	all = slices.DeleteFunc(all, other)

	there := map[string]bool{}
	for _, f := range files {
		there[f.Name] = true
	}
	for _, d := range slices.Backward(all) {
		if !there[d.Name] {
			there[d.Name] = true
			chosen = append(chosen, d)
		}
	}
	return chosen, nil
}

// reopenFolders makes the current strands' folders usable again after a recovery. Removing a strand, moving it, or closing the
// passport leaves a folder deleted or read-only. The recovery may have undone such a change in the passport.
func (tr *Trash) reopenFolders(ctx context.Context) {
	for _, d := range tr.record.strands() {
		if err := tr.reopenFolder(ctx, d); err != nil && !tr.vaults.grants.runsNoGate(d.Strand.Provider, err) {
			tr.device.say("WARNING: %v", advice.FolderClosed.Wrap(
				fmt.Errorf("the folder of strand %s may still be deleted or read-only: %w", d.Strand.ID, err), d.Strand.ID))
		}
	}
}

func (tr *Trash) reopenFolder(ctx context.Context, d registry.Disclosure) error {
	here, err := tr.gates.folder(ctx, d.Strand)
	if err != nil {
		return err
	}
	place, exists, err := here.metadata(ctx)
	if err != nil || exists && !place.Frozen {
		return err
	}

	if !exists {
		gone, found, err := here.findInTrash(ctx)
		if !found {
			return cmp.Or(err, error(registry.Errorf(registry.NotFound, "%s has no such folder", here.vault)))
		}
		if err := here.Undelete(ctx, gone.ID); err != nil {
			return err
		}
		tr.device.say("brought back the folder of strand %s at %s", d.Strand.ID, here.vault)
	}
	return tr.vaults.awaitReady(ctx, d) // sends the disclosure, which makes the folder writable
}

// undeleteFolder restores a deleted folder, and adds its strand back to the passport.
func (tr *Trash) undeleteFolder(ctx context.Context, name string) (back []TrashItem, err error) {
	all, unreached := tr.List(ctx, name, "")
	d, missing := tr.record.strand(name)
	found := missing == nil
	if !found { // an interrupted command may already have restored the folder
		d, found = tr.strandOfFolder(ctx, name)
	}
	// Use the passport's history to find the strand's latest folder, because deletion times from two vaults cannot be compared.
	if !found {
		last, _ := tr.record.lastSigned(slices.DeleteFunc(slices.Clone(tr.record.known),
			func(k registry.Disclosure) bool { return k.Strand.ID != name })...)
		elsewhere := func(gone TrashItem) bool {
			return gone.Name != "" || gone.Provider != last.Strand.Provider || gone.Path != last.Strand.Path
		}
		if there := slices.DeleteFunc(slices.Clone(all), elsewhere); len(there) > 0 {
			all = there
		}
	}

	for _, gone := range slices.Backward(all) {
		sameFolder := gone.Provider == d.Strand.Provider && gone.Path == d.Strand.Path
		if gone.Name == "" && (!found || sameFolder) {
			if err := tr.gates.sessions[gone.Provider].Undelete(ctx, gone.ID); err != nil {
				return nil, err
			}
			back = append(back, gone)
			break
		}
	}

	if !found {
		d, found = tr.strandOfFolder(ctx, name)
		if !found {
			return back, cmp.Or(unreached, missing)
		}
	}
	_, err = tr.vaults.setStrands(ctx, d.Strand)
	if err == nil && missing != nil && back == nil {
		tr.record.device.say("strand %s is in your passport again", name)
	}
	return back, err
}

// strandOfFolder returns the latest disclosure of the named folder. It searches the vaults at which a session is open. It trusts
// a vault's copy of a disclosure only if a signed record lists that disclosure. Without this check, a vault could make the strand
// public.
func (tr *Trash) strandOfFolder(ctx context.Context, name string) (_ registry.Disclosure, found bool) {
	for provider, s := range tr.gates.sessions {
		held, _ := s.Holder(ctx) // ignore the error: Trash.List has already reported an unreachable vault
		for _, place := range held.Places {
			theirs, _ := registry.ParseDisclosure(place.Disclosure)
			candidates := slices.DeleteFunc(append(slices.Clone(tr.record.known), theirs), func(d registry.Disclosure) bool {
				return d.Strand.ID != name || d.Strand.Provider != provider || d.Strand.Path != place.Path
			})
			if d, ok := tr.record.lastSigned(candidates...); ok {
				return d, true
			}
		}
	}
	return registry.Disclosure{}, false
}
