package folders

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/accounts"
	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/grants"
	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/trash"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const maxDisclosures = 64 // per folder

// Service manages customers' folders and their disclosures. Each folder stores one strand. The holder's registry record lists
// each strand by a digest, and a disclosure is the plain text behind that digest. A folder is ready once the record lists a
// strand that was disclosed for that folder.
//
// A wallet first creates the folder, and then discloses the strand and adds it to the record. For a public strand the gate then
// sends the registry an acceptance, which confirms that this vault stores the strand.
type Service struct {
	Store       rows.Store
	Guard       *rollback.Guard
	Lookups     *lookups.Resolver
	Provider    *lookups.Provider
	Grants      *grants.Service
	Trash       *trash.Bin
	Backend     files.Backend  // deletes files for requests
	Deleter     *files.Deleter // deletes files for background jobs
	Acceptor    *AcceptanceSubmitter
	Invitations *accounts.Invitations
	Moves       *MoveService
	Now         func() time.Time
	Limits      accounts.Limits
}

// ValidateStrandID validates a folder's ID, which is also the ID of its strand.
func ValidateStrandID(strandID string) error {
	if !registry.ValidLabel(strandID) {
		return grant.Errorf(vault.Invalid, "id %.40q: expected the id of a strand, [a-z][a-z0-9-]{0,31}", strandID)
	}
	return nil
}

// Create returns the holder's folder with this ID. If there is none, it creates one at a random path.
func (ps *Service) Create(ctx context.Context, holder *lookups.ResolvedRecord, strandID string,
	r vault.PlaceRequest) (_ vault.Place, created bool, _ error) {
	if vault.HasFolders(r.Invitation) { // only wallets up to 0.21.0 send such a code here
		return vault.Place{}, false, grant.Errorf(vault.Invalid, `%s: upgrade your wallet, and redeem it with "dcann vault join CODE", `+
			`or with "Redeem an invitation" in the browser`, vault.ErrHasFolders.Detail)
	}
	if err := ps.Provider.RequireActive(ctx); err != nil {
		return vault.Place{}, false, err
	}
	if err := ps.Moves.allow(ctx, holder.ID, strandID, r); err != nil {
		return vault.Place{}, false, err
	}

	p := rows.Folder{Holder: holder.ID, ID: strandID, Path: rows.GeneratedPathPrefix + "/" + rows.RandomName()}
	created = true
	err := ps.Store.Update(ctx, holder.ID, func(t *rows.Txn) error {
		for _, old := range t.FoldersOf(holder.ID) {
			if old.ID == strandID && old.Deleted == "" {
				p = old
				created = false
				return ps.Moves.applyRequest(t, &p, r)
			}
		}

		// The folder will be at the upstream. Encode the customer in its name, so that erasing the customer finds the folder even
		// if the store loses this row.
		if ps.Moves.Upstream {
			p.Path = rows.GeneratedPathPrefix + "/" + files.StorageOwnerFor(t, ps.Provider.ID, holder.ID).NewBlobName()
		}
		a := t.Account(holder.ID)
		if err := ps.Invitations.AdmitCustomer(t, holder.ID, a, r.Invitation); err != nil {
			return err
		}
		holder.CopyKeysTo(&a)

		t.ScheduleJob(ps.Now().Add(24*time.Hour), rows.JobDropUnused, p.Path)
		if err := ps.Moves.applyRequest(t, &p, r); err != nil {
			return err
		}
		return ps.add(t, a, p)
	})
	return holderView(&p, holder.Party), created, err
}

