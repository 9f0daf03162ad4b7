package resolver

import (
	"context"
	"errors"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file fetches a record's bundle incrementally, omitting the entries that are in the historyCache, and keeps that cache up
// to date.

// prove fetches and verifies the bundle of a record in the given version. An empty version means the latest.
func (l *lookup) prove(ctx context.Context, id registry.ID, version registry.OpID) (*proof.Bundle, *proof.Answer, error) {
	record := merkle.RecordKey(string(id))
	if version != "" { // a cached history lacks the text of earlier versions
		l.uncached = record
	}

	b, a, err := l.proveRest(ctx, id, version)
	refused := err != nil && b != nil && b == l.refused && classify(err).Kind == Unverifiable && !isMisbehaviour(err)
	if refused && b.Record.From > 0 {
		// The failure may only mean that the new entries do not continue the cached history. Fetch the whole history, to find out
		// whether anything is really wrong.
		l.uncached = record
		return l.proveRest(ctx, id, version)
	}
	return b, a, err
}

// proveRest is one attempt of lookup.prove. It fetches only the entries that are not cached, and verifies the bundle.
func (l *lookup) proveRest(ctx context.Context, id registry.ID, version registry.OpID) (*proof.Bundle, *proof.Answer, error) {
	policy := merkle.PolicyKey(string(l.country))
	if l.timeline == 0 {
		l.timeline = l.historyCache.get(policy, l.country, l.signers).timeline
	}

	// Request the last cached entry again, because a node omits the policy from a bundle that has no entries. The policy is
	// needed even if the record is unchanged. A new policy may have lengthened the recovery window, and the longer window also
	// applies to earlier operations.
	known := l.history(merkle.RecordKey(string(id)))
	q := proof.Query{From: known.BeforeLast(), PolicyFrom: l.history(policy).From(), Version: version}

	if b := l.takePrefetched(id, q); b != nil {
		if b.Seal.Epoch == l.timeline {
			b.Record.SkipTo(known.From())
		}
		// If the prefetched bundle is only too old, continue and fetch a new one.
		if a, err := l.verifyAndCache(ctx, b); err == nil || !classify(err).Kind.outage() {
			return b, a, err
		}
	}

	b, _, err := l.node.Bundle(ctx, id, q, l.linearizable)
	incremental := q.From+q.PolicyFrom > 0
	nodeLacksPrefix := errors.Is(err, registry.Conflict) || err == nil && b.Seal.Epoch != l.timeline
	if incremental && nodeLacksPrefix {
		b, _, err = l.node.Bundle(ctx, id, proof.Query{Version: version}, l.linearizable)
	}
	if err != nil {
		return nil, nil, err
	}

	if b.Record.From > 0 {
		b.Record.SkipTo(known.From())
	}
	l.askProvidersEarly(b)
	a, err := l.verifyAndCache(ctx, b)
	return b, a, err
}

// verifyAndCache verifies the bundle of a record, and adds the policy and any organisation to the historyCache.
func (l *lookup) verifyAndCache(ctx context.Context, b *proof.Bundle) (*proof.Answer, error) {
	a, err := l.verify(ctx, b)
	if err != nil && !isLost(err) { // cache a rolled-back provider too, or every customer's lookup would fetch it again
		return nil, err
	}
	for _, s := range []*proof.Subject{a.Subject(merkle.PolicyKey(string(l.country))), a.Record(b.Record.ID)} {
		if s != nil && (s.Policy() != nil || isOrganisation(s)) {
			l.historyCache.putShared(cachedHistory{s, l.country, l.timeline, l.signers})
		}
	}
	return a, err
}

// cachePassport caches the history of the passport that the lookup has proved. If the passport has left the country or was
// erased, cachePassport drops the history instead. The caller must hold the record's lock, and must have checked that no higher
// count is stored. That check keeps a slow lookup from bringing an erased history back.
func (l *lookup) cachePassport(id registry.ID) {
	s := l.record
	switch {
	case s == nil || s.Key != merkle.RecordKey(string(id)) || isOrganisation(s):
	case s.Status() == registry.Erased, s.Status() == registry.Moved:
		l.historyCache.drop(s.Key)
	case l.began != generation{}:
		l.began.ifCurrent(func() { l.historyCache.putPassport(cachedHistory{s, l.country, l.timeline, l.signers}) })
	}
}

// history returns the cached complete history of a subject, or nil. The result stays the same for the rest of the lookup, even if
// a concurrent lookup extends the historyCache. The lookup requests only the entries after this history, so it must verify the
// response against exactly this version.
func (l *lookup) history(k merkle.Key) *proof.Subject {
	if k == l.uncached {
		return nil
	}

	if _, seen := l.histories[k]; !seen {
		l.histories[k] = nil
		if h := l.historyCache.get(k, l.country, l.signers); h.timeline == l.timeline {
			l.histories[k] = h.Subject
		}
	}
	return l.histories[k]
}
