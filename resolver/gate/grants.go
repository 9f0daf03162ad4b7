package gate

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// maxOpenGrants bounds the work for a request without a token, which tries each open grant of its strand.
const maxOpenGrants = 8

// deposit answers POST dcann/grants.
func (g *Gate) deposit(c *call) error {
	ctx := c.r.Context()
	who, err := g.client(c, newProof, vault.ScopeHolder)
	if err != nil {
		return err
	}
	body, err := c.body("application/jwt", grant.MaxText+2)
	if err != nil {
		return err
	}
	given, err := grant.Parse(string(bytes.TrimSpace(body)))
	switch {
	case err != nil:
		return err
	case given.Iss != who.id:
		return grant.Errorf(grant.NotYours, "the grant is one of %s, and the token one of %s", given.Iss, who.id)
	case given.Aud != g.config.Provider:
		return grant.Errorf(grant.NotYours, "the grant is for the vault of %s, and this is that of %s", given.Aud, g.config.Provider)
	}
	var row grantRow
	known, err := g.store.read(ctx, grants+string(given.Name), &row)
	if err != nil {
		return err
	}
	var grantee *party
	if !known {
		if row.Deposit, grantee, err = g.checkDeposit(c, who, given); err != nil {
			return err
		}
	}
	answer := vault.Receipted{Name: string(given.Name)}
	err = g.store.update(ctx, who.id, func(t *rows) (err error) {
		if known = t.get(grants+answer.Name, &row); known {
			answer.Receipt, err = g.confirm(t, given, row)
		} else {
			answer.Receipt, err = g.addGrant(t, given, row.Deposit, who.party, grantee)
		}
		return err
	})
	if err != nil {
		return err
	}
	if known {
		return c.json(http.StatusOK, answer)
	}
	return c.json(http.StatusCreated, answer)
}

// checkDeposit judges a new grant. It returns the grantee's record, or nil for an open grant.
func (g *Gate) checkDeposit(c *call, who *client, given *grant.Grant) (d grant.Deposit, grantee *party, _ error) {
	ctx, now := c.r.Context(), g.now()
	key, err := given.Verify(who.Record)
	switch {
	case err != nil:
		return d, nil, err
	case key.Retired != nil:
		return d, nil, grant.Errorf(grant.KeyGone, "the passport has retired its key %s: sign with another", key.ID)
	case given.Iat > now.Add(grant.ClockSkew).Unix():
		return d, nil, grant.Errorf(vault.Invalid, "iat lies in the future: the time here is %s", now.UTC().Format(time.RFC3339))
	}
	var all []place
	err = g.store.view(ctx, func(t *rows) error {
		if given.LinksAlone() {
			all = []place{t.allPlaces(who.id)}
			if all[0].inRecord(who.Record) == nil {
				return grant.Errorf(grant.NotYours, "this passport has no ready place here: deposit the grant at a vault of hers")
			}
		}
		for _, path := range given.Paths {
			p, ok := t.placeOf(who.id, path)
			if !ok || p.inRecord(who.Record) == nil {
				return grant.Errorf(grant.NotYours, "%s is not a ready place of this passport", path)
			}
			all = append(all, p)
		}
		return nil
	})
	if err != nil {
		return d, nil, err
	}
	provider, _ := g.provider(ctx) // Check says what is wrong with it
	f := grant.Facts{Now: now, Deposit: grant.Deposit{Time: now.Unix(), Key: key.Key}, Holder: who.Party,
		Provider: provider.aged(fresh, now)}
	check := func(resolve func(context.Context, registry.ID) *party) error {
		if !given.Open() {
			grantee = resolve(ctx, given.Grantee.ID)
			f.Grantee = grantee.aged(fresh, now)
		}
		for _, p := range all {
			f.Path, f.Strands = p.Path, p.strands()
			if err := grant.Check(&given.Content, &f); err != nil {
				return err
			}
		}
		return nil
	}
	if err = check(g.parties.get); err != nil && g.mayLookUp(c) { // the wallet may have seen a newer record of the grantee
		err = check(g.parties.afresh)
	}
	return f.Deposit, grantee, err
}

