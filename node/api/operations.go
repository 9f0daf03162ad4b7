package api

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file serves the writes. A handler reads a signed object from the request, verifies the object, and submits it to the
// cluster. There are two kinds of object. An operation changes the signer's own record, and a statement is about somebody else's
// record.

// writeHandlers parse signed objects, and submit them to the cluster.
type writeHandlers struct {
	*localState

	// Two semaphores: a goroutine sends to the channel before its work, and receives from it afterwards.
	lineTokens   chan struct{} // limits how many operations are in progress, across all batch requests
	bundleTokens chan struct{} // limits how many long proof bundles are verified at once (see submitWithBundle)
}

func newWriteHandlers(local *localState) *writeHandlers {
	lines := linesInFlight(local.config.MemoryBytes)
	return &writeHandlers{localState: local, lineTokens: make(chan struct{}, lines), bundleTokens: lookup.NewHeavyWorkSemaphore()}
}

// submission returns the handler for one type of signed object. If the query has sealed=true, the handler responds only when a
// published checkpoint of the transparency log covers the write.
func (s *writeHandlers) submission(how wire.Submission) echo.HandlerFunc {
	return func(c *echo.Context) error {
		q, err := lookup.ParseQuery(c.Request(), wire.ParamSealed)
		if err != nil {
			return err
		}
		sealed, err := lookup.ParseBool(q, wire.ParamSealed, false)
		if err != nil {
			return err
		}

		// A statement that depends on another country's registry comes with a bundle: a proof from that registry's log.
		// withBundle lists the three paths where that can happen:
		//   - The arrival and the departure of a passport that moves between countries always have a bundle. These two paths have
		//     no media type of their own, so how.Type is empty.
		//   - An acceptance (a provider's confirmation that it stores a person's data) has a bundle only if it is sent as JSON.
		isJSON := wire.IsMediaType(c.Request().Header.Get("Content-Type"), wire.TypeJSON)
		submit := s.submitSigned
		switch {
		case how.Path == wire.PathApprovals:
			submit = s.submitApproval
		case withBundle[how.Path] != 0 && (how.Type == "" || isJSON):
			submit = s.submitWithBundle
		}
		result, err := submit(c, how)
		if err != nil {
			return err
		}

		// Positions count from 0, so the log must have Position+1 entries to include this write.
		if sealed && !s.awaitPublished(c.Request().Context(), result.Position+1) {
			return cause.OutcomeUnknown.Attach(registry.Errorf(registry.Unavailable,
				"the change %s was accepted at position %d, but no published checkpoint covers it yet: to wait longer, "+
					"send the same request again",
				result.Op, result.Position))
		}
		return s.submitted(c, result)
	}
}

// submitSigned submits a signed object that comes without a bundle. The HTTP request must have the media type how.Type. The
// similarly named how.Typ is the "typ" in the object's JWS header, and selects the command for the state machine.
func (s *writeHandlers) submitSigned(c *echo.Context, how wire.Submission) (state.Result, error) {
	body, err := s.readSigned(c, how.Type, how.MaxBytes, nil)
	if err != nil {
		return state.Result{}, err
	}
	return s.parseAndSubmit(c.Request(), state.CommandTypeForJWSTyp(how.Typ), body)
}

// submitApproval submits an organisation's update together with the status that accredits it.
func (s *writeHandlers) submitApproval(c *echo.Context, _ wire.Submission) (state.Result, error) {
	body, err := s.readSigned(c, wire.TypeJSON, wire.MaxApproval, nil)
	if err != nil {
		return state.Result{}, err
	}
	return s.parseAndSubmit(c.Request(), state.ApprovalCommandType, body)
}

func (s *writeHandlers) parseAndSubmit(r *http.Request, command state.CommandType, body []byte) (state.Result, error) {
	object, err := s.parse(command, body)
	if err != nil {
		return state.Result{}, err
	}
	return s.submit(r, object)
}

// withBundle maps each path that accepts a statement with another country's proof bundle to its state machine command.
var withBundle = map[string]state.CommandType{
	wire.PathAcceptances: state.ForeignAcceptanceCommand, wire.PathArrivals: state.ArrivalCommand,
	wire.PathDepartures: state.DepartureCommand,
}

// submitWithBundle submits a statement that comes with a bundle. A bundle has about one signature to verify per KiB, so each KiB
// of the body counts as one request towards the client's rate limit. Only a few long bundles are verified at a time.
func (s *writeHandlers) submitWithBundle(c *echo.Context, how wire.Submission) (state.Result, error) {
	memory := limit.Reservation{Budget: s.Limits.Memory, From: s.Limits.Identify(c.Request())}
	defer memory.Release()
	body, err := s.readSigned(c, wire.TypeJSON, wire.MaxAttached, &memory)
	if err != nil {
		return state.Result{}, err
	}

	kibibytes := len(body) >> 10
	s.Limits.ChargeForExtraWork(memory.From, kibibytes)
	if len(body) > wire.MaxOperation {
		select {
		case s.bundleTokens <- struct{}{}:
			defer func() { <-s.bundleTokens }()
		case <-time.After(wire.MaxWait):
			return state.Result{}, cause.Overloaded.Attach(registry.Errorf(registry.Unavailable,
				"other large proof bundles are being verified: try again"))
		}
	}
	return s.parseAndSubmit(c.Request(), withBundle[how.Path], body)
}

