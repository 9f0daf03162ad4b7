package registry

import (
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/cause"
)

// refundsPerDay is how many recoveries a day can refund quota, so that the operations they undo no longer count towards it.
// Without a limit, anyone with two rotation keys could grow a history indefinitely, by alternating updates and recoveries. The
// limit is doubled for a recovery that leaves no operation undoable, because a thief cannot sign such a recovery.
const refundsPerDay = 3

// Counted is an element of Lineage.Recent: an operation that counts towards quotas, or a recovery that has refunded quota.
type Counted struct {
	Time   Millis
	Act    Act
	Undone bool // an undone deactivation, which counts only towards the deactivation quota
}

// The method count enforces the quotas in registry/DESIGN.md, and adds op to l.Recent. A recovery is exempt, because the number
// of recoveries in a row is already limited: undoing a recovery takes a stronger key than the one that signed it. An erasure is
// exempt, because nothing can follow it.
func (l *Lineage) count(op *Operation, undone []EffectiveOperation, env Env) error {
	const hour, day = time.Hour, 24 * time.Hour
	l.Recent = slices.DeleteFunc(l.Recent, func(c Counted) bool { return c.Time.Add(day) <= env.Now })
	if op.Act == Recover && !env.CountUndone {
		l.refund(undone[0].Time, env)
	}
	if op.Act == Recover || op.Act == Erase {
		return nil
	}

	any := func(c Counted) bool { return c.Act != Recover && !c.Undone }
	wait := l.wait(env.Now, hour, env.Policy.PerHour, any)
	why := fmt.Sprintf("%d operations an hour", env.Policy.PerHour)
	if w := l.wait(env.Now, day, env.Policy.PerDay, any); w > wait {
		wait = w
		why = fmt.Sprintf("%d operations a day", env.Policy.PerDay)
	}
	if op.Act == Deactivate {
		deactivations := func(c Counted) bool { return c.Act == Deactivate }
		if w := l.wait(env.Now, day, env.Policy.Deactivations, deactivations); w > wait {
			wait = w
			why = fmt.Sprintf("%d deactivations a day", env.Policy.Deactivations)
		}
	}
	if wait > 0 {
		return &Error{Kind: Quota, RetryAfter: wait, Cause: cause.RecordLimit,
			Detail: fmt.Sprintf("%s has used up its %s: try again in %v", l.ID, why, wait)}
	}

	l.Recent = append(l.Recent, Counted{Time: env.Now, Act: op.Act})
	return nil
}

// The method refund gives back the quota used by the operations from the given time on. All of them have been undone, by the
// current recovery or an earlier one. l is the lineage after the current recovery.
func (l *Lineage) refund(since Millis, env Env) {
	left := refundsPerDay
	if _, undoable := l.FinalAt(env.Policy.Window()); !undoable {
		left *= 2
	}
	for _, c := range l.Recent {
		if c.Act == Recover {
			left--
		}
	}
	if left <= 0 {
		return
	}

	var kept []Counted
	for _, c := range l.Recent {
		// An undone deactivation still counts as a deactivation. Otherwise the deactivation quota could never be reached.
		if c.Time >= since && c.Act == Deactivate {
			c.Undone = true
		}
		neverRefunded := c.Act == Recover || c.Act == Create
		if c.Time < since || c.Undone || neverRefunded {
			kept = append(kept, c)
		}
	}
	l.Recent = append(kept, Counted{Time: env.Now, Act: Recover})
}

// The method wait returns how long to wait until a quota of limit operations per period allows another one, or 0 if it already
// does. A callback selects the operations that count towards the quota.
func (l *Lineage) wait(now Millis, period time.Duration, limit int, counts func(Counted) bool) time.Duration {
	seen := 0
	for _, c := range slices.Backward(l.Recent) {
		if !counts(c) {
			continue
		}
		seen++
		if seen == limit {
			return max(0, time.Duration(c.Time.Add(period)-now)*time.Millisecond)
		}
	}
	return 0
}