// The method add stores a new folder if the quota allows it, and makes the folder's holder a customer. The argument "a" is the
// holder's account.
func (ps *Service) add(t *rows.Txn, a rows.Account, p rows.Folder) error {
	now := ps.Now()
	p.Usage = rows.Usage{Places: 1}
	p.Created = now.Unix()

	// Record the account's counter at the folder's creation. Deletions in the revocation journal are numbered by the same
	// counter, so a replay can recognise and skip the deletion of an earlier folder at this path.
	p.Act = a.Counter

	if a.Erasing {
		return rows.ErrCustomerBlocked
	}
	if err := accounts.QuotaOf(t, ps.Limits, p.Holder, now).CheckRoomFor(t, a, p.Usage); err != nil {
		return err
	}

	if c := accounts.ReadCustomer(t, p.Holder); !a.Customer {
		c.Since = now.UnixMicro()
		t.Put(rows.PrefixCustomer+string(p.Holder), c)
	}
	accounts.RecordDepartureOrReturn(t, p.Holder, false, now)

	a.Customer = true
	a.Removed = false
	a.Live.AddOrSubtract(1, p.Usage)
	a.Held.AddOrSubtract(1, p.Usage) // a.Held is a.Live plus the trash
	t.PutAccount(p.Holder, a)

	t.Put(rows.PrefixStrandFolder+p.Path, p)
	t.Put(rows.PrefixHolderFolder+string(p.Holder)+"/"+p.Path, p.ID)
	return nil
}

// StoreDisclosure stores the disclosure of a folder's strand, and submits an acceptance if the strand is public. The caller
// passes the disclosure both parsed and as text.
func (ps *Service) StoreDisclosure(ctx context.Context, holder *lookups.ResolvedRecord, strandID string, d registry.Disclosure,
	disclosureText string) (vault.Place, error) {
	var p rows.Folder
	strand := grant.Strand{Digest: d.Digest, Public: d.Strand.Visibility == registry.Public, Class: d.Strand.Class}
	err := ps.Store.Update(ctx, holder.ID, func(t *rows.Txn) (err error) {
		var ok bool
		p, ok = t.FolderOf(holder.ID, d.Strand.Path)
		if !ok || p.ID != strandID {
			return rows.ErrNotYourFolder
		}

		// A move to another vault freezes the folder. Unfreeze it if the record still points to the folder, as happens when a
		// recovery has undone the move.
		if p.FindRegisteredStrand(holder.Record) != nil || strand.In(holder.Record) {
			p.Frozen = false
		}

		// The strand cannot be accepted before the holder's record lists it, so try again later.
		if strand.Public && !strand.In(holder.Record) {
			t.ScheduleJob(ps.Now().Add(time.Minute), rows.JobAccept, p.Path)
		}

		return ps.addDisclosure(t, &p, holder, strand, disclosureText)
	})
	if err == nil {
		err = ps.Acceptor.accept(ctx, holder, &p)
	}
	return holderView(&p, holder.Party), err
}

// addDisclosure adds a disclosure to a folder, and drops the earlier disclosures that are no longer needed.
//
// A thief with the holder's key could replace the strand in the record. The holder then has some days to undo that change by a
// recovery. An old disclosure is therefore kept until two conditions hold: its strand has been absent from the record for
// accounts.TrashRetention, and the strand's removal is final.
func (ps *Service) addDisclosure(t *rows.Txn, p *rows.Folder, holder *lookups.ResolvedRecord, strand grant.Strand, text string) error {
	if !slices.ContainsFunc(p.Strands, func(s rows.DisclosedStrand) bool { return s.Digest == strand.Digest }) {
		p.Strands = append(p.Strands, rows.DisclosedStrand{Strand: strand})
		t.Put(rows.PrefixDisclosure+p.Path+" "+string(strand.Digest), text)
	}

	now := ps.Now()
	kept := p.Strands[:0]
	for _, s := range p.Strands {
		switch {
		case s.In(holder.Record):
			s.Missing = 0
			p.Used = true
		case s.Missing == 0 || s.Digest == strand.Digest: // start the retention period
			s.Missing = now.Unix()
		case now.Sub(time.Unix(s.Missing, 0)) > accounts.TrashRetention && holder.IsLastChangeFinal(now):
			t.Delete(rows.PrefixDisclosure + p.Path + " " + string(s.Digest))
			continue
		}
		kept = append(kept, s)
	}
	p.Strands = kept

	if len(kept) > maxDisclosures {
		return grant.Errorf(vault.Quota, "the strand was edited too often: "+
			"the vault keeps at most %d versions of a strand's description. Try again in four days",
			maxDisclosures)
	}
	t.Put(rows.PrefixStrandFolder+p.Path, p)
	return nil
}

