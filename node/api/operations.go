package api

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// This file serves the writes. Each write is a signed object: an operation, with which an owner changes her own record, or a
// statement about another's record, such as a provider's acceptance (its confirmation that it stores a person's data).
//
// A statement that depends on another country's registry comes with a bundle: a proof against that registry's transparency
// log. Examples are the arrival and the departure of a passport that moves between countries.

// writeHandlers parse signed objects, and submit them to the cluster. A "token" is a slot of one of the semaphores.
type writeHandlers struct {
	*localState
	lineTokens   chan struct{} // a semaphore for the lines in flight of all batches of operations
	bundleTokens chan struct{} // a semaphore for statements that come with a long bundle
}

func newWriteHandlers(local *localState) *writeHandlers {
	return &writeHandlers{localState: local, lineTokens: make(chan struct{}, maxLinesInFlight), bundleTokens: longWorkTokens()}
}

// submission returns the handler for one type of signed object. If the query has sealed=true, the handler responds only when a
// published checkpoint of the transparency log covers the write.
func (s *writeHandlers) submission(how wire.Submission) echo.HandlerFunc {
	return func(c echo.Context) error {
		q, err := query(c.Request(), wire.ParamSealed)
		if err != nil {
			return err
		}
		sealed, err := parseBool(q, wire.ParamSealed, false)
		if err != nil {
			return err
		}

		// Arrivals and departures have no media type of their own, and always come with a bundle. An acceptance has a bundle
		// only if it is sent as JSON.
		isJSON := wire.IsMediaType(c.Request().Header.Get("Content-Type"), wire.TypeJSON)
		submit := s.submitSigned
		if withBundle[how.Path] != 0 && (how.Type == "" || isJSON) {
			submit = s.submitWithBundle
		}
		result, err := submit(c, how)
		if err != nil {
			return err
		}

		if sealed && !s.awaitPublished(c.Request().Context(), result.Position+1) {
			return registry.Errorf(registry.Unavailable,
				"the change %s was accepted at position %d, but no published checkpoint covers it yet: to wait longer, "+
					"send the same request again",
				result.Op, result.Position)
		}
		return s.submitted(c, result)
	}
}

func (s *writeHandlers) submitSigned(c echo.Context, how wire.Submission) (state.Result, error) {
	body, err := s.readSigned(c, how.Type, how.MaxBytes, nil)
	if err != nil {
		return state.Result{}, err
	}
	return s.parseAndSubmit(c.Request(), state.CommandOf(how.Typ), body)
}

func (s *writeHandlers) parseAndSubmit(r *http.Request, command state.CommandType, body []byte) (state.Result, error) {
	object, err := s.parse(command, body)
	if err != nil {
		return state.Result{}, err
	}
	return s.submit(r, object)
}

// withBundle maps the paths that accept a statement with the proof bundle of another country to their commands.
var withBundle = map[string]state.CommandType{
	wire.PathAcceptances: state.ForeignAcceptanceCommand, wire.PathArrivals: state.ArrivalCommand,
	wire.PathDepartures: state.DepartureCommand,
}

// submitWithBundle submits a statement that comes with a bundle. In the client's rate limit each KiB counts as one request,
// because a KiB has about one signature to verify. Only a few long bundles are verified at a time.
func (s *writeHandlers) submitWithBundle(c echo.Context, how wire.Submission) (state.Result, error) {
	memory := limit.Hold{Of: s.limits.memory, From: s.limits.Source(c.Request())}
	defer memory.Release()
	body, err := s.readSigned(c, wire.TypeJSON, wire.MaxAttached, &memory)
	if err != nil {
		return state.Result{}, err
	}

	kibibytes := len(body) >> 10
	s.limits.charge(memory.From, kibibytes)
	if len(body) > wire.MaxOperation {
		select {
		case s.bundleTokens <- struct{}{}:
			defer func() { <-s.bundleTokens }()
		case <-time.After(wire.MaxWait):
			return state.Result{}, registry.Errorf(registry.Unavailable,
				"other large proof bundles are being verified: try again")
		}
	}
	return s.parseAndSubmit(c.Request(), withBundle[how.Path], body)
}

