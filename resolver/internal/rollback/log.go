package rollback

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file has the checks that apply to a whole log, not to a single subject.

// ZoneComparison describes how a registry's version of the root zone relates to the resolver's version.
type ZoneComparison int

// The results of CompareZones.
const (
	ZoneSameOrOlder ZoneComparison = iota
	ZoneNewer                      // the resolver's copy is out of date
	ZoneConflicting                // the board has signed conflicting versions
)

// CompareZones compares the version of the root zone that a registry has logged with the resolver's.
func CompareZones(logged, ours registry.ZoneVersion) ZoneComparison {
	switch {
	case logged == ours || ours.After(logged):
		return ZoneSameOrOlder
	case logged.Contradicts(ours):
		return ZoneConflicting
	}
	return ZoneNewer
}

// IsLogOf reports whether origin names a log of the country. A trust file may list several countries, and one country's log must
// not be accepted for another country's records.
func IsLogOf(origin string, country registry.Country) bool {
	of, _ := proof.SplitOrigin(origin)
	return of == country
}

// IsSealRecent reports whether a seal is at most maxAge old.
func IsSealRecent(sealTime, now time.Time, maxAge time.Duration) bool {
	return now.Sub(sealTime) <= maxAge
}

// EnoughWitnessesResponded reports whether enough witnesses have responded for a resolver to trust a log. checkpoints[i] is the
// checkpoint that witness i returned, or zero if that witness has none. errs[i] is the error if the request to that witness
// failed.
//
// One checkpoint is enough. Witnesses are not required to publish checkpoints, so it is also enough if all of them respond that
// they have none. If the trust file requires cosignatures, a single witness that responds without a checkpoint is enough.
func EnoughWitnessesResponded(checkpoints []proof.Checkpoint, errs []error, needsCosignatures bool) bool {
	hasCheckpoint := slices.ContainsFunc(checkpoints, func(c proof.Checkpoint) bool { return c.Size > 0 })
	allResponded := !slices.ContainsFunc(errs, func(err error) bool { return err != nil })
	oneResponded := slices.Contains(errs, nil)
	return hasCheckpoint || allResponded || oneResponded && needsCosignatures
}

// HaveWitnessesCaughtUp reports whether every witness that responded has a checkpoint of at least logSize leaves. This matters if
// the witnesses responded before the node did. A witness that returned a smaller checkpoint may have seen another branch since
// then, so its response cannot rule out a fork.
func HaveWitnessesCaughtUp(logSize int64, checkpoints []proof.Checkpoint, errs []error) bool {
	for i, c := range checkpoints {
		if errs[i] == nil && c.Size < logSize {
			return false
		}
	}
	return true
}

// CurrentLog identifies the newest known log of a country. The resolver stores it.
type CurrentLog struct {
	Origin         string `json:"origin"`
	TimelineNumber uint64 `json:"epoch"`
	Restarted      string `json:"restarted,omitzero"` // origin of the previous log
}

// AdvanceToCheckpoint returns the log that is current once the resolver accepts a proof against the checkpoint c. It returns
// false if a restore has replaced that checkpoint's log. The caller must then reject the proof, so that a registry cannot
// continue both the old and the new log. The parameter stillTrusted says whether the trust file still lists l.Origin.
func (l CurrentLog) AdvanceToCheckpoint(c proof.Checkpoint, stillTrusted bool) (next CurrentLog, ok bool) {
	next = CurrentLog{c.Origin, c.Epoch, l.Restarted}
	switch {
	case l.Origin == c.Origin: // same log; a stored timeline number differs only if it came from a key that is no longer trusted
	case l.TimelineNumber > c.Epoch && stillTrusted:
		return l, false
	case l.TimelineNumber != c.Epoch:
		next.Restarted = l.Origin
	}
	return next, true
}
