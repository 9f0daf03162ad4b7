package gate

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// grantSet manages the grants. It accepts deposits (a holder uploads a signed grant), lists grants, and ends them
// (revoke.go).
type grantSet struct {
	store    store
	format   *storeFormat
	guard    *rollbackGuard
	parties  *partyResolver
	provider *provider
	receipts *receiptLog
	now      func() time.Time
	log      *slog.Logger
	limits   Limits
}

// deposit stores a holder's grant, and returns its first receipt. known is true if the grant was stored already.
func (gs *grantSet) deposit(ctx context.Context, from limit.Source, holder *party,
	given *grant.Grant) (receipt string, known bool, err error) {
	switch {
	case given.Iss != holder.id:
		return "", false, grant.Errorf(grant.NotYours, "the grant was issued by %s, but the token belongs to %s",
			given.Iss, holder.id)
	case given.Aud != gs.provider.id:
		return "", false, grant.Errorf(grant.NotYours, "the grant is for the vault of %s, but this vault's provider is %s",
			given.Aud, gs.provider.id)
	}

	var row grantRow
	known, err = gs.store.read(ctx, prefixGrant+string(given.Name), &row)
	if err != nil {
		return "", false, err
	}

	var grantee *party
	if !known {
		row.Deposit, grantee, err = gs.checkDeposit(ctx, from, holder, given)
		if err != nil {
			return "", false, err
		}
		if err := gs.format.admit(ctx, given.Permission); err != nil {
			return "", false, err
		}
	}

	err = gs.store.update(ctx, holder.id, func(t *txn) (err error) {
		known = t.get(prefixGrant+string(given.Name), &row) // a concurrent request may have stored it
		if known {
			receipt, err = gs.confirm(t, given, row)
		} else {
			receipt, err = gs.add(t, given, row.Deposit, holder, grantee)
		}
		return err
	})
	return receipt, known, err
}

// checkDeposit validates a new grant. It returns the grantee's record, or nil for an open grant.
func (gs *grantSet) checkDeposit(ctx context.Context, from limit.Source, holder *party,
	given *grant.Grant) (d grant.Deposit, grantee *party, _ error) {
	now := gs.now()
	key, err := given.Verify(holder.Record)
	switch {
	case err != nil:
		return d, nil, err
	case key.Retired != nil:
		return d, nil, grant.Errorf(grant.KeyGone, "the passport has retired its key %s: sign with another", key.ID)
	case given.Iat > now.Add(grant.ClockSkew).Unix():
		return d, nil, grant.Errorf(vault.Invalid, "the grant's issue time (iat) is in the future: check your clock; "+
			"the time here is %s",
			now.UTC().Format(time.RFC3339))
	}

	all, err := gs.grantedPlaces(ctx, holder, given)
	if err != nil {
		return d, nil, err
	}

	provider, _ := gs.provider.record(ctx) // grant.Check reports an inactive or unproved provider
	f := grant.Facts{Now: now, Deposit: grant.Deposit{Time: now.Unix(), Key: key.Key}, Holder: holder.Party,
		Provider: provider.withMaxAge(maxProofAge, now)}
	check := func(resolve func(context.Context, registry.ID) *party) error {
		if !given.Open() {
			grantee = resolve(ctx, given.Grantee.ID)
			f.Grantee = grantee.withMaxAge(maxProofAge, now)
		}
		for _, p := range all {
			f.Path = p.Path
			f.Strands = p.strands()
			if err := grant.Check(&given.Content, &f); err != nil {
				return err
			}
		}
		return nil
	}

	err = check(gs.parties.get)
	if err != nil && gs.parties.mayLookUp(from) { // the wallet may have seen a newer record of the grantee
		err = check(gs.parties.getFresh)
	}
	return f.Deposit, grantee, err
}

// grantedPlaces returns the places that a grant covers. Each must be the holder's, and have a strand in the holder's record.
func (gs *grantSet) grantedPlaces(ctx context.Context, holder *party, given *grant.Grant) (all []place, _ error) {
	err := gs.store.view(ctx, func(t *txn) error {
		if given.LinksAlone() {
			all = []place{t.allPlaces(holder.id)}
			if all[0].inRecord(holder.Record) == nil {
				return grant.Errorf(grant.NotYours, "this passport has no strand at this vault: send the grant to one of its vaults")
			}
		}

		for _, path := range given.Paths {
			p, ok := t.placeOf(holder.id, path)
			if !ok || p.inRecord(holder.Record) == nil {
				return grant.Errorf(grant.NotYours,
					`this vault has no folder at %s for a strand of this passport: add one with "dcann vault add"`, path)
			}
			all = append(all, p)
		}
		return nil
	})
	return all, err
}

