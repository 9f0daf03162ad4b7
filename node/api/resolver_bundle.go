package api

import (
	"bytes"
	"context"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// bundle answers GET /v1/records/{did}/bundle at a resolver. A bundle is the proof of a record against the transparency log of
// its registry. A long bundle has several pages. The resolver fetches and verifies all pages, and sends one, as a node does.
//
// A bundle also proves the history of the registry's policy (its signed settings). A node skips the first policy_from entries
// of that history. A resolver ignores the parameter, and sends them all.
func (p *resolverRecords) bundle(c *echo.Context) error {
	r := c.Request()
	id, err := idParam(c)
	if err != nil {
		return err
	}
	q, fresh, err := readQuery(r, wire.ParamFrom, wire.ParamPolicyFrom, wire.ParamVersion, wire.ParamSealed, wire.ParamHint)
	if err != nil {
		return err
	}
	want, err := bundleQuery(q)
	if err != nil {
		return err
	}
	w := lookup{id: id, version: want.Version, hint: registry.Country(q.Get(wire.ParamHint))}
	sealed, err := parseBool(q, wire.ParamSealed, false)
	if err != nil {
		return err
	}
	w.fresh = sealed || fresh.consistency == wire.Linearizable
	if _, err := p.readBarrier(r.Context(), fresh); err != nil {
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

	answer := &page{body: b.JSON(), memory: limit.Reservation{Of: p.sharedState.limits.memory, From: p.sharedState.limits.Source(r)}}
	defer answer.memory.Release()
	if err := answer.memory.Resize(len(answer.body)); err != nil {
		return err
	}
	age := time.Duration(p.now()-b.Seal.Time) * time.Millisecond // the seal is the log entry that dates the proof
	const ageKnown = true
	return answer.send(c, p.sharedState, asOf{staleness: stalenessValue(age, ageKnown)})
}

// pageFrom returns the page of a bundle that begins at the record's entry number from. pages has one page in each line. The
// error's kind is Conflict if no page begins there.
func pageFrom(pages []byte, from uint64) (*proof.Bundle, error) {
	for text := range bytes.Lines(pages) {
		if b, err := proof.ParseBundle(text); err == nil && b.Record.From == from {
			return b, nil
		}
	}
	return nil, registry.Errorf(registry.Conflict, "query parameter 'from' is %d: a resolver expects 0, "+
		"or the entry count at the end of the previous page", from)
}
