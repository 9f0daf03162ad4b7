package resolver

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver/internal/follow"
)

// This file applies a followed log to the cached answers of that log's country. If the log has no new leaf for any of an answer's
// subjects, the answer is "extended". An extended answer gets the time and the checkpoint of the follower's last poll, as if it
// had been fetched then. All other caching rules then apply as usual. The stored answer is not rewritten, so the cost of
// following does not depend on the number of cached answers.

// ttlExtension holds the extra data that is needed to extend a stored answer's TTL. It is set only for followed
// countries.
type ttlExtension struct {
	// Zone is the version of the root zone's country list. It matters because a passport's earlier moves are verified
	// with other countries' keys.
	Zone int64 `json:"zone,omitzero"`

	// Local lists the strands whose provider is in the same country. When such a provider changes, the resolver uses
	// this list to update the endpoints without fetching the passport again.
	Local []loggedAcceptance `json:"local,omitempty"`
}

// canBeExtended reports whether following the log may extend the answer's TTL. It is false for a proof of absence. It is also
// false for a passport that has moved away, because a purge can change that answer without adding a leaf to the log.
func (a *answer) canBeExtended() bool { return a.Status != "" && a.Status != registry.Moved }

// ttlExtensionOf returns the data needed to extend an answer's TTL, or nil if the answer must expire as usual. It returns nil for
// an answer that a restore has affected, because such an answer depends on this resolver's stored state as well as on the log.
func (l *lookup) ttlExtensionOf(found *answer, a *proof.Answer) *ttlExtension {
	if !l.followed || !found.canBeExtended() || len(l.lost) > 0 {
		return nil
	}

	e := new(ttlExtension)
	if l.zone != nil {
		e.Zone = l.zone.Version.Targets.Version
	}
	for i, s := range strandsOf(a)[:len(found.Strands)] {
		if s.Strand.Provider.Country() == l.country {
			e.Local = append(e.Local, acceptanceOf(i, s))
		}
	}
	return e
}

// logChanges describes the changes that a followed log shows since an answer was fetched. The zero value means that nothing
// is known.
type logChanges struct {
	follower  *follower
	state     *followed
	own       follow.ChangeStatus // for the record and its strands
	providers follow.ChangeStatus // for the providers in the same country
}

// logChangesOf checks an answer against the leaves that its country's follower has read. stamp may be nil.
func (f *fetcher) logChangesOf(a *answer, stamp *Stamp) logChanges {
	w := f.followers.of(a.country)
	if w == nil {
		return logChanges{}
	}
	f.store.noteRead(stamp, w.slot)
	state := w.state.Load()
	if state.head.Origin != a.Proof.Origin {
		return logChanges{}
	}

	decide := func(subjects []merkle.Key) follow.ChangeStatus {
		facts := state.table.SummarizeChanges(subjects...)
		facts.To = state.proof.Size // the follower may have read more leaves since it published this state
		return follow.ChangeStatusSince(facts, a.Proof.Size)
	}
	return logChanges{w, state, decide(a.ownSubjects()), decide(a.providerSubjects())}
}

func (changes logChanges) changed() bool {
	return changes.own == follow.Changed || changes.providers == follow.Changed
}

// extend advances a cached answer's proof and fetch time to the follower's last poll, if the log shows no change to the record.
// The caller must check that the poll was verified with keys that are still trusted.
func (c *answerCache) extend(a *answer, changes logChanges) {
	if changes.state == nil || a.Extensible == nil || changes.state.polled.Sub(a.fetched) >= a.followedLife() {
		return
	}
	if !a.isVerifiedUnder(changes.state.reg) {
		return
	}

	if changes.own == follow.NeedsEarlierLeaves {
		changes.follower.want(a.Proof.Size)
	}
	providersKnown := changes.providers == follow.Unchanged || changes.providers == follow.Changed
	if changes.own != follow.Unchanged || !providersKnown {
		return
	}

	a.Proof = changes.state.proof
	if changes.state.polled.After(a.fetched) {
		a.fetched = changes.state.polled
	}
	// Clear FinalAt once the recovery window has ended. No leaf marks that end, so it does not invalidate the answer.
	if a.FinalAt < a.Proof.AsOf {
		a.FinalAt = 0
	}
}

// isVerifiedUnder reports whether the answer was verified with reg's keys and root zone. a.Extensible must be set. An answer
// without a fingerprint did not come from the cache, so it was just fetched with reg's keys.
func (a *answer) isVerifiedUnder(reg Registry) bool {
	sameSigners := a.fingerprint == nil || bytes.Equal(a.fingerprint, fingerprintOf(a.ID, reg.Signers))
	return sameSigners && a.Extensible.Zone == reg.trustVersion().zone.Targets.Version
}

// followedLife returns how long an answer can stay cached while the log is followed, measured from the answer's fetch. The result
// is between 18 hours and nearly a day. The duration varies by record, so that answers fetched together do not expire together.
func (a *answer) followedLife() time.Duration {
	const shortest = 18 * time.Hour
	const longest = LongestStale - proof.MaxAge // the last poll's seal stays valid for another proof.MaxAge
	return shortest + time.Duration(binary.BigEndian.Uint64(a.fingerprint)%uint64(longest-shortest))
}
