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

// This file decides whether an answer is the gate's, or that of a proxy in front of it (apps/FORMAT.md, "Whose answer it
// is").

// HeaderGate is on every answer of a gate with FeatureMark. It is no defence against a hostile proxy.
const HeaderGate = "Dcann-Gate"

// ErrNoGate is in the error of Discover, beside Unreachable, if a server that is not a gate answers 404. The provider may
// run no gate, or its proxy may have lost the route.
var ErrNoGate = errors.New("the provider does not seem to run a gate (the server in front of its vault)")

type noGateError struct{ error }

func (e noGateError) Unwrap() []error { return []error{e.error, ErrNoGate} }

// discoveryError adds the likely cause to err, the error for another server's answer to the request for a gate's metadata.
// A plain web server answers that request with 404, a demand to log in, a redirect or a page. A status from 500 on is an outage.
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

const maxProblem = 64 << 10 // bytes

// Refused reports whether err is a final refusal, so that the request has had no effect. After any other error, the gate
// may or may not have acted.
func Refused(err error) bool {
	reason := grant.ReasonOf(err)
	return reason != "" && reason != Unauthorised && !Temporary(err)
}

// unanswered gives err the cause "outcome-unknown" if r is a write that was sent, and the gate's answer to it has not come.
// A gate's own failure without a cause is no better: it may have stored the write first.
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

// CheckAnswer returns nil if the answer to r is the gate's own, whatever its status. Otherwise it closes the body, and the
// reason is Unreachable, or RateLimited or TooLarge for those limits of a proxy. The methods of Session call it themselves.
func (g *Gate) CheckAnswer(r *http.Request, answer *http.Response) error {
	own := marked(answer.Header)
	switch {
	case own:
	case answer.StatusCode/100 == 2 || answer.StatusCode == http.StatusNotModified:
		// Even after FeatureMark, the header may be missing: a proxy can strip it from some responses.
		own = (!g.strict || hasUsualHeaders(answer.Header)) && g.hasForm(r, answer)
	default:
		_, own = problemOf(r, answer)
	}
	if own {
		return nil
	}

	answer.Body.Close()
	return foreign("the vault at "+g.Issuer, answer)
}

// Refusal returns the error in an answer whose status is not 2xx. It closes the body. If the answer is not a gate's, the
// reason is as for CheckAnswer.
func Refusal(answer *http.Response) error {
	defer answer.Body.Close()
	return refusalIn(answer.Request, answer)
}

// MayHaveStored reports whether r is a write that may have been stored, although its answer is a refusal. The body can be read again.
// A transport that repeats such a write sets the header Dcann-Cause of its last answer to "outcome-unknown".
func MayHaveStored(r *http.Request, answer *http.Response) bool {
	return cause.Of(unanswered(r, refusalIn(r, answer))) == cause.OutcomeUnknown
}

func refusalIn(r *http.Request, answer *http.Response) error {
	p, own := problemOf(r, answer)
	if !own {
		return foreign("the vault", answer)
	}
	refusal := p.err(answer.StatusCode)
	refusal.Cause = cause.Among(refusal.Cause, cause.Remote(answer.Header.Get(cause.Header)))
	refusal.RetryAfter = max(refusal.RetryAfter, RetryAfter(answer.Header))
	refusal.RequestID = httpheader.RequestIDIn(answer.Header)
	return refusal
}

// foreign returns the error for an answer that is not the gate's.
func foreign(vault string, answer *http.Response) error {
	e := grant.Errorf(Unreachable, "%s does not answer: another server, such as a proxy, sent %d %s", vault,
		answer.StatusCode, http.StatusText(answer.StatusCode))
	e.Cause = cause.Status(answer.StatusCode).Err()
	if limit := ReasonOf(answer.StatusCode); limit == RateLimited || limit == TooLarge {
		e = grant.Errorf(limit, "a proxy in front of %s refuses the request: %s", vault, http.StatusText(answer.StatusCode))
	}

	e.Cause = cause.Among(e.Cause, cause.Remote(answer.Header.Get(cause.Header)))
	e.RetryAfter = RetryAfter(answer.Header)
	e.RequestID = httpheader.RequestIDIn(answer.Header)
	return e
}

func marked(h http.Header) bool { return len(h[HeaderGate]) > 0 }

// hasUsualHeaders looks for two standard headers of every answer of a gate. They pass a proxy that strips HeaderGate.
func hasUsualHeaders(h http.Header) bool {
	return hasMember(h, "Content-Security-Policy", "sandbox") && hasMember(h, "Access-Control-Expose-Headers", "*")
}

func hasGateHeaders(h http.Header) bool { return marked(h) || hasUsualHeaders(h) }

func hasMember(h http.Header, name, want string) bool {
	for member := range strings.SplitSeq(strings.Join(h[name], ","), ",") {
		if strings.TrimSpace(member) == want {
			return true
		}
	}
	return false
}

// problemOf returns the problem in a refusal, and whether a gate has sent it. The body can be read again. r may be nil.
func problemOf(r *http.Request, answer *http.Response) (p Problem, own bool) {
	text, _ := io.ReadAll(io.LimitReader(answer.Body, maxProblem)) // a part does not decode
	answer.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(text), answer.Body), answer.Body}

	if r != nil && r.Method == http.MethodHead {
		return p, hasGateHeaders(answer.Header)
	}
	if json.Unmarshal(text, &p) != nil {
		return Problem{}, marked(answer.Header)
	}

	// A company deletes data on these words, and an API gateway may use them for its own credentials.
	if isEnding(p.Reason) {
		return p, hasGateHeaders(answer.Header)
	}

	reasoned := registry.ValidLabel(string(p.Reason)) &&
		(strings.HasSuffix(p.Type, "/"+string(p.Reason)) || p.Error+p.Description != "")
	badClient := p.Error == "invalid_client" && answer.StatusCode == http.StatusUnauthorized
	return p, marked(answer.Header) || reasoned || badClient
}

func isEnding(r grant.Reason) bool { return r == grant.Revoked || r == grant.Expired }

// hasForm reports whether a success without the mark has the status and headers that a gate gives to r. decode checks JSON.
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

// decode reads a JSON answer into v. It closes the body.
func (g *Gate) decode(answer *http.Response, v any) error {
	defer answer.Body.Close()
	if err := json.UnmarshalRead(io.LimitReader(answer.Body, maxAnswer), v); err != nil {
		err = grant.Errorf(Unreachable, "the answer from %s did not come from a gate: %s", g.Issuer, plainError(err))
		return unanswered(answer.Request, err)
	}
	if !marked(answer.Header) && !complete(v) {
		return unanswered(answer.Request, foreign("the vault at "+g.Issuer, answer))
	}
	return nil
}

// complete reports whether a decoded answer has a member that every gate sends. A proxy's JSON is no empty list.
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

// confirm closes the empty answer to a write. If a proxy strips the gate's headers, the status proves nothing, so
// readBack must find that the write holds.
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