// add stores a validated grant if the holder's quota allows it, and returns its first receipt.
func (gs *grantSet) add(t *txn, given *grant.Grant, d grant.Deposit, holder, grantee *party) (string, error) {
	name := string(given.Name)
	a := t.account(holder.id)
	l := gs.limits
	if today := d.Time / int64(day/time.Second); a.Day != today {
		a.Day = today
		a.Deposits = 0
	}
	a.Grants++
	a.Deposits++

	switch {
	case a.Blocked:
		return "", errBlocked
	case given.LinksAlone() && len(t.placesOf(holder.id)) == 0: // the holder was erased since checkDeposit
		return "", errNotYours
	case t.get(prefixGrantTexts+name, new(rawValue)): // the grant's state row is lost, and may have recorded a revocation
		return "", grant.Errorf(grant.Revoked, "this vault has lost the state of the grant, "+
			"and cannot tell whether it was revoked: issue a new grant")
	case a.Grants > l.Grants && !gs.replacesLive(t, given, a):
		return "", grant.Errorf(vault.Quota, "a passport may have at most %d live grants here: revoke some", l.Grants)
	case a.Deposits > l.Deposits:
		return "", grant.Errorf(vault.Quota, "a passport may deposit at most %d grants a day here: try again tomorrow", l.Deposits)
	}

	// Mark the places as used, and add the grant to the indexes.
	for _, path := range given.Paths {
		p, ok := t.placeOf(holder.id, path)
		if !ok {
			return "", errNotYours
		}
		if !p.Used {
			p.Used = true
			t.put(prefixPlace+path, p)
		}

		if !given.Open() {
			continue
		}
		if len(scan[rawValue](t, prefixOpenGrant+path+" ", "", maxOpenGrants)) == maxOpenGrants {
			return "", grant.Errorf(vault.Quota, "a strand may have at most %d open grants (that let anyone read): "+
				"revoke one", maxOpenGrants)
		}
		t.put(prefixOpenGrant+path+" "+name, true)
	}
	if given.Allows(grant.Subscribe) {
		t.subscribe(given.Name, &given.Content)
	}

	// Store the keys of both parties, so that they can revoke during an outage of the registry.
	a.setProvedKeys(holder)
	t.putAccount(holder.id, a)
	if grantee != nil {
		t.lock(grantee.id)
		theirs := t.account(grantee.id)
		theirs.setProvedKeys(grantee)
		t.putAccount(grantee.id, theirs)
	}

	t.put(prefixHolderGrant+string(holder.id)+"/"+name, true)
	t.schedule(time.Unix(given.Exp, 0), jobExpire, name)
	receipt, err := gs.receipts.add(t, given.Name, &grantRow{Content: given.Content, Deposit: d},
		grant.ReceiptContent{Event: grant.EventGranted})
	t.put(prefixGrantTexts+name, grantTexts{Grant: given.Text(), Granted: receipt})
	return receipt, err
}

// replacesLive reports whether a grant replaces a live one. That is allowed even if the holder's quota of grants is full.
func (gs *grantSet) replacesLive(t *txn, given *grant.Grant, a account) bool {
	if given.Replaces == "" || a.Grants > 2*gs.limits.Grants {
		return false
	}

	var old grantRow
	if !t.get(prefixGrant+string(given.Replaces), &old) {
		return false
	}
	return old.isLive() && given.Succeeds(given.Replaces, &old.Content) == nil
}

// confirm answers a repeated deposit with the first receipt. It also resumes a grant that a restore or a rollback has
// paused.
func (gs *grantSet) confirm(t *txn, given *grant.Grant, row grantRow) (string, error) {
	if row.Deposit.Stopped == grant.Paused { // paused by a restore without a journal
		row.Deposit.Stopped = ""
		t.put(prefixGrant+string(given.Name), row)
	}
	if gs.guard.effectiveDeposit(given.Name, &row).Stopped == grant.Paused { // paused by a rollback
		if err := gs.receipts.addRestoredReceipt(t, given.Name, &row); err != nil {
			return "", err
		}
	}

	var signed grantTexts
	t.get(prefixGrantTexts+string(given.Name), &signed)
	f := grant.Facts{Now: gs.now(), Deposit: gs.guard.effectiveDeposit(given.Name, &row)}
	if !given.LinksAlone() {
		f.Path = given.Paths[0]
	}
	return signed.Granted, grant.CheckScope(&given.Content, &f)
}

// list returns a page of a holder's grants, and the cursor of the next one.
func (gs *grantSet) list(t *txn, holder registry.ID, after string) (all []vault.Held, next string) {
	const most = 500
	for _, e := range scan[rawValue](t, prefixHolderGrant+string(holder)+"/", after, most) {
		var row grantRow
		var signed grantTexts
		t.get(prefixGrant+e.key, &row)
		t.get(prefixGrantTexts+e.key, &signed)

		d := gs.guard.effectiveDeposit(grant.Name(e.key), &row)
		if row.isLive() && gs.now().Unix() >= row.Content.Exp {
			d.Stopped = grant.Expired
		}

		all = append(all, vault.Held{Name: grant.Name(e.key), Grant: signed.Grant, Status: cmp.Or(string(d.Stopped), vault.Live),
			Provider: d.Provider, Successor: d.Successor, Receipt: signed.Ended})
		if len(all) == most {
			next = e.key
		}
	}
	return all, next
}
