package api

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file serves the registry's transparency log, so that clients can verify responses without trusting this node. As in C2SP
// tlog-tiles, the node serves a checkpoint (the log's signed size and root hash) and tiles (blocks of up to 256 hashes or
// entries). A client that wants just one record can request a bundle. A bundle holds the record's entries, with Merkle proofs up
// to a checkpoint.

// The Cache-Control values for tiles. A full tile never changes within one log, so it is cached for a long time. A partial tile
// is soon superseded, so it is cached briefly. A full tile is also cached briefly if its URL names neither a log prefix nor a
// timeline, because a restore would change the content at that URL.
var (
	valueFullTile    = []string{"public, max-age=31536000, immutable"}
	valuePartialTile = []string{"public, max-age=60"}
)

// logPrefixes are the path prefixes under which the current log is served. The first prefix is empty. The others match the path
// in the log's origin (its name), because C2SP tlog-tiles clients expect the log there. For registry.example/fr that path is /fr.
// A restore from a backup starts a new log, whose origin ends in the timeline number: registry.example/fr/1795000000000.
var logPrefixes = []string{"", "/:country", "/:country/:epoch"}

// logPrefix returns the part of the request's path that names a log, or "".
func logPrefix(c *echo.Context) string {
	if !strings.HasPrefix(c.Path(), "/:country") {
		return ""
	}
	if strings.HasPrefix(c.Path(), "/:country/:epoch") {
		return "/" + c.Param("country") + "/" + c.Param("epoch")
	}
	// A client generated from openapi.yaml passes "fr/1795000000000" as one parameter, and so percent-encodes the slash.
	return "/" + encodedSlashes.Replace(c.Param("country"))
}

var encodedSlashes = strings.NewReplacer("%2F", "/", "%2f", "/")

// checkPrefix returns an error unless prefix is empty or names the published log. p is that log's checkpoint, or nil if nothing
// has been published yet.
func checkPrefix(prefix string, p *state.Publication) error {
	if prefix == "" {
		return nil
	}
	if p == nil {
		return state.ErrNoPublishedCheckpoint
	}
	if _, path, _ := strings.Cut(p.Origin, "/"); prefix != "/"+path {
		return registry.Errorf(registry.NotFound, "%.80q: this registry serves only the log %s, under /%s", prefix, p.Origin, path)
	}
	return nil
}

type proofHandlers struct{ *localState }

// The method checkpoint handles GET /checkpoint (C2SP tlog-tiles).
func (s proofHandlers) checkpoint(c *echo.Context) error {
	_, fresh, err := lookup.ParseReadQuery(c.Request())
	if err != nil {
		return err
	}
	if _, err := s.ReadBarrier(c.Request().Context(), fresh); err != nil {
		return err
	}

	p := s.state.Log().CurrentPublication()
	if p == nil {
		return state.ErrNoPublishedCheckpoint
	}
	if err := checkPrefix(logPrefix(c), p); err != nil {
		return err
	}
	return lookup.WriteText(c, p.Note)
}

// The method tile handles GET /tile/…, which returns hashes or entries of the published log. With pending=true, it also serves
// tiles that no published checkpoint covers yet. An auditor needs such tiles before it cosigns the next checkpoint.
func (s proofHandlers) tile(c *echo.Context) error {
	r := c.Request()
	q, err := lookup.ParseQuery(r, wire.ParamEpoch, wire.ParamPending)
	if err != nil {
		return err
	}
	timeline, err := lookup.ParseOptionalUint(q, wire.ParamEpoch)
	if err != nil {
		return err
	}
	pending, err := lookup.ParseBool(q, wire.ParamPending, false)
	if err != nil {
		return err
	}

	prefix := logPrefix(c)
	t, err := merkle.ParseTilePath(strings.TrimPrefix(r.URL.Path, prefix+"/"))
	if err != nil {
		return registry.Errorf(registry.NotFound, "%.200v", err)
	}

	var body []byte
	cacheControl := valueFullTile
	namesLog := prefix != "" || timeline != 0
	const fullWidth = 256
	if t.Width < fullWidth || !namesLog {
		cacheControl = valuePartialTile
	}
	// This node may need to catch up, because the client may have got its checkpoint from another node.
	err = s.checkCaughtUp(r.Context(), func() (err error) {
		body, err = s.state.Log().Tile(t)
		if pending && errors.Is(err, registry.NotFound) {
			body, err = s.state.Log().TileIncludingUnpublished(t)
			cacheControl = lookup.ValueNoStore // no majority has confirmed these hashes yet
		}

		if present := s.state.Timelines().Current().Number; timeline != 0 && timeline != present {
			return registry.Errorf(registry.NotFound, "the log of timeline %d is not available: "+
				"this registry serves only the log of timeline %d", timeline, present)
		}
		return cmp.Or(checkPrefix(prefix, s.state.Log().CurrentPublication()), err)
	})
	if err != nil {
		return err
	}

	if err := lookup.CheckPreconditions(r); err != nil {
		return err
	}
	h := c.Response().Header()
	lookup.SetCommonHeaders(h)
	h["Cache-Control"] = cacheControl
	h["Content-Length"] = []string{strconv.Itoa(len(body))}
	_ = c.Blob(http.StatusOK, wire.TypeTile, body) // an error means that the client has disconnected
	return nil
}

