package grants

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// A holder signs a grant for one company, or for anyone (an open grant). The grant covers strands of the holder's data, and names
// each strand by the path of its folder in this vault. A "links alone" grant shares only identity links, and names no folder. The
// gate signs a receipt for each event of a grant.

// Service manages the grants. It accepts deposits (a holder uploads a signed grant), lists grants, and ends them
// (revoke.go).
type Service struct {
	Store     rows.Store
	Exclusive bool // true if no other gate can share the store
	Guard     *rollback.Guard
	Lookups   *lookups.Resolver
	Provider  *lookups.Provider
	Receipts  *Receipts
	Now       func() time.Time
	Log       *slog.Logger
	Limits    Limits
}

// Limits bound the grants of one passport.
type Limits struct {
	Grants   int64 // the maximum number of live grants
	Deposits int64 // the maximum number of new grants per day
}

// StoreGrant stores a holder's grant, and returns its first receipt. The result alreadyStored is true if the grant was already stored.
func (gs *Service) StoreGrant(ctx context.Context, client limit.ClientSource, holder *lookups.ResolvedRecord,
	g *grant.Grant) (receipt string, alreadyStored bool, err error) {
	switch {
	case g.Iss != holder.ID:
		return "", false, grant.Errorf(grant.NotYours, "the grant was issued by %s, but the token belongs to %s",
			g.Iss, holder.ID)
	case g.Aud != gs.Provider.ID:
		return "", false, grant.Errorf(grant.NotYours, "the grant is for the vault of %s, but this vault's provider is %s",
			g.Aud, gs.Provider.ID)
	}

	var row rows.Grant
	alreadyStored, err = gs.Store.Read(ctx, rows.PrefixGrant+string(g.Name), &row)
	if err != nil {
		return "", false, err
	}

	var company *lookups.ResolvedRecord
	var presigned *grant.Receipt
	if !alreadyStored {
		row.Deposit, company, err = gs.checkDeposit(ctx, client, holder, g)
		if err != nil {
			return "", false, err
		}
		presigned, err = gs.Receipts.presign(g.Name, &row, grant.ReceiptContent{Event: grant.EventGranted})
		if err != nil {
			return "", false, err
		}
	}

	err = gs.Store.Update(ctx, holder.ID, func(t *rows.Txn) (err error) {
		t.Presigned = presigned
		alreadyStored = t.Get(rows.PrefixGrant+string(g.Name), &row) // a concurrent request may have stored the grant
		if alreadyStored {
			receipt, err = gs.confirm(t, g, row)
		} else {
			receipt, err = gs.add(t, g, row.Deposit, holder, company)
		}
		return err
	})
	return receipt, alreadyStored, err
}

// checkDeposit validates a new grant. It returns the company's record, or nil for an open grant.
func (gs *Service) checkDeposit(ctx context.Context, from limit.ClientSource, holder *lookups.ResolvedRecord,
	g *grant.Grant) (d grant.Deposit, company *lookups.ResolvedRecord, _ error) {
	now := gs.Now()
	key, err := g.Verify(holder.Record)
	switch {
	case err != nil:
		return d, nil, err
	case key.Retired != nil:
		return d, nil, grant.Errorf(grant.KeyGone, "the passport has retired its key %s: sign with another", key.ID)
	case g.Iat > now.Add(grant.ClockSkew).Unix():
		return d, nil, grant.Errorf(vault.Invalid, "the grant's issue time (iat) is in the future: check your clock; "+
			"the time here is %s",
			now.UTC().Format(time.RFC3339))
	}

	if err := gs.checkPredecessor(ctx, g); err != nil {
		return d, nil, err
	}

	all, err := gs.grantedFolders(ctx, holder, g)
	if err != nil {
		return d, nil, err
	}

	provider, _ := gs.Provider.LookUpRecord(ctx) // grant.Check reports an inactive or unproved provider
	f := grant.Facts{Now: now, Deposit: grant.Deposit{Time: now.Unix(), Key: key.Key}, Holder: holder.Party,
		Provider: provider.PartyIfFresh(lookups.MaxProofAge, now)}

	// The helper "check" runs grant.Check for each folder. Its argument is the function that looks up the company's record.
	check := func(resolve func(context.Context, registry.ID) *lookups.ResolvedRecord) error {
		if !g.Open() {
			company = gs.Lookups.RefreshIfEpochBelow(ctx, resolve(ctx, g.Grantee.ID), g.Grantee.Epoch)
			f.Grantee = company.PartyIfFresh(lookups.MaxProofAge, now)
		}
		for _, p := range all {
			f.Path = p.Path
			f.Strands = p.StrandsForGrantCheck()
			if err := grant.Check(&g.Content, &f); err != nil {
				return err
			}
		}
		return nil
	}

	err = check(gs.Lookups.LookUp)
	if err != nil && gs.Lookups.AllowLookup(from) { // bypass the cache: the wallet may have seen a newer company record
		err = check(gs.Lookups.LookUpFresh)
	}
	return f.Deposit, company, err
}

