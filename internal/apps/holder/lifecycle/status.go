// Package lifecycle decides, for the holder of a grant, what its status is and how it gets a successor. It does no I/O.
//
// The wallet in a browser has the same functions, in internal/apps/webwallet/page/model/lifecycle.js. Both run
// testdata/vectors.json, so a change of a rule begins there.
package lifecycle

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// The statuses of a grant beside vault.Live and the reasons of package grant.
const (
	Unknown     = "unknown"     // its vault was not reached
	Missing     = "missing"     // its vault has lost it
	Dropped     = "dropped"     // the holder has revoked it, but its vault had lost it and did not accept it again
	Unconfirmed = "unconfirmed" // its vault says that it has ended, and shows no receipt of that
)

// Facts are all that Judge needs beside the grant.
type Facts struct {
	Now     time.Time
	Held    string      // the status that its vault states without a signature, or Unknown, or Missing
	End     grant.Event // of the verified receipt that has ended it; empty without one
	Dropped bool
	Key     jws.Multikey // that has signed it

	Passport *registry.Record      // in force
	Strands  []registry.Disclosure // of Passport
	Offline  bool                  // no registry was reached, so Strands may be out of date

	Provider, Company *grant.Party // nil if not proved; the checks of that party are then skipped
}

// Standing is what a holder is told of a grant.
type Standing struct {
	Status   string // vault.Live, or why the grant allows nothing
	Disputed bool   // a receipt has ended the grant, and its vault still lists it as live or paused
	Movable  bool   // another vault would take a successor of it
}

// Final reports whether a grant with this status never allows anything again.
func Final(status string) bool {
	return slices.Contains([]string{string(grant.Revoked), string(grant.Replaced), string(grant.Expired), Dropped}, status)
}

// Judge returns the standing of a grant. Only a signed receipt ends a grant before its time.
func Judge(g *grant.Content, f Facts) Standing {
	s := Standing{Status: status(g, f)}
	listed := f.Held == vault.Live || f.Held == string(grant.Paused)
	s.Disputed = f.End != "" && f.Now.Unix() < g.Exp && listed

	f.Provider = nil // the old provider's standing means nothing to the new one
	s.Movable = status(g, f) == vault.Live
	return s
}

// status goes from the strongest evidence to the weakest, so that a vault's unsigned claim never makes a grant look ended.
func status(g *grant.Content, f Facts) string {
	vaultClaimsEnd := !slices.Contains([]string{vault.Live, string(grant.Paused), Missing, Unknown}, f.Held)
	isSigner := func(k registry.Key) bool { return k.Key == f.Key }

	switch {
	case f.End != "": // a receipt is proof, and still says how the grant ended after its expiry
		return string(f.End)
	case f.Dropped && (f.Held == Missing || f.Held == Unknown): // if the vault has it again, it must be revoked again
		return Dropped
	case f.Now.Unix() >= g.Exp: // the expiry is signed in the grant, so it needs no vault
		return string(grant.Expired)
	case f.Held == Unknown: // another device may have ended the grant
		return Unknown
	case vaultClaimsEnd: // without a receipt, the vault could go on serving it
		return Unconfirmed
	case !slices.ContainsFunc(f.Passport.Keys, isSigner): // outranks paused and missing: no vault would accept this signature again
		return string(grant.KeyGone)
	case f.Held != vault.Live: // paused or missing: the vault refuses it, whatever the registry says
		return f.Held
	case f.Offline: // outdated strands could make a working grant look harmless
		return vault.Live
	}
	return atGate(*g, f)
}

// atGate applies the gate's own rule, grant.Check. A grant is live while it allows something with one of its strands.
// A provider or company that is not proved counts as accredited, because the gate may well have a proof.
func atGate(g grant.Content, f Facts) string {
	check := grant.Facts{Now: f.Now, Deposit: grant.Deposit{Time: g.Iat, Key: f.Key}, Holder: grant.Party{Record: f.Passport},
		Provider: grant.Party{Record: &registry.Record{Roles: []registry.Role{registry.RoleProvider}},
			Standing: registry.OrgActive}}
	if f.Provider != nil {
		check.Provider = *f.Provider
	}

	skipCompany := !g.Open() && f.Company == nil
	if skipCompany { // an open grant for public strands passes the same checks, except those of the company
		g.Grantee = grant.Grantee{ID: grant.Anyone}
	} else if !g.Open() {
		check.Grantee = *f.Company
	}

	paths := g.Paths
	if g.LinksAlone() {
		paths = []string{""}
	}

	var reason grant.Reason
	for _, path := range paths {
		check.Path = path
		check.Strands = nil
		for _, d := range f.Strands {
			if s := d.Strand; s.Provider == g.Aud && (s.Path == check.Path || g.LinksAlone()) {
				check.Strands = append(check.Strands,
					grant.Strand{Digest: d.Digest, Public: skipCompany || s.Visibility == registry.Public, Class: s.Class})
			}
		}

		refusal := grant.Check(&g, &check)
		if refusal == nil {
			return vault.Live
		}
		if reason != grant.ClassChanged { // a strand that is still there says more than one that is gone
			reason = grant.ReasonOf(refusal)
		}
	}
	return string(reason)
}
