// Package lifecycle computes a grant's status for its holder, and the steps to replace a grant with a successor. It
// does no I/O.
//
// The browser wallet has the same functions, in apps/webwallet/page/model/lifecycle.js. Both are tested
// against testdata/vectors.json, so change that file first when a rule changes.
package lifecycle

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// Grant statuses. A status can also be vault.Live, or one of the Reason values in package grant.
const (
	Unknown = "unknown" // the grant's vault could not be reached
	Missing = "missing" // the vault has lost the grant
	// Dropped means that the holder revoked a grant that the vault had lost. The vault did not accept the grant again.
	Dropped     = "dropped"
	Unconfirmed = "unconfirmed" // the vault lists the grant as ended, but provides no receipt
)

// GrantFacts holds the inputs of EvaluateGrantStatus, other than the grant itself.
type GrantFacts struct {
	Now     time.Time
	Held    string      // the unsigned status that the grant's vault reports, or Unknown or Missing
	End     grant.Event // the event in the verified receipt that ended the grant; empty if there is none
	Dropped bool
	Key     jws.Multikey // the key that signed the grant

	Passport *registry.Record      // the passport's current record
	Strands  []registry.Disclosure // the strands in Passport
	Offline  bool                  // no registry was reached, so Strands may be out of date

	// Provider and Company are each nil if there is no proof of that party's record. A nil party is not checked.
	Provider, Company *grant.Party
}

// GrantStatus is a grant's state as it is shown to the holder.
type GrantStatus struct {
	Status   string // vault.Live, or the reason why the grant allows no access
	Disputed bool   // true if the vault lists the grant as live or paused, although a receipt has ended it
	Movable  bool   // another vault would accept a grant that replaces this one
}

// IsFinalStatus reports whether a grant with this status has ended permanently.
func IsFinalStatus(status string) bool {
	return slices.Contains([]string{string(grant.Revoked), string(grant.Replaced), string(grant.Expired), Dropped}, status)
}

// EvaluateGrantStatus returns a grant's status. A vault's claim that the grant has ended is accepted only with a signed receipt.
func EvaluateGrantStatus(g *grant.Content, f GrantFacts) GrantStatus {
	s := GrantStatus{Status: status(g, f)}
	listed := f.Held == vault.Live || f.Held == string(grant.Paused)
	s.Disputed = f.End != "" && f.Now.Unix() < g.Exp && listed

	f.Provider = nil // a successor at another vault does not depend on the old provider's status
	s.Movable = status(g, f) == vault.Live
	return s
}

// The status function checks the evidence from strongest to weakest, so that a vault's unsigned claim never makes a grant look
// ended.
func status(g *grant.Content, f GrantFacts) string {
	vaultClaimsEnd := !slices.Contains([]string{vault.Live, string(grant.Paused), Missing, Unknown}, f.Held)
	isSigner := func(k registry.Key) bool { return k.Key == f.Key }

	switch {
	case f.End != "": // a receipt is proof, and takes precedence over a later expiry
		return string(f.End)
	case f.Dropped && (f.Held == Missing || f.Held == Unknown): // Dropped holds only until the vault lists the grant again
		return Dropped
	case f.Now.Unix() >= g.Exp: // the grant itself states the expiry, so no vault is needed
		return string(grant.Expired)
	case f.Held == Unknown: // another device may have ended the grant
		return Unknown
	case vaultClaimsEnd: // without a receipt, the vault could still be honouring the grant
		return Unconfirmed
	case !slices.ContainsFunc(f.Passport.Keys, isSigner): // checked before Held, because no vault accepts a removed key's grant
		return string(grant.KeyGone)
	case f.Held != vault.Live: // the grant is paused or missing, so the vault denies access whatever the registry says
		return f.Held
	case f.Offline: // skip atGate: with outdated strands, it could report a working grant as inactive
		return vault.Live
	}
	return atGate(*g, f)
}

// atGate returns the status that the gate's own rule, grant.Check, gives: a grant is live if it allows access to at least one of
// its strands. A provider or company for which the wallet has no proof is assumed to be accredited, since the gate may have one.
func atGate(g grant.Content, f GrantFacts) string {
	check := grant.Facts{Now: f.Now, Deposit: grant.Deposit{Time: g.Iat, Key: f.Key}, Holder: grant.Party{Record: f.Passport},
		Provider: grant.Party{Record: &registry.Record{Roles: []registry.Role{registry.RoleProvider}},
			OrgStatus: registry.OrgActive}}
	if f.Provider != nil {
		check.Provider = *f.Provider
	}

	skipCompany := !g.Open() && f.Company == nil
	// To skip the checks of the company, treat g as an open grant on public strands.
	if skipCompany {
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
		if reason != grant.ClassChanged { // prefer ClassChanged, which is more informative than a missing strand
			reason = grant.ReasonOf(refusal)
		}
	}
	return string(reason)
}
