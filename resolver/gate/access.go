package gate

import (
	"context"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/internal/parties"
	"github.com/dcann/dcann/resolver/gate/internal/rollback"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
)

// This file checks requests against grants. In a grant, a holder allows a company (the grantee) to use some strands of their
// data. Each strand is stored in a folder, called a place, which the grant names by its path. A grant is valid only while
// the registries prove the records of holder, grantee and provider.

// accessChecker decides what a grant allows at this moment. It gathers the facts for grant.Check, and records each access
// with a receipt.
type accessChecker struct {
	store    rows.Store
	guard    *rollback.Guard
	parties  *parties.Resolver
	provider *parties.Provider
	receipts *receiptLog
	now      func() time.Time
	outage   time.Duration // Config.Outage
	readOnly rows.ReadOnly
}

// grantedAccess is a request that has passed grant.Check, with the row and the facts that the check used.
type grantedAccess struct {
	name  grant.Name
	row   rows.Grant
	facts grant.Facts
}

// authorize checks an action on one strand of a grant. choose picks the strand's path from the grant's paths. An empty
// action checks only that the grant is valid. key is the key with which the client got its token.
func (ac *accessChecker) authorize(ctx context.Context, name grant.Name, key jws.Multikey, action grant.Action,
	choose func(paths []string) string) (*grantedAccess, error) {
	a := new(grantedAccess)
	f := &a.facts
	content := &a.row.Content
	var holder rows.Account

	gather := func(t *rows.Txn) error {
		*a = grantedAccess{name: name, facts: grant.Facts{Now: ac.now(), Action: action, TokenKey: key}}
		if !rows.GetCached(t, rows.PrefixGrant+string(name), &a.row) {
			return grant.Errorf(vault.Unauthorised, "this vault has no such grant")
		}

		f.Deposit = ac.guard.EffectiveDeposit(name, &a.row)
		f.Path = choose(content.Paths)
		if err := grant.CheckScope(content, f); err != nil {
			return err
		}

		rows.GetCached(t, rows.PrefixAccount+string(content.Iss), &holder)

		// Collect the strands that the holder has disclosed to this vault. grant.Check requires the holder's record to list
		// one of them.
		switch p := (rows.Place{}); {
		case holder.Blocked: // no strands, so the check fails
		case content.LinksAlone(): // the grant names no path, so a strand of any place will do
			p = t.AllPlaces(content.Iss)
			f.Strands = p.GrantStrands()
		case rows.GetCached(t, rows.PrefixPlace+f.Path, &p) && p.BelongsTo(content.Iss):
			f.Strands = p.GrantStrands()
		}

		rows.GetCached(t, a.accessesKey(), &f.Accesses)
		return nil
	}
	if err := ac.guard.ReadVerified(ctx, func() error { return ac.store.View(ctx, gather) }); err != nil {
		return nil, err
	}

	// While a registry is unreachable, a read may rely on an older proof of a record. An append always needs a recent proof.
	maxAge := ac.outage
	if action == grant.Append {
		maxAge = parties.MaxProofAge
	}

	provider, _ := ac.provider.Record(ctx) // grant.Check reports an inactive or unproved provider
	f.Provider = provider.WithMaxAge(maxAge, f.Now)
	f.Holder = ac.parties.GetAtLeast(ctx, content.Iss, holder).WithMaxAge(maxAge, f.Now)
	if !content.Open() {
		f.Grantee = ac.parties.Get(ctx, content.Grantee.ID).WithMaxAge(maxAge, f.Now)
	}

	return a, grant.Check(content, f)
}

// accessesKey returns the key of the row that counts the accesses to this strand under this grant.
func (a *grantedAccess) accessesKey() string {
	return rows.PrefixGrant + string(a.name) + "/" + a.facts.Path
}

// pathContaining returns a choose function for authorize that picks the path in which route lies.
func pathContaining(route string) func([]string) string {
	return func(paths []string) string {
		for _, path := range paths {
			if rest, ok := strings.CutPrefix(route, path); ok && strings.HasPrefix(rest, "/") {
				return path
			}
		}
		return ""
	}
}

var errNoToken = grant.Errorf(vault.Unauthorised,
	"expected the header Authorization: Bearer, with a token from %s", vault.PathToken)

// maxOpenGrants limits the open grants (grants to anyone) of a strand. A request without a token tries each of them.
const maxOpenGrants = 8