// checkPredecessor rejects g if the grant that it replaces had already expired when g was issued. Only the holder's grants at
// this vault are considered.
func (gs *Service) checkPredecessor(ctx context.Context, g *grant.Grant) error {
	if g.Replaces == "" {
		return nil
	}

	var old rows.Grant
	if _, err := gs.Store.Read(ctx, rows.PrefixGrant+string(g.Replaces), &old); err != nil || old.Content.Iss != g.Iss {
		return err
	}
	return checkInTime(&g.Content, &old.Content)
}

// grantedFolders returns the folders that a grant covers. Each must be the holder's, and have a strand in the holder's record.
func (gs *Service) grantedFolders(ctx context.Context, holder *lookups.ResolvedRecord, g *grant.Grant) (all []rows.Folder, _ error) {
	err := gs.Store.View(ctx, func(t *rows.Txn) error {
		if g.LinksAlone() {
			all = []rows.Folder{t.MergeStrandsIntoOneFolder(holder.ID)}
			if all[0].FindRegisteredStrand(holder.Record) == nil {
				return grant.Errorf(grant.NotYours, "this passport has no strand at this vault: send the grant to one of its vaults")
			}
		}

		for _, path := range g.Paths {
			p, ok := t.FolderOf(holder.ID, path)
			if !ok || p.FindRegisteredStrand(holder.Record) == nil {
				return grant.Errorf(grant.NotYours,
					`this vault has no folder at %s for a strand of this passport: add one with "dcann vault add"`, path)
			}
			all = append(all, p)
		}
		return nil
	})
	return all, err
}

// The method add stores a validated grant if the holder's quota allows it, and returns the grant's first receipt.
func (gs *Service) add(t *rows.Txn, g *grant.Grant, d grant.Deposit, holder, company *lookups.ResolvedRecord) (string, error) {
	name := string(g.Name)
	a := t.Account(holder.ID)
	l := gs.Limits
	// Days are counted from 1970. A new day resets the daily count.
	if today := d.Time / int64(24*time.Hour/time.Second); a.Day != today {
		a.Day = today
		a.Deposits = 0
	}
	a.Grants++
	a.Deposits++

	switch {
	case a.Blocked:
		return "", rows.ErrCustomerBlocked
	case g.LinksAlone() && len(t.FoldersOf(holder.ID)) == 0: // the holder was erased since checkDeposit
		return "", rows.ErrNotYourFolder
	case t.Get(rows.PrefixGrantTexts+name, new(rows.RawValue)):
		// The grant's text is stored, but its state row is lost. Treat the grant as revoked, because that row may have recorded a
		// revocation.
		return "", grant.Errorf(grant.Revoked, "this vault has lost the state of the grant, "+
			"and cannot tell whether it was revoked: issue a new grant")
	case a.Grants > l.Grants && !gs.replacesLive(t, g, a):
		return "", grant.Errorf(vault.Quota, "a passport may have at most %d live grants here: revoke some", l.Grants)
	case a.Deposits > l.Deposits:
		return "", grant.Errorf(vault.Quota, "a passport may deposit at most %d grants a day here: try again tomorrow", l.Deposits)
	}

	// Update the folders, and add the grant to the indexes.
	for _, path := range g.Paths {
		p, ok := t.FolderOf(holder.ID, path)
		if !ok {
			return "", rows.ErrNotYourFolder
		}

		// Mark the folder as used, because unused folders are removed automatically.
		if !p.Used {
			p.Used = true
			t.Put(rows.PrefixStrandFolder+path, p)
		}

		if !g.Open() {
			continue
		}
		if len(rows.Scan[rows.RawValue](t, rows.PrefixOpenGrant+path+" ", "", maxOpenGrants)) == maxOpenGrants {
			return "", grant.Errorf(vault.Quota, "a strand may have at most %d open grants (that let anyone read): "+
				"revoke one", maxOpenGrants)
		}
		t.Put(rows.PrefixOpenGrant+path+" "+name, true)
	}
	if g.Allows(grant.Subscribe) {
		t.SubscribeGrantToFolders(g.Name, &g.Content)
	}

	// Store the keys of both parties, so that they can revoke during an outage of the registry.
	holder.CopyKeysTo(&a)
	t.PutAccount(holder.ID, a)
	if company != nil {
		t.Lock(string(company.ID))
		companyAccount := t.Account(company.ID)
		company.CopyKeysTo(&companyAccount)
		t.PutAccount(company.ID, companyAccount)
	}

	t.Put(rows.PrefixHolderGrant+string(holder.ID)+"/"+name, true)
	t.ScheduleJob(time.Unix(g.Exp, 0), rows.JobExpire, name)
	receipt, err := gs.Receipts.add(t, g.Name, &rows.Grant{Content: g.Content, Deposit: d},
		grant.ReceiptContent{Event: grant.EventGranted})
	t.Put(rows.PrefixGrantTexts+name, rows.SignedGrantAndReceipts{Grant: g.Text(), Granted: receipt})
	return receipt, err
}

