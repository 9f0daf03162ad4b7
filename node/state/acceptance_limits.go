package state

import (
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
)

// This file keeps a provider from filling the log with statements about one strand. Only the leader enforces these limits, before
// it proposes a statement. The limits are not checked again when a statement is applied, so they need no cluster version, and
// concurrent statements can exceed them.

// A strand may receive at most strandStatements acceptances and withdrawals in any strandPeriod.
const (
	strandStatements = 30
	strandPeriod     = 24 * time.Hour
)

// checkAcceptanceLimits rejects an otherwise valid statement in two cases: a revoked provider accepts a strand (Forbidden), or
// the strand has reached its rate limit (Quota).
func checkAcceptanceLimits(in inputs, acc *registry.Acceptance, provider acceptingProvider, passport *record, strand *strandRow) error {
	if provider.revoked && acc.Accepted {
		return registry.Errorf(registry.Forbidden,
			"the accreditation of provider %s is revoked: it can withdraw strands, but no longer accept any", acc.Iss)
	}

	last := strand.Accepted
	if last == nil || last.Count < strandStatements {
		return nil
	}
	if last.Accepted && !acc.Accepted { // a provider can always withdraw an acceptance
		return nil
	}

	oldest, found, err := acceptanceAt(in, passport, strand, last.Count-strandStatements)
	if err != nil || !found {
		return err
	}
	wait := oldest.Time.Add(strandPeriod).Time().Sub(in.now.Time())
	if wait <= 0 {
		return nil
	}

	// Enforce the limit only if the last statement is still valid under the provider's keys. Otherwise a thief could use up the
	// limit with the provider's stolen key, and keep the provider from accepting the strand again.
	ring, err := provider.keyring()
	if err != nil {
		return err
	}
	counts, err := lastStatementIsValid(in, in.policy.Country, passport, strand, ring)
	if err != nil || !counts {
		return err
	}

	return &registry.Error{Kind: registry.Quota, RetryAfter: wait, Head: passport.lineage.Head, Cause: cause.StrandLimit,
		Detail: fmt.Sprintf("strand %s has used up its %d acceptances and withdrawals a day: try again in %v",
			acc.Strand, strandStatements, wait.Round(time.Second))}
}

// acceptanceAt reads a strand's acceptance or withdrawal by its number, counted from 0.
func acceptanceAt(r reader, passport *record, strand *strandRow, number uint64) (row statementRow, found bool, err error) {
	key := passport.ref.acceptance(strand.digest().Bytes(), number)
	found, err = r.view(key, func(v []byte) error { return decodeRow(v, &row) })
	return row, found, err
}
