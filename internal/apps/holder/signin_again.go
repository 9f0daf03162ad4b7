package holder

import (
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// yesOf returns the grant with which she has said yes to g. A successor is no new yes.
func (cs *Consent) yesOf(g *Grant) *Grant {
	for cs.store.byName[g.Replaces] != nil {
		g = cs.store.byName[g.Replaces]
	}
	return g
}

// decided reports whether she could decide on all that is asked when she said yes to g (FORMAT.md, "Sign-in").
func (cs *Consent) decided(g *Grant, ask grant.Ask) bool {
	return cs.added(g, ask) == nil && !cs.asksEarlier(g, ask)
}

// asksEarlier reports whether the company asks for months that it did not ask for at her yes.
func (cs *Consent) asksEarlier(g *Grant, ask grant.Ask) bool {
	asked := cs.yesOf(g).asked
	return len(ask.Shapes) > 0 && asked != nil && ask.Since < *asked
}

// added returns her strands, at any vault, that have an asked class of which she had no strand at her yes.
func (cs *Consent) added(g *Grant, ask grant.Ask) []registry.Strand {
	var decided []string
	for _, d := range cs.record.strandsAt(cs.yesOf(g).grant.Iat) {
		decided = append(decided, d.Strand.Class...)
	}
	for _, s := range cs.fitting(ask, g.names) {
		decided = append(decided, s.Class...)
	}
	isNew := func(class string) bool { return !slices.Contains(decided, class) }
	return cs.fitting(ask, func(s registry.Strand) bool { return slices.ContainsFunc(s.Class, isNew) })
}

// fitting returns those of her strands that the request may get and that pass a test.
func (cs *Consent) fitting(ask grant.Ask, test func(registry.Strand) bool) (strands []registry.Strand) {
	for _, d := range cs.record.strands() {
		if ask.Covers(d.Strand.Class) && test(d.Strand) {
			strands = append(strands, d.Strand)
		}
	}
	return strands
}

// propose returns the strands and the first month that a sign-in gets unless she chooses. What she has left out at her last
// yes stays out. covering is a grant that covers the request but leaves something undecided, or nil.
func (cs *Consent) propose(r *grant.Request, covering *Grant) (names []string, since string) {
	all := cs.fitting(r.Ask, func(registry.Strand) bool { return true })
	last := covering
	if last == nil {
		last = cs.lastGrant(r)
	}
	if last == nil {
		return namesAt(all, fullest(all)), r.Since
	}

	yes := cs.yesOf(last)
	sinceChosen := yes.asked != nil && last.Since > *yes.asked
	narrowed := sinceChosen || yes.asked == nil && covering != nil
	since = r.Since
	if narrowed && len(r.Shapes) > 0 {
		since = max(since, last.Since)
	}

	had := cs.record.strandsAt(yes.grant.Iat)
	kept := cs.fitting(r.Ask, func(s registry.Strand) bool {
		same := func(d registry.Disclosure) bool { return d.Strand.ID == s.ID }
		return last.names(s) || !last.grant.Covers(s.Class) || !slices.ContainsFunc(had, same)
	})
	if kept == nil { // the request is only for what she has left out
		kept = all
	}
	if covering == nil {
		return namesAt(kept, fullest(kept)), since
	}

	if cs.asksEarlier(last, r.Ask) {
		cs.device.say("the company asks for records from earlier months than you last approved, so you are asked again")
	}
	at := last.Provider
	added := cs.added(last, r.Ask)
	if added != nil {
		if namesAt(added, at) == nil { // a grant is for one vault
			at = fullest(added)
		}
		cs.device.say("you have added %s since your last approval, so you are asked again", strings.Join(namesAt(added, at), ", "))
	}
	return namesAt(kept, at), since
}

// lastGrant returns her newest grant of strands for the company and the purpose of a request that has not ended, or nil.
func (cs *Consent) lastGrant(r *grant.Request) (last *Grant) {
	for _, g := range cs.store.list {
		samePurpose := g.Grantee == r.Company && g.grant.Purpose == r.Purpose
		if !samePurpose || g.grant.LinksAlone() || g.Ended() {
			continue
		}
		if last == nil || g.Issued.After(last.Issued) {
			last = g
		}
	}
	return last
}

// fullest returns the provider that has most of the strands.
func fullest(strands []registry.Strand) (provider registry.ID) {
	count := map[registry.ID]int{}
	for _, s := range strands {
		count[s.Provider]++
		if count[s.Provider] > count[provider] {
			provider = s.Provider
		}
	}
	return provider
}

func namesAt(strands []registry.Strand, provider registry.ID) (names []string) {
	for _, s := range strands {
		if s.Provider == provider {
			names = append(names, s.ID)
		}
	}
	return names
}