func (p *place) strands() []grant.Strand {
	all := make([]grant.Strand, len(p.Strands))
	for i, s := range p.Strands {
		all[i] = s.Strand
	}
	return all
}

// allPlaces returns a place without a path that has the disclosures of all her places. A grant for links alone holds
// while one of them is in her record.
func (t *rows) allPlaces(holder registry.ID) (all place) {
	for _, p := range t.placesOf(holder) {
		if p.belongsTo(holder) {
			all.Strands = append(all.Strands, p.Strands...)
		}
	}
	return all
}

// addGrant stores a grant that was checked, and returns its first receipt.
func (g *Gate) addGrant(t *rows, given *grant.Grant, d grant.Deposit, holder, grantee *party) (string, error) {
	name, a, l := string(given.Name), t.account(holder.id), g.config.Limits
	if today := d.Time / int64(day/time.Second); a.Day != today {
		a.Day, a.Deposits = today, 0
	}
	switch a.Grants, a.Deposits = a.Grants+1, a.Deposits+1; {
	case a.Blocked:
		return "", errBlocked
	case a.Grants > l.Grants && !g.replacesLive(t, given, a):
		return "", grant.Errorf(vault.Quota, "a passport may have %d live grants here: revoke some", l.Grants)
	case a.Deposits > l.Deposits:
		return "", grant.Errorf(vault.Quota, "a passport may deposit %d grants a day here: go on tomorrow", l.Deposits)
	}
	for _, path := range given.Paths {
		p, ok := t.placeOf(holder.id, path)
		if !ok {
			return "", errNotYours
		}
		if !p.Used {
			p.Used = true
			t.put(places+path, p)
		}
		if !given.Open() {
			continue
		}
		if len(scan[anyValue](t, openGrants+path+" ", "", maxOpenGrants)) == maxOpenGrants {
			return "", grant.Errorf(vault.Quota, "a strand may have %d open grants: revoke one", maxOpenGrants)
		}
		t.put(openGrants+path+" "+name, true)
	}
	a.prove(holder)
	t.putAccount(holder.id, a)
	if grantee != nil {
		t.lock(grantee.id)
		theirs := t.account(grantee.id)
		theirs.prove(grantee)
		t.putAccount(grantee.id, theirs)
	}
	t.put(grantsOf+string(holder.id)+"/"+name, true)
	t.schedule(time.Unix(given.Exp, 0), workExpire, name)
	receipt, err := g.addReceipt(t, given.Name, &grantRow{Content: given.Content, Deposit: d},
		grant.ReceiptContent{Event: grant.EventGranted})
	t.put(texts+name, grantTexts{Grant: given.Text(), Granted: receipt})
	return receipt, err
}

// replacesLive reports whether a grant renews a live one. A holder at her quota can still do that.
func (g *Gate) replacesLive(t *rows, given *grant.Grant, a account) bool {
	var old grantRow
	return given.Replaces != "" && a.Grants <= 2*g.config.Limits.Grants && t.get(grants+string(given.Replaces), &old) &&
		old.counts() && given.Succeeds(given.Replaces, &old.Content) == nil
}

// confirm answers a repeated deposit with the first receipt. It ends a pause.
func (g *Gate) confirm(t *rows, given *grant.Grant, row grantRow) (string, error) {
	if row.Deposit.Stopped == grant.Paused {
		row.Deposit.Stopped = ""
		t.put(grants+string(given.Name), row)
	}
	var signed grantTexts
	t.get(texts+string(given.Name), &signed)
	f := grant.Facts{Now: g.now(), Deposit: row.Deposit}
	if !given.LinksAlone() {
		f.Path = given.Paths[0]
	}
	return signed.Granted, grant.CheckScope(&given.Content, &f)
}

// grantsOf returns a page of a holder's grants, and the cursor of the next one.
func (g *Gate) grantsOf(t *rows, holder registry.ID, after string) (all []vault.Held, next string) {
	const most = 500
	for _, e := range scan[anyValue](t, grantsOf+string(holder)+"/", after, most) {
		var row grantRow
		var signed grantTexts
		t.get(grants+e.key, &row)
		t.get(texts+e.key, &signed)
		d := row.Deposit
		if row.counts() && g.now().Unix() >= row.Content.Exp {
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
