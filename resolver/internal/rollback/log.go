package rollback

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file has the rules about a log as a whole.

// ZoneOrder says how the root zone that a registry follows relates to the resolver's.
type ZoneOrder int

// The results of CompareZones.
const (
	ZoneKnown ZoneOrder = iota // the same or an earlier version
	ZoneNewer                  // the resolver's copy is out of date
	ZoneSplit                  // the board has signed conflicting versions
)

// CompareZones compares the version of the root zone that a registry has logged with the resolver's.
func CompareZones(logged, ours registry.ZoneVersion) ZoneOrder {
	switch {
	case logged == ours || ours.After(logged):
		return ZoneKnown
	case logged.Contradicts(ours):
		return ZoneSplit
	}
	return ZoneNewer
}

// IsLogOf reports whether origin names a log of the country. A trust file may list several countries, and none may speak for
// another.
func IsLogOf(origin string, country registry.Country) bool {
	of, _ := proof.SplitOrigin(origin)
	return of == country
}

// IsRecent reports whether a seal is at most maxAge old.
func IsRecent(sealed, now time.Time, maxAge time.Duration) bool { return now.Sub(sealed) <= maxAge }

// WitnessesSuffice reports whether the witnesses' responses allow a resolver to trust a log. Witness i has returned the
// checkpoint seen[i], which is zero if it has none, or has failed with errs[i].
//
// One checkpoint is enough. Witnesses need not publish any, so it is also enough that all say they have none. If the trust file
// requires cosignatures, one such response is enough.
func WitnessesSuffice(seen []proof.Checkpoint, errs []error, needsCosignatures bool) bool {
	hasCheckpoint := slices.ContainsFunc(seen, func(c proof.Checkpoint) bool { return c.Size > 0 })
	allResponded := !slices.ContainsFunc(errs, func(err error) bool { return err != nil })
	oneResponded := slices.Contains(errs, nil)
	return hasCheckpoint || allResponded || oneResponded && needsCosignatures
}

// WitnessesReach reports whether each witness that has not failed has a checkpoint of at least this size. Only then do responses
// from before the node's settle whether its checkpoint is a fork: a witness that was behind may have seen another branch since.
func WitnessesReach(size int64, seen []proof.Checkpoint, errs []error) bool {
	for i, c := range seen {
		if errs[i] == nil && c.Size < size {
			return false
		}
	}
	return true
}

// CurrentLog is the stored form of a country's newest log.
type CurrentLog struct {
	Origin    string `json:"origin"`
	Epoch     uint64 `json:"epoch"`
	Restarted string `json:"restarted,omitzero"` // origin of the previous log
}

// Next returns the current log after a proof under the checkpoint c. ok is false if c's log has been replaced, since a registry
// could otherwise continue both logs. stillTrusted says whether the trust file still names l.
func (l CurrentLog) Next(c proof.Checkpoint, stillTrusted bool) (next CurrentLog, ok bool) {
	next = CurrentLog{c.Origin, c.Epoch, l.Restarted}
	switch {
	case l.Origin == c.Origin: // if the epochs differ, the stored one came from a key that is no longer trusted
	case l.Epoch > c.Epoch && stillTrusted:
		return l, false
	case l.Epoch != c.Epoch:
		next.Restarted = l.Origin
	}
	return next, true
}
