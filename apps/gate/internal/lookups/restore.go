package lookups

import (
	"bytes"
	"context"
	"errors"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
)

// This file compares a registry record with the version stored in the gate's account row, in case the registry has since been
// restored from a backup. Sequence numbers cannot be compared across such a restore. A thief's update can reuse the number of a
// lost update. When the owner repeats a lost update, it may get a lower number than it had before.
//
// The account therefore stores a mark: the resolver's summary of the record (resolver.Resolver.Mark). Once one of the provider's
// gates has verified a change, all of the provider's gates reject any version of the record without that change.

// lostChange returns the error for clients when a registry restore has lost a change to a record, and the record's owner has not
// yet made the change again.
func lostChange(id registry.ID) *grant.Error {
	return grant.Errorf(grant.Unverifiable, "the registry has lost a change of %s in a restore: its author must sign it again", id)
}

// The method resolve queries the resolver for p's record, and sets p.log, p.mark and p.since. If the registry was restored after
// the account stored its mark, the record is also checked against that mark.
func (ps *Resolver) resolve(ctx context.Context, p *ResolvedRecord, fresh bool) (*resolver.Result, error) {
	// The deadline applies only to the resolver, and not to the store. When the deadline passes, the resolver returns its last
	// proof. The gate then still needs time to check that proof against the store.
	lookupCtx, cancel := context.WithTimeout(ctx, 2*ps.timeout)
	defer cancel()

	q := resolver.Query{Fresh: fresh, RecordOnly: true, Stamp: &p.stamp}
	r, err := ps.resolver.Find(lookupCtx, string(p.ID), q)
	proved := provedResult(r, err)
	if proved == nil {
		return r, err
	}

	if _, timeline := proof.SplitOrigin(proved.Proof.Origin); timeline > 0 { // the registry was restored at some time
		var a rows.Account
		if _, err := ps.store.Read(ctx, rows.PrefixAccount+string(p.ID), &a); err != nil {
			return nil, err
		}
		if replaces(proved.Proof.Origin, a.Log) {
			q.Since = a.Mark
			r, err = ps.resolver.Find(lookupCtx, string(p.ID), q)
			proved = provedResult(r, err)
		}
	}
	if proved == nil {
		return r, err
	}

	p.log = proved.Proof.Origin
	p.since = q.Since
	var unread error
	if p.mark, unread = ps.resolver.Mark(proved); unread != nil {
		return nil, unread
	}
	return r, err
}

// provedResult extracts the proved result from the return values of resolver.Resolver.Find. It returns nil unless the record is
// proved to be active or gone.
func provedResult(r *resolver.Result, err error) *resolver.Result {
	if e, ok := errors.AsType[*resolver.Error](err); ok && e.Kind == resolver.Gone {
		return e.Result
	}
	return r
}

// The function replaces compares two log origins. It reports whether the first has the same country as the second, and a higher
// timeline number. Either origin may be empty.
func replaces(later, earlier string) bool {
	country, timeline := proof.SplitOrigin(later)
	earlierCountry, earlierTimeline := proof.SplitOrigin(earlier)
	return country == earlierCountry && timeline > earlierTimeline
}

// IsOlderThanStoredVersion reports whether the record may lack a change that the gate has already stored in the given account.
func (p *ResolvedRecord) IsOlderThanStoredVersion(account rows.Account) bool {
	switch {
	case replaces(p.log, account.Log):
		return !bytes.Equal(p.since, account.Mark)
	case replaces(account.Log, p.log):
		return true
	}
	return p.seq < account.Seq
}
