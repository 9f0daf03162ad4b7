package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file serves the proofs of many records in one response. A bundle is a proof against a checkpoint (the signed tree head) of
// the transparency log. The first line of the response holds the checkpoint and the bundle of the registry's policy. Each further
// line is a "part": one record's bundle, minus the data that is already in the first line.

// typicalPartBytes is the approximate size of one response line, for a passport with one strand.
const typicalPartBytes = 5 << 10

var errPageFull = errors.New("the response page has reached its size limit")

// The method bundles handles POST /v1/bundles.
func (s proofHandlers) bundles(c *echo.Context) error { return s.serveBundles(c, lookup.AsNDJSON) }

// bundlesAsJSON handles POST /v1/bundles.json.
func (s proofHandlers) bundlesAsJSON(c *echo.Context) error {
	return s.serveBundles(c, lookup.AsPlainJSON)
}

// serveBundles sends the proofs of several records under one checkpoint. Building them is expensive, so the response is a
// lookup.ThrottledPage. Such a page waits in a queue, and pauses between steps while the machine is overloaded.
func (s proofHandlers) serveBundles(c *echo.Context, as lookup.ListFormat) error {
	r := c.Request()
	if err := lookup.CheckContentType(r, wire.TypeJSON); err != nil {
		return err
	}
	q, fresh, err := lookup.ParseReadQuery(r, wire.ParamPolicyFrom, wire.ParamSealed)
	if err != nil {
		return err
	}
	policyFrom, err := lookup.ParseOptionalUint(q, wire.ParamPolicyFrom)
	if err != nil {
		return err
	}
	sealed, err := lookup.ParseBool(q, wire.ParamSealed, false)
	if err != nil {
		return err
	}

	memory := limit.Reservation{Budget: s.Limits.Memory, From: s.Limits.Identify(r)}
	defer memory.Release()
	body, err := s.ReadBody(c, wire.MaxBundlesBytes, &memory)
	if err != nil {
		return err
	}
	ids, err := parseBundleIDs(body)
	if err != nil {
		return err
	}

	if err := s.config.CheckProvable(); err != nil {
		return err
	}
	at, err := s.ReadBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	if sealed {
		if err := s.awaitRecords(r.Context(), ids); err != nil {
			return err
		}
	}
	at.Sealed = s.sealedValue() // the header Dcann-Sealed: the size of the published log

	return s.ServePage(c, at, lookup.NoEntryLimit, func(ctx context.Context, p *lookup.ThrottledPage) error {
		if err := s.renderBundles(ctx, c, p, ids, policyFrom); err != nil {
			return err
		}
		if as == lookup.AsPlainJSON {
			p.ContentType = lookup.ValueJSON
			p.Body = bundleListOf(p.Body)
		}
		return nil
	})
}

// awaitRecords waits until the published log has all entries that the bundles of these records depend on.
func (s proofHandlers) awaitRecords(ctx context.Context, ids []registry.ID) error {
	var size uint64
	for _, id := range ids {
		needed, err := s.state.Log().PublishedSizeNeededForBundle(id, proof.Query{})
		if err != nil {
			return err
		}
		size = max(size, needed)
	}
	return s.awaitProvable(ctx, size)
}

// parseBundleIDs parses the identifiers in a request body. The error's kind is Invalid or TooLarge.
func parseBundleIDs(body []byte) ([]registry.ID, error) {
	texts, err := lookup.ParseBatchIdentifiers(body)
	if err != nil {
		return nil, err
	}
	if len(texts) > wire.MaxBundles {
		return nil, registry.Errorf(registry.TooLarge, "the request body has %d identifiers: expected at most %d",
			len(texts), wire.MaxBundles)
	}

	ids := make([]registry.ID, len(texts))
	for i, text := range texts {
		if ids[i], err = registry.ParseID(text); err != nil {
			return nil, fmt.Errorf("identifier %d: %w", i+1, err)
		}
	}
	return ids, nil
}

// renderBundles writes the bundle of the policy, and a line for each record that fits into the page. The client already has the
// first policyFrom entries of the policy's history, so these are omitted.
func (s proofHandlers) renderBundles(
	ctx context.Context, c *echo.Context, p *lookup.ThrottledPage, ids []registry.ID, policyFrom uint64,
) error {
	p.ContentType = lookup.ValueNDJSON
	p.Body = make([]byte, 0, len(ids)*typicalPartBytes)

	lines := 0

	// Count the log entries that are read. Every wire.ScanCost entries count as one request against the client's rate limit.
	read := 0
	// The charge applies even if the client has disconnected.
	defer func() { s.Limits.ChargeForExtraWork(p.Memory.From, read/wire.ScanCost) }()

	err := s.state.Log().ForEachBundle(ctx, ids, policyFrom, lookup.EntriesPerRenderStep, func(b *proof.Bundle) error {
		var line []byte
		switch {
		case b == nil: // the proof failed, or has too many entries, so the client must request it separately
			line = []byte("{}")
			read += lookup.EntriesPerRenderStep
		case b.Record == nil: // the policy
			s.setConsistencyProof(c, b)
			line = b.JSON()
			read += len(b.Policy.Entries)
		default:
			line = b.Part()
			read += max(1, len(b.Record.Entries)+len(b.Strands))
		}

		if lines > 0 && len(p.Body)+len(line) >= wire.MaxPageBytes {
			return errPageFull
		}
		p.Body = append(append(p.Body, line...), '\n')
		lines++
		if lines%lookup.EntriesPerRenderStep != 0 {
			return nil
		}
		return p.PauseIfOverloaded(ctx)
	})

	if err != nil && !errors.Is(err, errPageFull) {
		return err
	}
	return p.PauseIfOverloaded(ctx)
}

// bundleListOf converts a response of POST /v1/bundles into the format of POST /v1/bundles.json. In the input, the first line is
// the proof of the registry's policy, and each further line is the proof of one record.
func bundleListOf(lines []byte) []byte {
	policy, parts, _ := bytes.Cut(lines, []byte("\n"))

	body := make([]byte, 0, len(lines)+32)
	body = append(body, `{"policy":`...)
	body = append(body, policy...)
	body = append(body, `,"parts":[`...)
	body = append(body, lookup.JoinLinesWithCommas(parts)...)
	return append(body, "]}"...)
}
