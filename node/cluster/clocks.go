package cluster

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/clock"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// clocks judges the clock of this node: by itself, and against the clocks of the others.
type clocks struct {
	*core
	reports  *reports
	standing *standing

	epoch      time.Time // the moment at which instant.steady is 0
	own        *clock.Watch
	agreement  atomic.Pointer[clockAgreement]
	difference atomic.Pointer[clockDifference] // nil if the last comparison found none
}

func newClocks(n *core, r *reports, g *standing, own *clock.Watch) *clocks {
	return &clocks{core: n, reports: r, standing: g, own: own, epoch: time.Now()}
}

func (k *clocks) now() registry.Millis { return registry.MillisOf(k.cfg.Clock.Now()) }

// instant reads both clocks, the wall clock last. If the process stands still in between, the wall clock
// seems to have been put forward, never back.
func (k *clocks) instant() instant {
	steady := time.Since(k.epoch)
	return instant{steady, k.cfg.Clock.Now().Round(0)}
}

// compare compares this node's clock with a majority's. known is false if no majority has reported lately.
// wrong says that the clocks differ by more than MaxClockOffset. If they do not, compare remembers that for
// jumped.
func (k *clocks) compare() (known, wrong bool) {
	now := k.instant()
	ahead, known := k.reports.clockOffset(now)
	if !known {
		return false, false
	}
	if !k.noteOffset(now, ahead) {
		return true, true
	}
	k.agreement.Store(&clockAgreement{now.skew(), ahead})
	k.own.NoteRight()
	return true, false
}

// clockAgreement is the result of the last comparison in which this node's clock agreed with a majority's.
type clockAgreement struct{ skew, ahead time.Duration }

// jumped reports whether the wall clock may have become wrong since compare last found it right: it has moved
// too far against the monotonic clock. jumped asks no other node. It is always false on the only voter.
func (k *clocks) jumped(now instant) bool {
	agreed := k.agreement.Load()
	if agreed == nil || k.standing.soleVoter.Load() {
		return false
	}
	return (agreed.ahead + now.skew() - agreed.skew).Abs() > MaxClockOffset
}

// compareWithLeader notes whether this node's clock agrees with the leader's, which agrees with a majority's.
// asked is when the leader was asked.
func (k *clocks) compareWithLeader(asked instant, leader registry.Millis) {
	now := k.instant()
	if leader == 0 || now.since(asked) > MaxClockOffset/5 { // an earlier release, or a late answer
		return
	}
	if k.noteOffset(now, now.wall.Sub(leader.Time())) {
		k.own.NoteAgreesWithLeader()
		k.own.NoteRight()
	} else {
		k.own.NoteDiffersFromLeader()
	}
}

// doubted returns why this machine's clock may be wrong, and nil if there is no sign of it. leads says that
// this node leads, and so is to write the next entry. The clock of a replica is never doubted: a replica
// writes nothing.
func (k *clocks) doubted(leads bool) error {
	if k.cfg.Replica {
		return nil
	}
	return k.own.Check(leads)
}

// doubt is the text of doubted for reports, and empty if there is no doubt.
func (k *clocks) doubt() string {
	if err := k.doubted(false); err != nil {
		return err.Error()
	}
	return ""
}

// clockDifference is the result of a comparison that found this node's clock wrong.
type clockDifference struct {
	at    instant
	ahead time.Duration
}

// noteOffset notes how far this clock is ahead of the others, and reports whether it agrees with them.
func (k *clocks) noteOffset(now instant, ahead time.Duration) bool {
	if ahead.Abs() <= MaxClockOffset {
		k.difference.Store(nil)
		return true
	}
	k.difference.Store(&clockDifference{now, ahead})
	return false
}

// fault returns why this clock must not date an entry: it is doubted, or differed from the others' lately.
func (k *clocks) fault() error {
	if err := k.doubted(false); err != nil || k.cfg.Replica {
		return err
	}
	d := k.difference.Load()
	if d == nil || time.Since(k.epoch)-d.at.steady > recoverySpan {
		return nil
	}
	return calls.Unavailable("the clock of node %s is %s off the majority's: expected at most %s", k.cfg.Name, d.ahead.Round(time.Millisecond), MaxClockOffset)
}

// TimeAhead is Cluster.TimeAhead.
func (k *clocks) TimeAhead() time.Duration {
	if ahead := k.data.State.LastTime().Time().Sub(k.cfg.Clock.Now()); ahead > MaxClockOffset {
		return ahead
	}
	return 0
}

// reportTimeAhead tells the operator when registry time gets ahead of the clock, and when it no longer is. It
// returns whether it is ahead now. before is the result of the last call.
func (k *clocks) reportTimeAhead(before bool) bool {
	ahead := k.TimeAhead()
	switch {
	case ahead > 0 && !before:
		k.cfg.OnChange(fmt.Sprintf("registry time is %s ahead of the clock of node %s: until the clock has caught up, all that is written is dated too late; dcann cluster check --config FILE lists it",
			ahead.Round(time.Second), k.cfg.Name))
	case ahead == 0 && before:
		k.cfg.OnChange(fmt.Sprintf("registry time is not ahead of the clock of node %s any more", k.cfg.Name))
	}
	return ahead > 0
}

// Clock is Cluster.Clock.
func (k *clocks) Clock() wire.ClockReport {
	return wire.ClockReport{Node: k.cfg.Name, Time: k.cfg.Clock.Now().UTC().Truncate(time.Millisecond), Doubt: k.doubt(), Ahead: k.TimeAhead().Milliseconds()}
}

// MaxClockOffset is how far the clock of a node that proposes may be from the median of a majority's clocks
// (DESIGN 6, rule 5).
const MaxClockOffset = clock.MaxOffset

// instant is one moment on two clocks of this machine: the monotonic clock, which nobody can set, and the
// wall clock, which somebody may set.
type instant struct {
	steady time.Duration // since clocks.epoch; negative before it
	wall   time.Time
}

// skew is the wall clock less the monotonic clock. It changes when the wall clock is set or the machine was
// suspended.
func (i instant) skew() time.Duration {
	return time.Duration(i.wall.UnixNano()) - i.steady
}

// since returns how much time has passed from then to i, by the clock that shows more. The monotonic clock
// stands still while the machine is suspended, and the wall clock may be put back. If the wall clock is put
// forward, the result is too long, which costs one needless confirmation.
func (i instant) since(then instant) time.Duration {
	return max(i.steady-then.steady, i.wall.Sub(then.wall), 0)
}

// back is the moment d earlier.
func (i instant) back(d time.Duration) instant {
	return instant{i.steady - d, i.wall.Add(-d)}
}

// watchClock returns the watch that judges this machine's clock. It begins with what this node noted before
// its last stop.
func watchClock(cfg Config, st *state.Store) (*clock.Watch, error) {
	w, err := clock.NewWatch(cfg.Dir, cfg.Name, cfg.Clock, st.LastTime)
	if err != nil {
		return nil, err
	}
	w.Right = cfg.ClockRight
	w.Changed = cfg.OnChange
	return w, nil
}
