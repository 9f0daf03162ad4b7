package registry

import (
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/cause"
)

// refundsPerDay is how many recovers of a day give back the quota of what they undo. Without a limit, two keys could
// make a history grow without end. As many again are kept for recovers after which nothing can be undone: a thief
// cannot sign one.
const refundsPerDay = 3

// Counted is an accepted operation that counts for quotas, or a recover that has given quota back.
type Counted struct {
	Time   Millis
	Act    Act
	Undone bool // of a deactivation: it counts only for the quota of deactivations
}

// count enforces the quotas in registry/DESIGN.md, and adds op to the counted operations. Two acts are exempt:
// a recover, because only a stronger key can undo it in turn, and an erase, because nothing can follow it.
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

// refund takes all operations from since on out of the quotas: this recover or an earlier one has undone them. l is
// the lineage after the recover.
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
		if c.Time >= since && c.Act == Deactivate { // only an undone one can be repeated
			c.Undone = true
		}
		neverRefunded := c.Act == Recover || c.Act == Create
		if c.Time < since || c.Undone || neverRefunded {
			kept = append(kept, c)
		}
	}
	l.Recent = append(kept, Counted{Time: env.Now, Act: Recover})
}

// wait returns how long it takes until fewer than limit operations are younger than period. It counts the
// recent operations for which counts is true. It returns 0 if there are fewer now.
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