// recordBundle handles GET and POST /v1/records/{did}/bundle. For a record that does not exist, the bundle proves its absence.
func (s proofHandlers) recordBundle(c *echo.Context) error {
	id, err := lookup.ParseIDParam(c)
	if err != nil {
		return err
	}
	q, fresh, err := lookup.ParseReadQuery(c.Request(), wire.ParamFrom, wire.ParamPolicyFrom, wire.ParamVersion, wire.ParamSealed,
		wire.ParamHint)
	if err != nil {
		return err
	}

	want, err := lookup.ParseBundleQuery(q)
	if err != nil {
		return err
	}
	if c.Request().Method == http.MethodPost {
		memory := limit.Reservation{Budget: s.Limits.Memory, From: s.Limits.Identify(c.Request())}
		defer memory.Release()
		if want.Disclosures, err = s.readDisclosures(c, &memory); err != nil {
			return err
		}
	}

	needed := func() (uint64, error) { return s.state.Log().PublishedSizeNeededForBundle(id, want) }
	return s.bundle(c, q, fresh, needed, func(ctx context.Context, step func() error) (*proof.Bundle, error) {
		if s.state.Policy() == nil {
			return nil, s.noPolicy()
		}
		return s.state.Log().BuildBundle(ctx, id, want, step)
	})
}

// readDisclosures reads the disclosures in the body of a POST. A passport lists its private strands only by their digests. A
// client that was granted access to such strands sends their SD-JWT disclosures. The bundle then proves those strands too.
func (s proofHandlers) readDisclosures(c *echo.Context, memory *limit.Reservation) (all []registry.Disclosure, _ error) {
	text, err := s.readSigned(c, wire.TypeJSON, wire.MaxDisclosures, memory)
	if err != nil {
		return nil, err
	}

	var body wire.Disclosures
	if jws.DecodeJSON(text, &body) != nil || body.Disclosures == nil || len(body.Disclosures) > registry.MaxStrands {
		return nil, lookup.InvalidRequestf(`body: expected {"disclosures":[…]} with at most %d of them`, registry.MaxStrands)
	}
	for i, text := range body.Disclosures {
		d, err := registry.ParseDisclosure(text)
		if err != nil {
			return nil, fmt.Errorf("disclosures[%d]: %w", i, err)
		}
		all = append(all, d)
	}
	return all, nil
}

// subjectBundle handles GET /v1/subjects/{subject}/bundle. A subject is the hash that identifies a record or a strand in the log.
func (s proofHandlers) subjectBundle(c *echo.Context) error {
	text := c.Param("subject")
	key, err := hex.DecodeString(text)
	if err != nil || len(key) != len(merkle.Key{}) || hex.EncodeToString(key) != text {
		return lookup.InvalidRequestf("subject %.80q: expected 64 hexadecimal digits in lower case", text)
	}

	q, fresh, err := lookup.ParseReadQuery(c.Request(), wire.ParamSealed)
	if err != nil {
		return err
	}

	// With sealed=true, wait until the whole log is published. Waiting only for the subject's entries is not an option: its hash
	// does not identify those entries, and the length of the wait would reveal when a private strand changes.
	needed := func() (uint64, error) { return s.state.NextLogPosition(), nil }
	return s.bundle(c, q, fresh, needed, func(ctx context.Context, _ func() error) (*proof.Bundle, error) {
		return s.state.Log().BuildSubjectBundle(ctx, merkle.Key(key))
	})
}

