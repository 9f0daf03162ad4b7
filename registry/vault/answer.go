package vault

import (
	"bytes"
	"encoding/json/v2"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/httpheader"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file decides whether a response came from the gate or from a proxy in front of it (apps/FORMAT.md, "Whose answer it is").

// HeaderGate marks a response as the gate's own. A gate that has FeatureMark sets the header on every response. The header does
// not protect against a hostile proxy.
const HeaderGate = "Dcann-Gate"

// ErrNoGate means that a server other than a gate responded to Discover with 404. Discover's error then wraps both ErrNoGate and
// Unreachable. The provider may run no gate, or its proxy may have lost the route.
var ErrNoGate = errors.New("the provider does not seem to run a gate (the server in front of its vault)")

type noGateError struct{ error }

func (e noGateError) Unwrap() []error { return []error{e.error, ErrNoGate} }

// discoveryError adds a hint to err if the metadata request seems to have reached a plain web server instead of a gate. The signs
// are a 404, a login challenge, a redirect or a web page. A 5xx status indicates an outage, and gets no hint.
func discoveryError(err error, status int) error {
	e, ok := errors.AsType[*grant.Error](err)
	if !ok || e.Reason != Unreachable || status >= http.StatusInternalServerError {
		return err
	}

	e.Detail += ". The provider may run no gate, the server that wallets and grants need: if this lasts, ask the provider"
	if status == http.StatusNotFound {
		return noGateError{e}
	}
	return e
}

const maxProblem = 64 << 10 // in bytes

// Refused reports whether err is a definitive rejection, meaning that the request had no effect. After any other error, the gate
// may or may not have acted.
func Refused(err error) bool {
	reason := grant.ReasonOf(err)
	return reason != "" && reason != Unauthorised && !Temporary(err)
}

// The function unanswered sets err's cause to "outcome-unknown" if r is a write that the gate may have carried out. That is the
// case if the request was sent and the gate did not respond. It is also the case if the gate returned a server error that names
// no cause.
func unanswered(r *http.Request, err error) error {
	reads := r == nil || r.Method == http.MethodGet || r.Method == http.MethodHead || strings.HasSuffix(r.URL.Path, PathToken)
	e, ok := errors.AsType[*grant.Error](err)
	if !ok || reads {
		return err
	}
	failed := e.Reason == Internal || e.Reason == Unavailable || e.Reason == UpstreamFailed
	if e.Reason == Unreachable || failed && e.Cause == nil {
		e.Cause = cause.OutcomeUnknown
	}
	return err
}

// CheckAnswer returns nil if the response to r came from the gate itself, whatever its status. For any other response, it closes
// the body and returns an error. The error's reason is normally Unreachable. If a proxy enforced a rate limit or a size limit,
// the reason is RateLimited or TooLarge. Session's methods already call CheckAnswer.
func (g *Gate) CheckAnswer(r *http.Request, response *http.Response) error {
	own := hasDcannGateHeader(response.Header)
	switch {
	case own:
	case response.StatusCode/100 == 2 || response.StatusCode == http.StatusNotModified:
		// HeaderGate may be missing even if the gate has FeatureMark, because a proxy can strip it from some responses.
		own = (!g.strict || hasUsualHeaders(response.Header)) && g.hasForm(r, response)
	default:
		_, own = problemOf(r, response)
	}
	if own {
		return nil
	}

	response.Body.Close()
	return foreign("the vault at "+g.Issuer, response)
}

// Refusal converts a non-2xx response into an error, and closes the body. If the response did not come from a gate, the error has
// the reason that CheckAnswer would give.
func Refusal(errorResponse *http.Response) error {
	defer errorResponse.Body.Close()
	return refusalIn(errorResponse.Request, errorResponse)
}

// MayHaveStored reports whether the request is a write that may have been stored despite the error response. The body remains
// readable. A transport that retries such a write sets the Dcann-Cause header of its final response to "outcome-unknown".
func MayHaveStored(request *http.Request, errorResponse *http.Response) bool {
	return cause.Of(unanswered(request, refusalIn(request, errorResponse))) == cause.OutcomeUnknown
}

func refusalIn(r *http.Request, answer *http.Response) error {
	p, own := problemOf(r, answer)
	if !own {
		return foreign("the vault", answer)
	}
	refusal := p.err(answer.StatusCode)
	refusal.Cause = cause.FromFormatArgs(refusal.Cause, cause.FromRemoteCode(answer.Header.Get(cause.HeaderName)))
	refusal.RetryAfter = max(refusal.RetryAfter, RetryAfter(answer.Header))
	refusal.RequestID = httpheader.ParseRequestID(answer.Header)
	return refusal
}

// The function foreign returns the error for a response that did not come from the gate.
func foreign(vault string, answer *http.Response) error {
	e := grant.Errorf(Unreachable, "%s does not answer: another server, such as a proxy, sent %d %s", vault,
		answer.StatusCode, http.StatusText(answer.StatusCode))
	e.Cause = cause.FromHTTPStatus(answer.StatusCode).ErrorOrNil()
	if limit := ReasonOf(answer.StatusCode); limit == RateLimited || limit == TooLarge {
		e = grant.Errorf(limit, "a proxy in front of %s refuses the request: %s", vault, http.StatusText(answer.StatusCode))
	}

	e.Cause = cause.FromFormatArgs(e.Cause, cause.FromRemoteCode(answer.Header.Get(cause.HeaderName)))
	e.RetryAfter = RetryAfter(answer.Header)
	e.RequestID = httpheader.ParseRequestID(answer.Header)
	return e
}

func hasDcannGateHeader(h http.Header) bool { return len(h[HeaderGate]) > 0 }

// hasUsualHeaders reports whether h has the two standard headers that a gate sends with every response. These headers survive
// proxies that strip HeaderGate.
func hasUsualHeaders(h http.Header) bool {
	return hasMember(h, "Content-Security-Policy", "sandbox") && hasMember(h, "Access-Control-Expose-Headers", "*")
}

func hasGateHeaders(h http.Header) bool { return hasDcannGateHeader(h) || hasUsualHeaders(h) }

func hasMember(h http.Header, name, want string) bool {
	for member := range strings.SplitSeq(strings.Join(h[name], ","), ",") {
		if strings.TrimSpace(member) == want {
			return true
		}
	}
	return false
}

// problemOf parses the Problem in an error response, and reports whether a gate sent it. The body remains readable. r may be nil.
func problemOf(r *http.Request, answer *http.Response) (p Problem, own bool) {
	text, _ := io.ReadAll(io.LimitReader(answer.Body, maxProblem)) // a truncated body fails to decode below
	answer.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(text), answer.Body), answer.Body}

	if r != nil && r.Method == http.MethodHead {
		return p, hasGateHeaders(answer.Header)
	}
	if json.Unmarshal(text, &p) != nil {
		return Problem{}, hasDcannGateHeader(answer.Header)
	}

	// The reasons "revoked" and "expired" make a company delete data, so accept them only if the response has the gate's headers.
	// A proxy in front of the gate may use the same words to reject its own API credentials.
	if isEnding(p.Reason) {
		return p, hasGateHeaders(answer.Header)
	}

	reasoned := registry.ValidLabel(string(p.Reason)) &&
		(strings.HasSuffix(p.Type, "/"+string(p.Reason)) || p.Error+p.Description != "")
	badClient := p.Error == "invalid_client" && answer.StatusCode == http.StatusUnauthorized
	return p, hasDcannGateHeader(answer.Header) || reasoned || badClient
}

