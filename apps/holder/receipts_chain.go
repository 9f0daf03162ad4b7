package holder

import (
	"cmp"
	"errors"
	"slices"

	"github.com/dcann/dcann/apps/holder/lifecycle"
	"github.com/dcann/dcann/registry/grant"
)

// checkChain checks that a grant's receipts form a hash chain. A gap is allowed if a gate lost receipts in a restore, because the
// wallet may have saved only some of the lost receipts. An access after an ending receipt is always an error.
func (rc *Receipts) checkChain(g *Grant) (faults error) {
	chain := grant.Chains{}
	runs := runsOf(g.receipts)
	for i, run := range runs {
		if last := chain[g.Name]; last != nil && !last.Event.Ends() {
			delete(chain, g.Name)
		}
		notLive := g.held == lifecycle.Missing || g.held == lifecycle.Unknown || g.held == string(grant.Paused)
		unlisted := i < len(runs)-1 || notLive

		for _, r := range run {
			last := chain[g.Name]
			open := last == nil || !last.Event.Ends()
			if open && slices.Contains(g.void, r.Prev) { // the previous receipt has a bad signature, which was already reported
				chain[g.Name] = r
				last = r
			}

			if last == nil && r.Seq > 0 && unlisted { // the first receipts are missing, as when another device issued the grant
				rc.device.say("WARNING: grant %s: the receipts before number %d are missing: the vault lost them, "+
					"or could not be reached",
					g.Name, r.Seq)
				chain[g.Name] = r
			}

			unended := last != nil && !last.Event.Ends()
			gap := unended && r.Seq > last.Seq+1 && r.Event != grant.EventRestored
			if gap && (unlisted || lostInRestore(run, last, r)) {
				rc.device.say("WARNING: grant %s: the receipts between numbers %d and %d are missing: the vault lost them, "+
					"or could not be reached",
					g.Name, last.Seq, r.Seq)
				chain[g.Name] = r
			}

			faults = errors.Join(faults, chain.Add(r))
		}
	}
	return faults
}

// runsOf splits a grant's receipts into runs of sequence numbers. The numbers restart at 0 when a gate has lost the grant and
// receives it again.
func runsOf(receipts []*grant.Receipt) [][]*grant.Receipt {
	starts := slices.DeleteFunc(slices.Clone(receipts), func(r *grant.Receipt) bool { return r.Seq != 0 })
	slices.SortStableFunc(starts, func(a, b *grant.Receipt) int { return cmp.Compare(a.Iat, b.Iat) })
	runs := make([][]*grant.Receipt, max(1, len(starts)))
	for _, r := range receipts {
		at := len(runs) - 1
		for at > 0 && r.Iat < starts[at].Iat {
			at--
		}
		runs[at] = append(runs[at], r)
	}
	return runs
}

// lostInRestore reports whether the gap between two receipts is explained by a restore of the gate. That is the case if a later
// "restored" receipt shows that the backup was made before the gap.
func lostInRestore(run []*grant.Receipt, before, after *grant.Receipt) bool {
	return slices.ContainsFunc(run, func(restored *grant.Receipt) bool {
		return restored.Event == grant.EventRestored && restored.Seq > after.Seq &&
			slices.ContainsFunc(run, func(r *grant.Receipt) bool { return r.Name == restored.Prev && r.Seq <= before.Seq })
	})
}