// A prover builds a bundle. It calls step() for each entry that it reads, and stops if step() returns an error.
type prover func(ctx context.Context, step func() error) (*proof.Bundle, error)

// The method bundle builds a bundle with the given prover, and sends it. Most bundles are short, and are built at once. If a
// bundle turns out to be long, it is built again as a lookup.ThrottledPage. Such a page waits in a queue, and pauses while the
// machine is overloaded.
//
// The callback "needed" returns a log size. If the query has sealed=true, this method first waits for the published log to reach
// that size.
func (s proofHandlers) bundle(
	c *echo.Context, q url.Values, fresh lookup.RequiredFreshness, needed func() (uint64, error), prove prover,
) error {
	sealed, err := lookup.ParseBool(q, wire.ParamSealed, false)
	if err != nil {
		return err
	}
	if err := s.config.CheckProvable(); err != nil {
		return err
	}
	at, err := s.ReadBarrier(c.Request().Context(), fresh)
	if err != nil {
		return err
	}
	if sealed {
		size, err := needed()
		if err != nil {
			return err
		}
		if err := s.awaitProvable(c.Request().Context(), size); err != nil {
			return err
		}
	}

	at.Sealed = s.sealedValue()
	prove = s.withConsistencyProof(c, prove)
	body, err := s.shortBundle(c.Request().Context(), prove)
	if err == nil && len(body) <= lookup.RequestBytes {
		return (&lookup.ThrottledPage{Body: body}).Send(c, s.Resources, at)
	}
	if err != nil && !errors.Is(err, errLongBundle) {
		return at.SetHeadersIfNotFound(c, err)
	}

	return s.ServePage(c, at, lookup.NoEntryLimit, func(ctx context.Context, p *lookup.ThrottledPage) error {
		read := 0
		// Charge the client's rate limit even if the client has disconnected.
		defer func() { s.Limits.ChargeForExtraWork(p.Memory.From, read/wire.ScanCost) }()
		b, err := prove(ctx, func() error {
			read++
			if read%lookup.EntriesPerRenderStep != 0 {
				return nil
			}
			return p.PauseIfOverloaded(ctx)
		})
		if err != nil {
			return err
		}
		p.Body = b.JSON()
		return p.PauseIfOverloaded(ctx)
	})
}

var errLongBundle = errors.New("the proof bundle is too long to be built without queueing")

// shortBundle builds a bundle of at most EntriesPerRenderStep entries. For a longer one, it returns errLongBundle.
func (s proofHandlers) shortBundle(ctx context.Context, prove prover) ([]byte, error) {
	select {
	case s.WorkerTokens <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { <-s.WorkerTokens }()

	read := 0
	b, err := prove(ctx, func() error {
		read++
		if read > lookup.EntriesPerRenderStep {
			return errLongBundle
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return b.JSON(), nil
}

// awaitProvable is like awaitPublished, but returns the error for a bundle request if the wait fails. The error's kind is
// Unavailable.
func (s *localState) awaitProvable(ctx context.Context, size uint64) error {
	switch {
	case s.awaitPublished(ctx, size):
		return nil
	case s.state.Log().CurrentPublication() == nil:
		return state.ErrNoPublishedCheckpoint
	}
	return registry.Errorf(registry.Unavailable, "no published checkpoint covers the newest entries yet: try again; "+
		"if this persists, the leader's server log says why")
}

// awaitPublished waits until the published log has at least this size. It returns false if Config.PublishWait passes first.
func (s *localState) awaitPublished(ctx context.Context, size uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, s.config.PublishWait)
	defer cancel()

	log := s.state.Log()
	for {
		next := log.NextPublishSignal()
		if p := log.CurrentPublication(); p != nil && uint64(p.Size) >= size {
			return true
		}
		select {
		case <-next:
		case <-ctx.Done():
			return false
		case <-s.Closed:
			return false
		}
	}
}
