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

// This file applies a followed log to the cached answers of its country. An answer whose subjects have no later leaf is
// "extended": it counts as fetched by the follower's last poll, under that poll's checkpoint. All other rules for cached answers then
// apply as usual. The stored answer does not change, so following costs the same for any number of them.

// extensible is what a stored answer needs to be extended. Only an answer of a followed country has it.
type extensible struct {
	// Zone is the version of the root zone's list of countries. The keys of other countries prove a passport's earlier homes.
	Zone int64 `json:"zone,omitzero"`

	// Local has the strands with a provider in the same country. With these, a changed provider can be joined to the answer.
	Local []loggedAcceptance `json:"local,omitempty"`
}

// extensibleOf returns nil for an answer that must expire as usual. A purge changes the answer about a moved passport without a leaf.
// What a restore has lost depends on this resolver's memory too.
func (l *lookup) extensibleOf(found *answer, a *proof.Answer) *extensible {
	if !l.followed || found.Status == "" || found.Status == registry.Moved || len(l.lost) > 0 {
		return nil
	}

	e := new(extensible)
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

// news is what a followed log says about an answer. The zero value says nothing.
type news struct {
	state     *followed
	own       follow.Verdict // on the record and its strands
	providers follow.Verdict // on the providers in the same country
}

// newsOf judges an answer by the leaves that its country's follower has read. stamp may be nil.
func (f *fetcher) newsOf(a *answer, stamp *Stamp) news {
	w := f.followers[a.country]
	if w == nil {
		return news{}
	}
	f.store.noteRead(stamp, w.slot)
	state := w.state.Load()
	if state.head.Origin != a.Proof.Origin {
		return news{}
	}

	decide := func(subjects []merkle.Key) follow.Verdict {
		facts := state.table.Facts(subjects...)
		facts.To = state.proof.Size // the table may have grown beyond that checkpoint
		return follow.Decide(facts, a.Proof.Size)
	}
	return news{state, decide(a.ownSubjects()), decide(a.providerSubjects())}
}

func (n news) changed() bool { return n.own == follow.Changed || n.providers == follow.Changed }

// extend moves a cached answer forward to the follower's last poll, if the log allows that. The caller checks whether the
// trust of that poll still holds.
func (c *answerCache) extend(a *answer, n news) {
	if n.state == nil || a.Extensible == nil || n.state.polled.Sub(a.fetched) >= a.followedLife() {
		return
	}
	home := n.state.home
	sameSigners := bytes.Equal(a.fingerprint, fingerprintOf(a.ID, home.Signers))
	sameZone := a.Extensible.Zone == home.basis().zone.Targets.Version
	if !sameSigners || !sameZone {
		return
	}

	if n.own == follow.Unread {
		c.fetcher.followers[a.country].want(a.Proof.Size)
	}
	providersKnown := n.providers == follow.Unchanged || n.providers == follow.Changed
	if n.own != follow.Unchanged || !providersKnown {
		return
	}

	a.Proof = n.state.proof
	if n.state.polled.After(a.fetched) {
		a.fetched = n.state.polled
	}
	if a.FinalAt < a.Proof.AsOf { // it ends without a leaf
		a.FinalAt = 0
	}
}

// followedLife returns for how long after its fetch polls extend a cached answer: between 18 hours and nearly a day. It differs from
// record to record, so that answers which were fetched together do not expire together.
func (a *answer) followedLife() time.Duration {
	const shortest = 18 * time.Hour
	const longest = LongestStale - proof.MaxAge // the last poll's seal lasts that much longer
	return shortest + time.Duration(binary.BigEndian.Uint64(a.fingerprint)%uint64(longest-shortest))
}

// startFollowers starts a follower for each country in Options.Follow.
func (c *answerCache) startFollowers() {
	followers := map[registry.Country]*follower{}
	for _, country := range c.options.Follow {
		followers[country] = newFollower(c.fetcher, c.trust, country, func(subject merkle.Key) {
			_ = c.store.forCountry(country, nil).dropAnswerAt(SubjectKey(country, subject)) // if this fails, it still expires
		})
	}

	c.fetcher.followers = followers
	for _, w := range followers {
		c.fetcher.runner.Go(w.run)
	}
}