// SubmitAcceptance submits the acceptance for the folder at folderPath, if the holder's record lists its public strand by now.
func (ps *Service) SubmitAcceptance(ctx context.Context, folderPath string) error {
	var p rows.Folder
	if found, err := ps.Store.Read(ctx, rows.PrefixStrandFolder+folderPath, &p); !found || p.Deleted != "" {
		return err
	}
	return ps.Acceptor.accept(ctx, ps.Lookups.LookUpFresh(ctx, p.Holder), &p)
}

// Delete deletes a holder's folder. It succeeds even if the holder has no such folder, and so reveals nothing about other
// holders' folders. The argument "copied" is set only if the deletion ends a move. Such a deletion removes no file at an
// upstream: see RemoveCopiedFiles.
func (ps *Service) Delete(ctx context.Context, holder registry.ID, strandID, folderPath string, copied vault.Copied) error {
	var p rows.Folder
	var keepFolder bool
	err := ps.Store.View(ctx, func(t *rows.Txn) error {
		if t.Get(rows.PrefixStrandFolder+folderPath, &p) && p.Deleted != "" {
			_, hasNewOwner := t.ConflictingClaim(p.Holder, t.UpstreamFolderName(p.Path))
			keepFolder = hasNewOwner || t.HasLeftoverFilesFromMove(p)
		}
		return nil
	})
	if err != nil || p.Holder != holder || p.ID != strandID || keepFolder {
		return err
	}
	if err := ps.Moves.Folders.CheckDeletionAllowed(ctx, p); err != nil {
		return err
	}

	if copied != "" && ps.Moves.Upstream {
		if err := ps.Moves.Folders.CheckEmptyAfterMove(ctx, p, copied); err != nil {
			return err
		}
		return ps.remove(ctx, p, journal.DeletedByMove)
	}

	const byHolder = ""
	err = ps.remove(ctx, p, byHolder)
	if !errors.Is(err, files.ErrFilesMayRemainUpstream) {
		return err
	}
	// If the folder was already deleted, this request is a retry, and the first attempt has warned the holder that files may
	// remain. Succeed, so that the wallet drops the strand.
	if p.Deleted != "" {
		return nil
	}
	return grant.Errorf(vault.FilesRemain, "the folder is removed and its grants are revoked, but the vault's storage may still "+
		"have the files: ask its provider to delete them. Then repeat this step to finish")
}

// The method remove ends a folder's grants, and moves the folder to the trash. The argument "by" is journal.DeletedByProvider,
// journal.DeletedByMove, or empty for the holder's own request.
func (ps *Service) remove(ctx context.Context, p rows.Folder, by string) error {
	for {
		done, err := ps.tryRemove(ctx, p, by)
		if err != nil {
			return err
		}
		if done && by == journal.DeletedByMove {
			return nil
		}
		if done {
			return ps.Backend.ClearFolder(ctx, p)
		}
	}
}

// tryRemove makes one attempt for Service.remove. If the holder deposits a grant during the attempt, that grant may still be
// live, so tryRemove keeps the folder and returns false.
func (ps *Service) tryRemove(ctx context.Context, p rows.Folder, by string) (done bool, _ error) {
	var before rows.Account
	if _, err := ps.Store.Read(ctx, rows.PrefixAccount+string(p.Holder), &before); err != nil {
		return false, err
	}

	endGrants := ps.Grants.RevokeGrantsOnFolder
	if by == journal.DeletedByProvider {
		endGrants = ps.Grants.EndGrantsBeforeFolderRemoval
	}
	if err := endGrants(ctx, p.Holder, p.Path); err != nil {
		return false, err
	}

	err := ps.Store.Update(ctx, p.Holder, func(t *rows.Txn) error {
		a := t.Account(p.Holder)
		done = a.Day == before.Day && a.Deposits == before.Deposits // true if no grant was deposited meanwhile
		if current, ok := t.FolderOf(p.Holder, p.Path); ok && done {
			entry := journal.NewEntry(current, journal.EntryDelete, "")
			entry.Version = by // for a folder, this field records who deleted it
			current.Act = journal.QueueEntryWithNextCounter(t, p.Holder, ps.Now(), entry)
			ps.Trash.DeleteFolder(t, current, by)
		} else if p.Deleted != "" && by == journal.DeletedByMove && !a.Erasing {
			// The folder is already deleted, but that deletion may have failed at the upstream, so record that files may remain.
			t.RecordLeftoverFolder(p.Holder, t.UpstreamFolderName(p.Path), rows.LeftByMove)
		}

		if done && by == journal.DeletedByMove && t.HasLeftoverFilesFromMove(p) {
			journal.RecordFolderClaim(t, t.ClaimOnFolder(p.Holder, t.UpstreamFolderName(p.Path)), rows.ClaimLeftovers, ps.Now())
		}
		if by == journal.DeletedByProvider {
			trash.MarkRemovedIfNoFolders(t, p.Holder)
		}
		return nil
	})
	return done, err
}