// parse parses a signed object and verifies its signature, on at most one goroutine for each processor. A bad signature is
// only recorded here. Cluster.Submit refuses it later, because other errors take precedence (DESIGN 6).
func (s *writeHandlers) parse(command state.CommandType, raw []byte) (registry.Signed, error) {
	s.parseTokens <- struct{}{}
	defer func() { <-s.parseTokens }()
	return state.Parse(command, raw)
}

// submit submits an object to the cluster, and enforces the limit on creations per address (DESIGN 6, rule 7). A creation
// that fails, or that repeats an earlier one, is not counted.
func (s *writeHandlers) submit(r *http.Request, object registry.Signed) (state.Result, error) {
	ctx, cancel := context.WithTimeout(r.Context(), wire.MaxWait)
	defer cancel()
	op, ok := object.(*registry.Operation)
	if !ok || op.Act != registry.Create {
		return s.cluster.Submit(ctx, object)
	}

	refund, limitErr := s.limits.creation(r)
	if limitErr != nil {
		return s.overLimit(ctx, op, limitErr)
	}
	result, err := s.cluster.Submit(ctx, op)
	if err != nil || result.Known {
		refund()
	}
	return result, err
}

// overLimit answers an operation that creates a record, from an address that has used up its limit on creations.
//
// 429 comes last in the order of checks. So only a creation that would succeed gets limitErr, and any other gets its usual
// response. Submitting the operation would create the record, so this node validates it locally. It first catches up with the
// leader, because a lagging node could refuse the operation wrongly (DESIGN 2).
func (s *writeHandlers) overLimit(ctx context.Context, op *registry.Operation, limitErr error) (state.Result, error) {
	if err := s.cluster.ReadIndex(ctx); err != nil {
		return state.Result{}, waitError(err, "a confirmation of leadership")
	}

	passes := func(clock registry.Millis) bool {
		_, _, err := s.state.Check(op, clock)
		return err == nil
	}

	now := registry.MillisOf(s.config.Clock.Now())
	_, earlier, err := s.state.Check(op, now)
	signedAt := registry.Millis(op.Iat * 1000) // iat is in Unix seconds
	switch {
	case earlier != nil: // a repetition gets the result of the first submission
		return *earlier, earlier.Err
	case err == nil || passes(now.Add(-maxClockSkew)) || passes(now.Add(maxClockSkew)):
		// The leader might accept it, so the limit applies.
	case passes(signedAt):
		// Only its date is wrong, and by so much that the leader refuses it too. Let the leader give the error.
		return s.cluster.Submit(ctx, op)
	default:
		return state.Result{}, err
	}
	s.metrics.limited.WithLabelValues("creations").Inc()
	return state.Result{}, limitErr
}

// maxClockSkew is how far this node's clock may differ from the leader's, which validates iat (DESIGN 6, rule 5). Within this
// margin, overLimit cannot tell whether a creation's date is wrong. It cannot ask the leader either, which might accept the
// creation although the limit is used up.
const maxClockSkew = time.Minute

// submitted sends the response for a signed object that was accepted, now (201) or earlier (200).
func (s *writeHandlers) submitted(c echo.Context, r state.Result) error {
	status := http.StatusCreated
	if r.Known {
		status = http.StatusOK
	}
	body := appendSubmitted(make([]byte, 0, 256), r)

	h := c.Response().Header()
	setCommonHeaders(h)
	h["Content-Type"] = valueJSON
	h["Cache-Control"] = valueNoStore
	h["Dcann-Index"] = s.writtenValue(cursorOf(r))
	h[wire.HeaderSealed] = s.sealedValue()
	h["Content-Length"] = []string{strconv.Itoa(len(body))}
	c.Response().WriteHeader(status)
	_, _ = c.Response().Write(body)
	return nil
}

// appendSubmitted writes wire.Submitted.
func appendSubmitted(dst []byte, r state.Result) []byte {
	dst = append(dst, `{"id":`...)
	dst = appendString(dst, r.ID)
	dst = appendMember(dst, "op", r.Op)
	dst = appendUint(dst, "seq", r.Seq)
	dst = appendUint(dst, "position", r.Position)
	return append(dst, '}')
}
