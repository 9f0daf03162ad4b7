package state

import "github.com/dcann/dcann/registry"

// judgeAcceptance judges a provider's statement about a strand. AcceptanceState.Check lists the kinds of
// error.
//
// Without a good signature it does not look for a known acceptance. Otherwise anyone could guess what a
// provider has signed and learn from the answer which passport has the granted strand.
func judgeAcceptance(g grounds, acc *registry.Acceptance) (verdict, error) {
	if err := g.home.Check(acc.Sub, g.policy.Country); err != nil {
		return verdict{}, err
	}
	env := registry.AcceptanceEnv{Home: g.home, Now: g.now, Clock: g.clock, Policy: g.policy}
	var err error
	if g.issuer != nil {
		env.Provider = g.issuer.lineage
		if env.ProviderRecord, err = g.issuer.inForce(); err != nil {
			return verdict{}, err
		}
	}
	if g.proposing {
		env.Signature = acc.Verify(env.ProviderRecord)
	}
	if env.Signature == nil {
		if known, err := knownStatement(g, acc.Name); known != nil || err != nil {
			return verdict{known: known}, err
		}
	}
	passport, err := loadRecord(g, acc.Sub)
	if err != nil {
		return verdict{}, err
	}
	var strand *strandRow
	var last *registry.AcceptanceState
	if passport != nil {
		env.Passport = passport.lineage
		if strand = passport.strand(acc.Strand); strand != nil {
			env.Strand, last = strand.Strand.strand(), strand.Accepted.state()
		}
	}
	next, err := last.Check(acc, env)
	return verdict{apply: func(a *applier) (Result, error) { return a.acceptance(acc, passport, strand, next) }}, err
}

// acceptance puts a statement about a strand of passport in force. next is the state of the strand after it.
func (a *applier) acceptance(acc *registry.Acceptance, passport *record, strand *strandRow, next registry.AcceptanceState) (Result, error) {
	digest := acc.Strand.Bytes()
	key := func(count uint64) []byte { return passport.ref.acceptance(digest, count) }
	count := next.Count - 1
	if a.carriesOver() {
		// The count is right, unless level 1 lost it. Level 1 does not look for a free key. There, the row of
		// an older acceptance can be overwritten, and the content hash goes wrong, as in the first release.
		var err error
		if count, err = a.unused(count, key); err != nil {
			return Result{}, err
		}
	}
	next.Count = count + 1
	typ := registry.EntryWithdrawn
	if next.Accepted {
		typ = registry.EntryAccepted
	}
	res, err := a.addStatement(&acc.Statement, passport.ref, key(count), entryOf{typ: typ, subject: strand.disclosure().Subject(acc.Sub), seq: count})
	if err != nil {
		return res, err
	}
	strand.Accepted = newAcceptedRow(next)
	if strand.public() { // the change of any other strand must stay invisible (DESIGN 7)
		passport.Position = res.Position
		a.touch(passport.ref)
	}
	return res, a.w.setRow(passport.ref.key(), &passport.recordRow)
}
