package server

import (
	"bytes"
	"context"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// The method bundle handles GET /v1/records/{did}/bundle at a resolver. A bundle is the proof of a record against its registry's
// transparency log. A long bundle has several pages. The resolver fetches and verifies all pages. Like a node, it then sends only
// the requested page.
//
// A bundle also proves the history of the registry's policy (its signed settings). The query parameter "policy_from" tells a node
// how many entries of that history to skip. A resolver ignores the parameter, and sends all entries.
func (p *resolverRecords) bundle(c *echo.Context) error {
	r := c.Request()
	id, err := lookup.ParseIDParam(c)
	if err != nil {
		return err
	}
	q, fresh, err := lookup.ParseReadQuery(r, wire.ParamFrom, wire.ParamPolicyFrom, wire.ParamVersion, wire.ParamSealed,
		wire.ParamHint)
	if err != nil {
		return err
	}
	want, err := lookup.ParseBundleQuery(q)
	if err != nil {
		return err
	}
	w := lookup.Query{ID: id, Version: want.Version, Hint: registry.Country(q.Get(wire.ParamHint))}
	sealed, err := lookup.ParseBool(q, wire.ParamSealed, false)
	if err != nil {
		return err
	}
	w.Fresh = sealed || fresh.Consistency == wire.Linearizable
	if _, err := p.ReadBarrier(r.Context(), fresh); err != nil {
		return err
	}

	began := time.Now()
	ctx, cancel := context.WithTimeout(r.Context(), p.Deadline)
	defer cancel()
	pages, err := p.Resolver.Bundle(ctx, string(id), p.query(r, w, nil))
	if err != nil {
		return resolverRefusal(id, p.withLimit(err, began))
	}
	b, err := pageFrom(pages, want.From)
	if err != nil {
		return err
	}

	limits := p.resources.Limits
	answer := &lookup.ThrottledPage{Body: b.JSON(), Memory: limit.Reservation{Budget: limits.Memory, From: limits.Identify(r)}}
	defer answer.Memory.Release()
	if err := answer.Memory.Resize(len(answer.Body)); err != nil {
		return err
	}
	age := time.Duration(p.Now()-b.Seal.Time) * time.Millisecond // the seal is the log entry that dates the proof
	const ageKnown = true
	return answer.Send(c, p.resources, lookup.FreshnessHeaders{Staleness: lookup.StalenessHeaderValue(age, ageKnown)})
}

// pageFrom returns the bundle page whose first entry has the given index in the record's history. The input holds one page per
// line. The error's kind is Conflict if no page starts at that index.
func pageFrom(pages []byte, from uint64) (*proof.Bundle, error) {
	for text := range bytes.Lines(pages) {
		if b, err := proof.ParseBundle(text); err == nil && b.Record.From == from {
			return b, nil
		}
	}
	return nil, registry.Errorf(registry.Conflict, "query parameter 'from' is %d: a resolver expects 0, "+
		"or the entry count at the end of the previous page", from)
}
