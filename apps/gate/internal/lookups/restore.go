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

// This file compares a record with its account across a restore of the registry. Sequence numbers say nothing then: a thief can
// reach a lost one, and the owner's repair may have a lower one. So the account has the resolver's mark of the record, and
// each gate of the provider refuses what has lost a change that any of them has proved.

// lostChange is the error for clients about a record that waits for its repair.
func lostChange(id registry.ID) *grant.Error {
	return grant.Errorf(grant.Unverifiable, "the registry has lost a change of %s in a restore: its author must sign it again", id)
}

// resolve asks the resolver for the record of p, and sets the log and the marks of p.
func (ps *Resolver) resolve(ctx context.Context, p *Resolved, fresh bool) (*resolver.Result, error) {
	// This deadline is not for the store: when it has passed, the resolver returns its last proof, which must still be checked.
	lookupCtx, cancel := context.WithTimeout(ctx, 2*ps.timeout)
	defer cancel()

	q := resolver.Query{Fresh: fresh, RecordOnly: true, Stamp: &p.stamp}
	r, err := ps.resolver.Find(lookupCtx, string(p.ID), q)
	proved := provedResult(r, err)
	if proved == nil {
		return r, err
	}

	if _, epoch := proof.SplitOrigin(proved.Proof.Origin); epoch > 0 { // the registry was restored at some time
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

// provedResult returns what Resolver.Find has proved of a record that is active or gone, and otherwise nil.
func provedResult(r *resolver.Result, err error) *resolver.Result {
	if e, ok := errors.AsType[*resolver.Error](err); ok && e.Kind == resolver.Gone {
		return e.Result
	}
	return r
}

// replaces reports whether the log later has come after the log earlier in the same country. Either may be empty.
func replaces(later, earlier string) bool {
	country, epoch := proof.SplitOrigin(later)
	earlierCountry, earlierEpoch := proof.SplitOrigin(earlier)
	return country == earlierCountry && epoch > earlierEpoch
}

// OlderThan reports whether the record may lack a change that the account has.
func (p *Resolved) OlderThan(a rows.Account) bool {
	switch {
	case replaces(p.log, a.Log):
		return !bytes.Equal(p.since, a.Mark)
	case replaces(a.Log, p.log):
		return true
	}
	return p.seq < a.Seq
}
