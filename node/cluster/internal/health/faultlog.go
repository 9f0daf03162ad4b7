package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/registry/wire"
)

// These periods say how long a follower may lag behind the commit index before the lag is logged. Lag is normal after a join,
// restart or write burst.
const (
	quietPeriod   = 5 * time.Second // a longer lag is logged as a warning
	catchUpPeriod = time.Minute     // a longer lag is logged as an error
)

// faultLog logs each fault when it begins, when it becomes an error, and when it ends.
type faultLog struct {
	name  string // this node's name
	event event.Reporter

	faults      Faults                // the logged faults that have not ended yet
	errors      map[wire.Ability]bool // which of those faults were logged as errors
	behindSince time.Time             // zero unless the node was behind at the last update
}

// The method update logs the changes since its last call. onlyBehind is true if the storage fault is replication lag, not a disk
// problem.
func (l *faultLog) update(faults Faults, onlyBehind bool, now time.Time) {
	if !onlyBehind {
		l.behindSince = time.Time{}
	} else if l.behindSince.IsZero() {
		l.behindSince = now
	}
	catchingUp := onlyBehind && now.Sub(l.behindSince) < catchUpPeriod
	if onlyBehind && now.Sub(l.behindSince) < quietPeriod && !l.faults.Affect(wire.AbilityStore) {
		faults = slices.DeleteFunc(slices.Clone(faults), func(f wire.HealthFault) bool { return f.Ability == wire.AbilityStore })
	}

	errors := map[wire.Ability]bool{}
	for _, f := range faults {
		isError := f.Fitness == wire.Unable && !(catchingUp && f.Ability == wire.AbilityStore)
		what := fmt.Sprintf("node %s is %s", l.name, DescribeFault(f))
		switch {
		case isError && !l.errors[f.Ability]:
			l.event(event.NodeUnableToLead, what, "member", l.name, "ability", f.Ability)
		case !l.faults.Affect(f.Ability):
			l.event(event.NodeImpaired, what, "member", l.name, "ability", f.Ability)
		}
		errors[f.Ability] = isError || l.errors[f.Ability]
	}

	for _, f := range l.faults {
		if !faults.Affect(f.Ability) {
			what := fmt.Sprintf("node %s has recovered (%s)", l.name, f.Ability)
			l.event(event.NodeRecovered, what, "member", l.name, "ability", f.Ability)
		}
	}
	l.faults = faults
	l.errors = errors
}