// RemoveIfNeverUsed permanently removes the folder at folderPath if it is empty and was never marked as used. It keeps a folder
// whose strand is in the holder's record, or that is the destination of a move.
func (ps *Service) RemoveIfNeverUsed(ctx context.Context, folderPath string) error {
	var p rows.Folder
	if found, err := ps.Store.Read(ctx, rows.PrefixStrandFolder+folderPath, &p); !found || p.Deleted != "" {
		return err
	}

	if empty, err := ps.Deleter.IsFolderEmpty(ctx, p); p.Used || !empty || err != nil {
		return err
	}
	if len(p.Strands) > 0 { // the passport's record may list the folder's strand by now
		holder := ps.Lookups.LookUp(ctx, p.Holder)
		err := lookups.RequireProvedRecord(holder.PartyIfFresh(lookups.MaxProofAge, ps.Now()))
		if err != nil || p.FindRegisteredStrand(holder.Record) != nil {
			return err
		}
	}

	return ps.Store.Update(ctx, p.Holder, func(t *rows.Txn) error {
		current, ok := t.FolderOf(p.Holder, p.Path)
		inUse := current.Used || current.From != nil || current.Usage.Files != 0
		newDisclosure := len(current.Strands) != len(p.Strands)
		if !ok || inUse || newDisclosure {
			return nil
		}

		if !trash.HasTrashedFiles(t, current) {
			ps.Trash.PurgeFolderBatch(t, current)
			accounts.RecordDepartureIfNoFolders(t, p.Holder, ps.Now())
		}
		return nil
	})
}

// ListFoldersAndGrants returns a holder's folders and a page of their grants, from one consistent view of the store.
func (ps *Service) ListFoldersAndGrants(ctx context.Context, holder *lookups.ResolvedRecord, grantCursor string) (vault.Holder, error) {
	var all vault.Holder
	list := func(t *rows.Txn) error {
		ownFolders := t.FoldersOf(holder.ID)

		// The Lost field lists the periods in which the store lost writes that may concern this holder.
		all = vault.Holder{Lost: rollback.ReadLossHistory(t).DataLossPeriodsFor(ownFolders, ps.Now())}
		for _, p := range ownFolders {
			if p.Deleted != "" {
				continue
			}

			shown := holderView(&p, holder.Party)

			// Show the disclosure of the strand that is in the record, or else the newest disclosure.
			s := p.FindRegisteredStrand(holder.Record)
			if s == nil && len(p.Strands) > 0 {
				s = &p.Strands[len(p.Strands)-1]
			}
			if s != nil {
				t.Get(rows.PrefixDisclosure+p.Path+" "+string(s.Digest), &shown.Disclosure)
			}
			all.Places = append(all.Places, shown)
		}

		all.Grants, all.Next = ps.Grants.ListHolderGrants(t, holder.ID, grantCursor)
		return nil
	}

	if err := ps.Guard.ReadWithRollbackCheck(ctx, func() error { return ps.Store.View(ctx, list) }); err != nil {
		return vault.Holder{}, err
	}
	ps.Grants.ReissueReceiptsOfEndedGrants(ctx, all.Grants)
	return all, nil
}
