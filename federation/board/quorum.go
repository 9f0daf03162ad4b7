package board

import (
	"slices"

	"github.com/dcann/dcann/federation"
)

// RecommendedAuditorQuorum returns the recommended quorum for a zone with auditorCount auditors. It recommends a majority, so
// that compromising one auditor is not enough to forge a proof. It returns 0 for fewer than three auditors, because a majority
// would then need every auditor.
func RecommendedAuditorQuorum(auditorCount int) int {
	if auditorCount < 3 {
		return 0
	}
	return auditorCount/2 + 1
}

// quorumWarnings checks a proposed list of countries, cs, for a quorum that is weak or cannot be met. Clients accept a country's
// responses only if enough witnesses (run by other countries) and auditors have cosigned its transparency log. The result has one
// line for each problem. The base parameter is the current zone, or nil.
func quorumWarnings(cs federation.Countries, base *federation.Zone) (s textLines) {
	mostWitnesses := 0 // the largest number of witnesses of any country
	for i := range cs.Countries {
		c := &cs.Countries[i]
		if !c.Serves() {
			continue
		}

		witnesses := cs.Witnesses(c)
		mostWitnesses = max(mostWitnesses, len(witnesses))
		quorum := cs.Quorum.Witnesses
		switch n := len(witnesses); {
		case n == 0 && quorum > 0:
			s.add("WARNING: %s cannot meet the quorum of %d countries, since no country witnesses it: clients will demand none",
				c.Code, quorum)
		case n < quorum:
			s.add("WARNING: %s cannot meet the quorum of %d countries, since it has only %d: clients will demand all of these, "+
				"and it cannot prove anything new while one is away", c.Code, quorum, n)
		}

		// A new witness needs time before it cosigns. Until then, the witnesses that stay from the current zone must meet the
		// quorum.
		if base == nil || base.Find(c.Code) == nil || !base.Find(c.Code).Serves() {
			continue // clients do not use this country yet, so no lookup can break
		}
		before := base.Witnesses(base.Find(c.Code))
		staying := slices.DeleteFunc(slices.Clone(witnesses), func(w *federation.Country) bool {
			return !slices.ContainsFunc(before, func(was *federation.Country) bool { return was.Cosigner.Key == w.Cosigner.Key })
		})
		if need := min(quorum, len(witnesses)); len(staying) < need {
			s.add("WARNING: %s cannot meet the quorum until a new witness cosigns: it needs %d, "+
				"and %d of its witnesses cosign it today. Start the new witness before you publish: "+
				"uncached lookups in %[1]s then fail for a few seconds, and otherwise until it runs",
				c.Code, need, len(staying))
		}
	}

	// Warn if the quorum requires all witnesses, which can happen after a country leaves.
	if majority := mostWitnesses/2 + 1; cs.Quorum.Witnesses == mostWitnesses && majority < mostWitnesses {
		s.add("WARNING: the quorum needs all %d witnesses of a country, so nothing new is proved while one is down: "+
			"propose --need-witnesses %d", mostWitnesses, majority)
	}

	// A quorum below a majority of the auditors is only a warning, not an error in Countries.Validate: published zones must stay
	// valid, and an emergency can call for a lower quorum.
	majority := RecommendedAuditorQuorum(len(cs.Auditors))
	if cs.Quorum.Auditors < majority {
		s.add("WARNING: the quorum is only %d of %d auditors, so a forged proof needs no majority of them: "+
			"propose --need-auditors %d once all of them cosign", cs.Quorum.Auditors, len(cs.Auditors), majority)
	}

	// Warn if the quorum requires all auditors. That can happen when an auditor is replaced: the board adds a fourth auditor and
	// raises the quorum, and later removes the old auditor without lowering the quorum.
	if majority > 0 && cs.Quorum.Auditors == len(cs.Auditors) {
		s.add("WARNING: the quorum needs all %d auditors, so nothing new is proved while one is down: propose --need-auditors %d",
			len(cs.Auditors), majority)
	}

	// A new auditor also needs time before it cosigns. All countries share the auditors, so the delay can break lookups if any
	// country in the current zone is active or leaving.
	if base == nil || !slices.ContainsFunc(base.Countries.Countries, federation.Country.Serves) {
		return s
	}
	staying := slices.DeleteFunc(slices.Clone(cs.Auditors), func(a federation.Cosigner) bool {
		return !slices.ContainsFunc(base.Auditors, func(was federation.Cosigner) bool { return was.Key == a.Key })
	})
	if len(staying) < cs.Quorum.Auditors {
		s.add("WARNING: no country can meet the quorum until a new auditor has replayed its log: it needs %d, and %d of the auditors "+
			"cosign today. Admit an auditor first, and demand it once it cosigns", cs.Quorum.Auditors, len(staying))
	}
	return s
}