// The method parse decodes a signed object and verifies its signature. At most one call per CPU runs at a time. A bad signature
// is only recorded in the object, because other errors must be reported first. Cluster.Submit rejects the object later.
func (s *writeHandlers) parse(command state.CommandType, raw []byte) (registry.Signed, error) {
	if s.config.ExpectWrite != nil {
		parsed := s.config.ExpectWrite()
		defer parsed()
	}

	s.parseTokens <- struct{}{}
	defer func() { <-s.parseTokens }()
	return state.ParseSigned(command, normalize(raw))
}

// submit submits an object to the cluster, and enforces the per-address limit on creating records. A creation that fails, or that
// repeats an earlier one, does not count towards the limit.
func (s *writeHandlers) submit(r *http.Request, object registry.Signed) (state.Result, error) {
	ctx, cancel := context.WithTimeout(r.Context(), wire.MaxWait)
	defer cancel()
	op, ok := object.(*registry.Operation)
	if !ok || op.Act != registry.Create {
		return s.cluster.Submit(ctx, object)
	}

	refund, limitErr := s.Limits.ChargeCreationQuota(r)
	if limitErr != nil {
		return s.overLimit(ctx, op, limitErr)
	}
	result, err := s.cluster.Submit(ctx, op)
	if err != nil || result.Duplicate {
		refund()
	}
	return result, err
}

// overLimit handles an operation that would create a record, after the client's address has reached its creation limit.
//
// The result is not always limitErr (429), because the API checks the limit last. A creation that is invalid, or that repeats an
// earlier one, must get its usual response. Only a creation that would succeed gets limitErr.
//
// The node cannot submit the operation to see whether it succeeds, because that would create the record. Instead, the node uses
// its own state to predict the leader's result. The node first catches up with the leader, because a lagging node could wrongly
// reject the operation.
func (s *writeHandlers) overLimit(ctx context.Context, op *registry.Operation, limitErr error) (state.Result, error) {
	if err := s.cluster.AwaitAcknowledgedWrites(ctx); err != nil {
		return state.Result{}, waitError(err, "a confirmation of leadership")
	}

	// The result also depends on the leader's clock, because the operation's signing time (iat) must be close to that clock. The
	// function "passes" reports whether a leader with the given clock would accept the operation.
	passes := func(clock registry.Millis) bool {
		_, _, err := s.state.ValidateAndBuildProposal(op, clock)
		return err == nil
	}

	now := registry.MillisOf(s.config.Clock.Now())
	_, earlier, err := s.state.ValidateAndBuildProposal(op, now)
	signedAt := registry.Millis(op.Iat * 1000) // iat is in Unix seconds
	switch {
	case earlier != nil: // a duplicate gets the result of the first submission
		return *earlier, earlier.Err
	case err == nil || passes(now.Add(-maxClockSkew)) || passes(now.Add(maxClockSkew)):
		// The leader may accept the operation if its clock is within maxClockSkew of this node's. Return limitErr below.
	case passes(signedAt):
		// Only the signing time is wrong, and it is so far off that the leader is certain to reject the operation. Submitting the
		// operation is therefore safe, and the client gets the leader's own error.
		return s.cluster.Submit(ctx, op)
	default: // the operation is invalid for a reason other than its signing time
		return state.Result{}, err
	}
	s.RejectionCounter("creations").Inc()
	return state.Result{}, limitErr
}

// maxClockSkew is the largest difference that overLimit assumes between the leader's clock and this node's.
const maxClockSkew = time.Minute

// The method submitted sends the response for an accepted signed object: 201 if the object is new, and 200 if it was accepted
// earlier.
func (s *writeHandlers) submitted(c *echo.Context, r state.Result) error {
	status := http.StatusCreated
	if r.Duplicate {
		status = http.StatusOK
	}
	body := appendSubmitted(make([]byte, 0, 256), r)

	h := c.Response().Header()
	lookup.SetCommonHeaders(h)
	h["Content-Type"] = lookup.ValueJSON
	h["Cache-Control"] = lookup.ValueNoStore
	h["Dcann-Index"] = s.writtenValue(cursorOf(r))
	h[wire.HeaderSealed] = s.sealedValue()
	h["Content-Length"] = []string{strconv.Itoa(len(body))}
	c.Response().WriteHeader(status)
	_, _ = c.Response().Write(body)
	return nil
}

// appendSubmitted appends r to dst as the JSON of a wire.Submitted.
func appendSubmitted(dst []byte, r state.Result) []byte {
	dst = append(dst, `{"id":`...)
	dst = lookup.AppendString(dst, r.ID)
	dst = lookup.AppendStringMember(dst, "op", r.Op)
	dst = lookup.AppendUintMember(dst, "seq", r.Seq)
	dst = lookup.AppendUintMember(dst, "position", r.Position)
	return append(dst, '}')
}

// readSigned checks the media type and the HTTP preconditions of a request that carries a signed object, and reads its body.
func (s *localState) readSigned(c *echo.Context, mediaType string, limit int, memory *limit.Reservation) ([]byte, error) {
	if err := lookup.CheckContentType(c.Request(), mediaType); err != nil {
		return nil, err
	}
	if err := lookup.CheckPreconditions(c.Request()); err != nil {
		return nil, err
	}
	return s.ReadBody(c, limit, memory)
}