// authorizeOpen finds an open grant that allows reading the route without a token.
func (ac *accessChecker) authorizeOpen(ctx context.Context, route string) (*grantedAccess, error) {
	var open []rows.KeyValue[rows.Raw]
	err := ac.store.View(ctx, func(t *rows.Txn) error {
		for path := range rows.PathsIn(route) {
			if len(open) == 0 && registry.ValidPath(path) {
				open = rows.Scan[rows.Raw](t, rows.PrefixOpenGrant+path+" ", "", maxOpenGrants)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	refusal := error(errNoToken)
	for _, e := range open {
		const noTokenKey = ""
		a, err := ac.authorize(ctx, grant.Name(e.Key), noTokenKey, grant.Read, pathContaining(route))
		if err == nil {
			return a, nil
		}
		refusal = err
	}
	return nil, refusal
}

// recheck repeats the check inside a transaction, since other requests may have changed the rows. The caller has locked the
// holder's passport, so no revocation or other access can come between this check and the receipt.
func (ac *accessChecker) recheck(t *rows.Txn, a *grantedAccess) error {
	a.row = rows.Grant{}
	a.facts.Accesses = grant.Accesses{}
	rows.GetCached(t, rows.PrefixGrant+string(a.name), &a.row)
	t.Get(a.accessesKey(), &a.facts.Accesses)

	a.facts.Now = ac.now()
	a.facts.Deposit = ac.guard.EffectiveDeposit(a.name, &a.row)
	return grant.Check(&a.row.Content, &a.facts)
}

// presign signs the receipt of an access before its transaction, for rows.Txn.Presigned.
func (ac *accessChecker) presign(a *grantedAccess, c grant.ReceiptContent) (*grant.Receipt, error) {
	return ac.receipts.presign(a.name, &a.row, c)
}

// record counts a new access, and returns its receipt.
func (ac *accessChecker) record(t *rows.Txn, a *grantedAccess, c grant.ReceiptContent) (string, error) {
	accesses := a.facts.Accesses.Add(a.facts.Action, a.row.Content.Frequency, a.facts.Now)
	t.Put(a.accessesKey(), accesses)
	c.Path = a.facts.Path
	return ac.receipts.add(t, a.name, &a.row, c)
}

// recordRead writes the receipt of a read. Reads in quick succession count as one access with one receipt, so it does
// nothing while such an access is under way (Accesses.Reading). It signs the receipt before it takes the holder's lock, so
// that the lock is held briefly.
func (ac *accessChecker) recordRead(ctx context.Context, a *grantedAccess) error {
	if a.facts.Accesses.Reading(ac.now()) {
		return nil
	}
	if err := ac.readOnly.Check(); err != nil { // the store is being copied, and the copy would lack the receipt
		return err
	}

	receipt := grant.ReceiptContent{Event: grant.EventRead, Path: a.facts.Path}
	signed, err := ac.presign(a, receipt)
	if err != nil {
		return err
	}

	return ac.store.Update(ctx, a.row.Content.Iss, func(t *rows.Txn) error {
		if err := ac.recheck(t, a); err != nil || a.facts.Accesses.Reading(a.facts.Now) {
			return err
		}
		t.Presigned = signed
		_, err := ac.record(t, a, receipt)
		return err
	})
}

// transferChecks returns two checks for a running transfer: a cheap one for whether the grant has ended, and the full one.
// Both read the store, so they see changes made by other gates.
func (ac *accessChecker) transferChecks(ctx context.Context, a *grantedAccess) (ended, allowed func() error) {
	content := a.row.Content
	path := a.facts.Path
	key := a.facts.TokenKey

	ended = func() error {
		var row rows.Grant
		return ac.guard.ReadVerified(ctx, func() error {
			err := ac.store.View(ctx, func(t *rows.Txn) error {
				rows.GetCached(t, rows.PrefixGrant+string(a.name), &row)
				return nil
			})
			if err != nil {
				return err
			}

			facts := grant.Facts{Now: ac.now(), Deposit: ac.guard.EffectiveDeposit(a.name, &row), Path: path}
			return grant.CheckScope(&content, &facts)
		})
	}

	allowed = func() error {
		const noAction = "" // checks only that the grant is still valid
		_, err := ac.authorize(ctx, a.name, key, noAction, func([]string) string { return path })
		return err
	}
	return ended, allowed
}