// replacesLive reports whether g replaces a live grant, and so may be stored although the holder's quota of grants is full. The
// exception is needed because the old grant can be ended only after the new one is stored. It applies up to twice the quota.
func (gs *Service) replacesLive(t *rows.Txn, g *grant.Grant, a rows.Account) bool {
	if g.Replaces == "" || a.Grants > 2*gs.Limits.Grants {
		return false
	}

	var old rows.Grant
	if !t.Get(rows.PrefixGrant+string(g.Replaces), &old) {
		return false
	}
	return old.IsActiveOrPaused() && g.Succeeds(g.Replaces, &old.Content) == nil
}

// The method confirm handles a repeated deposit, and returns the grant's first receipt.
//
// It also resumes a paused grant. Grants are paused when the store may have lost revocations: after a restore from a backup, or
// after a rollback (a loss of commits). By depositing the grant again, the holder confirms that it is not revoked.
func (gs *Service) confirm(t *rows.Txn, g *grant.Grant, row rows.Grant) (string, error) {
	if row.Deposit.Stopped == grant.Paused { // a restore records the pause in the row
		row.Deposit.Stopped = ""
		t.Put(rows.PrefixGrant+string(g.Name), row)
	}
	if gs.Guard.EffectiveGrantState(g.Name, &row).Stopped == grant.Paused { // a pause after a rollback is not recorded in the row
		if err := gs.Receipts.addRestoredReceipt(t, g.Name, &row); err != nil {
			return "", err
		}
	}

	var signed rows.SignedGrantAndReceipts
	t.Get(rows.PrefixGrantTexts+string(g.Name), &signed)
	f := grant.Facts{Now: gs.Now(), Deposit: gs.Guard.EffectiveGrantState(g.Name, &row)}
	if !g.LinksAlone() {
		f.Path = g.Paths[0]
	}
	return signed.Granted, grant.CheckScope(&g.Content, &f)
}

// ListHolderGrants returns a page of a holder's grants, and the cursor for the next page.
func (gs *Service) ListHolderGrants(t *rows.Txn, holder registry.ID, cursor string) (page []vault.Held, nextCursor string) {
	const maxItems = 500
	for _, e := range rows.Scan[rows.RawValue](t, rows.PrefixHolderGrant+string(holder)+"/", cursor, maxItems) {
		var row rows.Grant
		var signed rows.SignedGrantAndReceipts
		t.Get(rows.PrefixGrant+e.Key, &row)
		t.Get(rows.PrefixGrantTexts+e.Key, &signed)

		d := gs.Guard.EffectiveGrantState(grant.Name(e.Key), &row)
		if row.IsActiveOrPaused() && gs.Now().Unix() >= row.Content.Exp {
			d.Stopped = grant.Expired
		}

		page = append(page, vault.Held{Name: grant.Name(e.Key), Grant: signed.Grant, Status: cmp.Or(string(d.Stopped), vault.Live),
			Provider: d.Provider, Successor: d.Successor, Receipt: signed.Ended})
		if len(page) == maxItems {
			nextCursor = e.Key
		}
	}
	return page, nextCursor
}
