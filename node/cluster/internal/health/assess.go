package health

// This file turns the results of the health checks into a list of faults. Each check tests one ability that a leader needs, such
// as the network or the disk. A failed check gives the node a grade: impaired, or unable to lead.

import (
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry/wire"
)

// recoveryPeriod is how long a node stays impaired after a fault has cleared. This period keeps a flapping node from becoming the
// leader.
const recoveryPeriod = 5 * time.Second

// CheckResult is the latest result of one health check.
type CheckResult struct {
	Ability wire.Ability
	grade   wire.Fitness // the node's grade if the check fails
	err     error        // nil if the check passes
	lingers bool         // the node stays impaired for recoveryPeriod after a failure has cleared
	backlog bool         // the check is Monitor.Backlog, which fails if entries stay unapplied
}

// Assessment is the health of a node. It has at most one fault for each ability.
type Assessment struct {
	Active     Faults
	Recovering Faults // faults that cleared less than recoveryPeriod ago

	OnlyBehind bool // the only failing storage check is the backlog of unapplied entries

	errs map[wire.Ability]error // the error behind each fault
}

// AllFaults returns the active faults, followed by the recently cleared ones.
func (a Assessment) AllFaults() Faults { return slices.Concat(a.Active, a.Recovering) }

// PublicWarning converts a fault into an error whose text is safe to show to anybody. In contrast, fault.Reason has details that
// only the operator may see.
func (a Assessment) PublicWarning(fault wire.HealthFault) error {
	return fmt.Errorf("this node is %s: %w", describeGrade(fault.Fitness), a.errs[fault.Ability])
}

// HasOnlyClearedFaults reports whether the node's only faults are recently cleared ones.
func (a Assessment) HasOnlyClearedFaults() bool { return len(a.Active) == 0 && len(a.Recovering) > 0 }

// pastFailure is the latest failure of a check whose failures count for recoveryPeriod after they clear (CheckResult.lingers).
type pastFailure struct {
	err error
	at  time.Time
}

// assess decides how healthy a node is, from the current results of its checks and from their past failures.
func assess(results []CheckResult, past map[wire.Ability]pastFailure, now time.Time) Assessment {
	a := Assessment{errs: map[wire.Ability]error{}}
	for _, r := range firstFailures(results) {
		a.Active = append(a.Active, NewFault(r.Ability, r.grade, errtext.TextWithPrivateDetails(r.err)))
		a.errs[r.Ability] = r.err
	}

	storeFailures := slices.DeleteFunc(slices.Clone(results), func(r CheckResult) bool { return r.Ability != wire.AbilityStore || r.err == nil })
	a.OnlyBehind = len(storeFailures) == 1 && storeFailures[0].backlog

	for _, r := range results {
		failure, ok := past[r.Ability]
		recent := ok && now.Sub(failure.at) < recoveryPeriod
		if recent && !a.AllFaults().Affect(r.Ability) {
			a.errs[r.Ability] = fmt.Errorf("until a moment ago, %w", failure.err)
			a.Recovering = append(a.Recovering, NewFault(r.Ability, wire.Impaired, errtext.TextWithPrivateDetails(a.errs[r.Ability])))
		}
	}
	return a
}

// firstFailures returns the first failed result of each ability.
func firstFailures(results []CheckResult) []CheckResult {
	var failures []CheckResult
	for _, r := range results {
		sameAbility := func(other CheckResult) bool { return other.Ability == r.Ability }
		if r.err != nil && !slices.ContainsFunc(failures, sameAbility) {
			failures = append(failures, r)
		}
	}
	return failures
}