func isEnding(r grant.Reason) bool { return r == grant.Revoked || r == grant.Expired }

// hasForm reports whether a successful response without HeaderGate has the status and headers that a gate would send for r.
// Gate.decode checks a JSON body later.
func (g *Gate) hasForm(r *http.Request, answer *http.Response) bool {
	issuer, err := url.Parse(g.Issuer)
	if err != nil {
		return false
	}

	route := strings.TrimPrefix(r.URL.Path, issuer.Path)
	h := answer.Header
	status := answer.StatusCode
	mediaType, _, _ := strings.Cut(h.Get("Content-Type"), ";")
	reading := r.Method == http.MethodGet || r.Method == http.MethodHead
	data := !strings.HasPrefix(route, PathReserved) && !strings.HasPrefix(r.URL.Path, WellKnown) ||
		strings.HasPrefix(route, PathDeleted+"/")
	file := data && !strings.HasSuffix(route, "/")

	switch {
	case route == PathReceipts:
		return mediaType == "application/x-ndjson"
	case data && reading && h.Get("Cache-Control") == "private, no-cache":
		return true
	case file && reading:
		return h.Get(HeaderDigest) != "" || h.Get("Etag") != "" && mediaType != "text/html"
	case file || r.Method == http.MethodDelete && strings.HasPrefix(route, PathPlaces):
		return status == http.StatusCreated || status == http.StatusNoContent
	}
	return mediaType != "text/html" && status != http.StatusNoContent && answer.ContentLength != 0
}

// decode decodes a JSON response into v, and closes the body.
func (g *Gate) decode(answer *http.Response, v any) error {
	defer answer.Body.Close()
	if err := json.UnmarshalRead(io.LimitReader(answer.Body, maxResponseBytes), v); err != nil {
		err = grant.Errorf(Unreachable, "the answer from %s did not come from a gate: %s", g.Issuer, plainError(err))
		return unanswered(answer.Request, err)
	}
	if !hasDcannGateHeader(answer.Header) && !complete(v) {
		return unanswered(answer.Request, foreign("the vault at "+g.Issuer, answer))
	}
	return nil
}

// The function complete reports whether a decoded response contains a field that gates always include. Without this check, JSON
// from a proxy could be mistaken for an empty list.
func complete(v any) bool {
	switch v := v.(type) {
	case *Metadata:
		return v.Issuer != ""
	case *Token:
		return v.AccessToken != ""
	case *Place:
		return v.Path != ""
	case *Receipted:
		return v.Receipt != ""
	case *Holder:
		return v.Places != nil || v.Grants != nil
	case *Listing:
		return v.Items != nil
	case *DeletedList:
		return v.Items != nil
	case *News:
		return v.Receipts != nil || v.Next != ""
	}
	return false
}

// The method confirm checks that a write took effect, and closes the response's empty body. It trusts the status only if the
// response has the gate's headers. Otherwise it calls readBack, which must report whether the gate has stored the write.
func (g *Gate) confirm(answer *http.Response, readBack func() (holds bool, _ error)) error {
	answer.Body.Close()
	if hasGateHeaders(answer.Header) {
		return nil
	}
	holds, err := readBack()
	if err != nil {
		return unanswered(answer.Request, grant.Errorf(Unreachable, "the vault at %s has not confirmed the change: %v", g.Issuer, err))
	}
	if !holds {
		return foreign("the vault at "+g.Issuer, answer)
	}
	return nil
}
