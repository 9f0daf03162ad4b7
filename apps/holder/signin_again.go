package holder

import (
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// originalGrant returns the grant that the holder originally approved: g itself, or its earliest known predecessor.
func (cs *GrantIssuer) originalGrant(g *Grant) *Grant {
	for cs.store.byName[g.Replaces] != nil {
		g = cs.store.byName[g.Replaces]
	}
	return g
}

// The method "decided" reports whether g can answer the request "ask" without a new choice by the holder. That is the case if the
// request covers no newer classes of data and no earlier months than when the holder approved g (FORMAT.md, "Sign-in").
func (cs *GrantIssuer) decided(g *Grant, ask grant.Ask) bool {
	return cs.added(g, ask) == nil && !cs.asksEarlier(g, ask)
}

// asksEarlier reports whether the request "ask" starts at an earlier month than the request that led to g.
func (cs *GrantIssuer) asksEarlier(g *Grant, ask grant.Ask) bool {
	asked := cs.originalGrant(g).asked
	return len(ask.Shapes) > 0 && asked != nil && ask.Since < *asked
}

// The method "added" returns the requested strands, at any vault, that have a new data class. A class is new if the holder did
// not have it when approving g.
func (cs *GrantIssuer) added(g *Grant, ask grant.Ask) []registry.Strand {
	var decided []string
	for _, d := range cs.record.strandsAt(cs.originalGrant(g).grant.Iat) {
		decided = append(decided, d.Strand.Class...)
	}
	for _, s := range cs.fitting(ask, g.names) {
		decided = append(decided, s.Class...)
	}
	isNew := func(class string) bool { return !slices.Contains(decided, class) }
	return cs.fitting(ask, func(s registry.Strand) bool { return slices.ContainsFunc(s.Class, isNew) })
}

// The method "fitting" returns the current strands that the request "ask" covers, and for which test() returns true.
func (cs *GrantIssuer) fitting(ask grant.Ask, test func(registry.Strand) bool) (strands []registry.Strand) {
	for _, d := range cs.record.strands() {
		if ask.Covers(d.Strand.Class) && test(d.Strand) {
			strands = append(strands, d.Strand)
		}
	}
	return strands
}

// propose returns the default strands and first month for a sign-in's new grant. It omits the strands and months that the holder
// excluded in the last approval. "covering" is nil, or an existing grant that covers the request but fails GrantIssuer.decided.
func (cs *GrantIssuer) propose(r *grant.Request, covering *Grant) (names []string, since string) {
	all := cs.fitting(r.Ask, func(registry.Strand) bool { return true })
	last := covering
	if last == nil {
		last = cs.lastGrant(r)
	}
	if last == nil {
		return namesAt(all, fullest(all)), r.Since
	}

	yes := cs.originalGrant(last)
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
	// If the holder excluded every matching strand last time, propose them all.
	if kept == nil {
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
		if namesAt(added, at) == nil { // a grant covers only one vault
			at = fullest(added)
		}
		cs.device.say("you have added %s since your last approval, so you are asked again", strings.Join(namesAt(added, at), ", "))
	}
	return namesAt(kept, at), since
}

// lastGrant returns the newest grant that has not ended and has the request's company and purpose, or nil. It ignores
// grants that have only identity links.
func (cs *GrantIssuer) lastGrant(r *grant.Request) (last *Grant) {
	for _, g := range cs.store.list {
		samePurpose := g.Grantee == r.Company && g.grant.Purpose == r.Purpose
		if !samePurpose || g.grant.LinksAlone() || g.HasEnded() {
			continue
		}
		if last == nil || g.Issued.After(last.Issued) {
			last = g
		}
	}
	return last
}

// fullest returns the provider that hosts the most strands.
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
