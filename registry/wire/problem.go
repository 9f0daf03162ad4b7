package wire

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/httpheader"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// ProblemBase is the prefix of every problem type that the registry defines. A problem type is this prefix followed by the error
// kind (RFC 9457, section 3.1.1).
const ProblemBase = "https://dcann.org/problems/"

// TypeBlank is the type of a problem that says no more than its HTTP status, such as 405, 415, or 404 for a
// path that does not exist.
const TypeBlank = "about:blank"

// The table "kinds" is the only mapping between error kinds and HTTP statuses. If several kinds share a status, that status maps
// back to the first of them.
var kinds = []struct {
	kind   registry.Kind
	status int
	title  string
}{
	{registry.Invalid, http.StatusBadRequest, "The request is invalid"},
	{registry.Unauthorised, http.StatusUnauthorized, "The request is not authenticated"},
	{registry.Forbidden, http.StatusForbidden, "The signer does not have permission"},
	{registry.BadSignature, http.StatusForbidden, "The signature is invalid"},
	{registry.NotFound, http.StatusNotFound, "The resource was not found"},
	{registry.Conflict, http.StatusConflict, "The request conflicts with the current state"},
	{registry.Gone, http.StatusGone, "The record was deactivated or erased"},
	{registry.TooLarge, http.StatusRequestEntityTooLarge, "The request is too large"},
	{registry.Misdirected, http.StatusMisdirectedRequest, "The identifier belongs to another country's registry"},
	{registry.Quota, http.StatusTooManyRequests, "Too many requests"},
	{registry.Unverifiable, http.StatusBadGateway, "The registry's response could not be verified"},
	{registry.Unavailable, http.StatusServiceUnavailable, "The service is temporarily unavailable"},
	{registry.Suspended, http.StatusForbidden, "The root zone has suspended this country"},
	{registry.InTransit, http.StatusConflict, "The passport is moving to another country"},
	{registry.Stale, http.StatusServiceUnavailable, "The registry's response is too old"},
	{registry.Internal, http.StatusInternalServerError, "Internal server error"},
}

// StatusOf returns the HTTP status of an error kind, or 500 for a kind that is not in the table.
func StatusOf(k registry.Kind) int {
	for _, row := range kinds {
		if row.kind == k {
			return row.status
		}
	}
	return http.StatusInternalServerError
}

// KindOfStatus derives an error kind from the status of a response that names no kind. Such a response may come from a proxy or
// from the wrong web server. A 404 from such a server says nothing about a record. The result is therefore never a kind that
// implies a registry's decision, such as NotFound.
func KindOfStatus(httpStatus int) registry.Kind {
	switch {
	case httpStatus == http.StatusTooManyRequests:
		return registry.Quota
	case httpStatus == http.StatusInternalServerError:
		return registry.Internal
	case httpStatus > http.StatusInternalServerError, httpStatus == http.StatusRequestTimeout: // may be transient
		return registry.Unavailable
	}
	return registry.Unverifiable
}

// kindOfRefusal chooses an error kind by status, when a newer registry sends a kind that this release does not know.
func kindOfRefusal(status int) registry.Kind {
	for _, row := range kinds {
		if row.status == status {
			return row.kind
		}
	}
	if status >= 400 && status < 500 {
		return registry.Invalid
	}
	return KindOfStatus(status)
}

// Problem is a problem document (RFC 9457). Its extension fields depend on the error kind.
//
// A conflict has the field Head. If the registry's history lacks the request's cursor, as after a restore, a conflict has the
// field After or MinIndex. The client should send that field's value as ParamAfter or ParamMinIndex, in place of its own cursor.
//
// Problems of kind "quota" or "unavailable" have RetryAfter, in whole seconds, rounded up. The same value is sent in the
// Retry-After header.
//
// A problem of kind "misdirected" has Country. With status 503, a resolver sets Country to the country that failed. A problem of
// kind "unverifiable" can have Lost: see registry.Error.
type Problem struct {
	Type       string           `json:"type"`
	Title      string           `json:"title"`
	Status     int              `json:"status"`
	Detail     string           `json:"detail,omitzero"`
	Cause      string           `json:"cause,omitzero"`    // see registry.Error.CauseCode; absent if the kind is "internal"
	Instance   string           `json:"instance,omitzero"` // "urn:request:" followed by the request's ID
	Head       registry.OpID    `json:"head,omitzero"`
	Country    registry.Country `json:"country,omitzero"`
	Endpoints  []string         `json:"endpoints,omitempty"` // Country's endpoints, if the node follows a root zone
	RetryAfter int64            `json:"retryAfter,omitzero"`
	After      string           `json:"after,omitzero"`
	MinIndex   string           `json:"minIndex,omitzero"`
	Lost       bool             `json:"lost,omitzero"`
}

// ProblemOf returns the problem document for err. If err is neither a registry.Error nor a jws.Error, the problem has the kind
// "internal" and no detail, so the caller must log the cause.
func ProblemOf(err error) Problem {
	var own *registry.Error
	var form *jws.Error
	switch {
	case errors.As(err, &own) && own.Kind != registry.Internal:
		p := problemOfKind(own.Kind)
		p.Detail = err.Error()
		p.Cause = string(cause.Of(err))
		p.Head = own.Head
		p.Country = own.Country
		p.After = own.After
		p.MinIndex = own.MinIndex
		p.Lost = own.Lost
		p.Endpoints = own.Endpoints
		if own.RetryAfter > 0 {
			p.RetryAfter = int64((own.RetryAfter + time.Second - 1) / time.Second)
		}
		return p
	case errors.As(err, &form):
		p := problemOfKind(form.Kind)
		p.Detail = err.Error()
		return p
	}
	return problemOfKind(registry.Internal)
}

func problemOfKind(k registry.Kind) Problem {
	for _, row := range kinds {
		if row.kind == k {
			return Problem{Type: ProblemBase + string(k), Title: row.title, Status: row.status}
		}
	}
	return problemOfKind(registry.Internal)
}

// BlankProblem returns a problem of type TypeBlank, which has a status and a detail but no error kind.
func BlankProblem(httpStatus int, detail string) Problem {
	return Problem{Type: TypeBlank, Title: http.StatusText(httpStatus), Status: httpStatus, Detail: detail}
}

// Err turns p back into the error that it was made from. If the type of p is not one of the registry's, the
// kind follows from the status (KindOfStatus).
func (p Problem) Err() *registry.Error {
	kind := KindOfStatus(p.Status)
	if name, ours := strings.CutPrefix(p.Type, ProblemBase); ours {
		kind = registry.Kind(name)
		if !known(kind) {
			kind = kindOfRefusal(p.Status)
		}
	}

	detail := cmp.Or(p.Detail, p.Title)
	why := cause.FromRemoteCode(p.Cause)
	if detail == "" {
		detail = fmt.Sprintf("HTTP status %d", p.Status)
		why = cause.FromFormatArgs(why, cause.FromHTTPStatus(p.Status))
	}

	return &registry.Error{
		Kind: kind, Detail: detail, Head: p.Head, Country: p.Country, Endpoints: p.Endpoints, After: p.After,
		MinIndex: p.MinIndex, Lost: p.Lost, Cause: why, RequestID: httpheader.ParseRequestURN(p.Instance),
		RetryAfter: time.Duration(min(max(p.RetryAfter, 0), maxRetry)) * time.Second,
	}
}

// maxRetry caps the retry delay that a client accepts from a response, in seconds: one day.
const maxRetry = 86400

func known(k registry.Kind) bool {
	for _, row := range kinds {
		if row.kind == k {
			return true
		}
	}
	return false
}

// ReadProblem returns the typed error for a non-2xx response. The body may be anything. If it is not a problem document, the
// response did not come from a registry, and the error says so. If the body has no "retryAfter" field, the Retry-After header is
// used. The header may hold seconds or a date. The argument "now" is the client's current time.
func ReadProblem(httpStatus int, header http.Header, body []byte, now time.Time) *registry.Error {
	p, unread := decodeProblem(httpStatus, header, body)
	if p.RetryAfter == 0 {
		p.RetryAfter = int64(math.Ceil(httpheader.ParseRetryAfter(header, now).Seconds()))
	}

	err := p.Err()
	if unread != "" {
		err.Detail = unread
		err.Cause = cause.FromHTTPStatus(httpStatus).ErrorOrNil()
	}
	err.RequestID = cmp.Or(httpheader.ParseRequestID(header), err.RequestID)
	return err
}

// decodeProblem returns the problem document in a response. If there is none, p has only the status, and the second result says
// why.
func decodeProblem(status int, header http.Header, body []byte) (p Problem, unread string) {
	if !IsMediaType(header.Get("Content-Type"), TypeProblem) {
		return Problem{Status: status}, Foreign(status, header, TypeProblem)
	}
	if err := json.Unmarshal(body, &p); err != nil {
		return Problem{Status: status}, fmt.Sprintf("answered %d %s with a problem document that cannot be read: %v",
			status, http.StatusText(status), err)
	}

	p.Status = status // the HTTP status takes precedence (RFC 9457, section 3.1.3)
	return p, ""
}

// Foreign returns the error message for a response with an unexpected media type.
func Foreign(httpStatus int, header http.Header, expectedMediaType string) string {
	what := "no media type"
	if given := mediaType(header.Get("Content-Type")); given != "" {
		what = fmt.Sprintf("%.60q", given)
	}
	return fmt.Sprintf("answered %d %s with %s: expected %s, so this is a proxy or another web server, not a registry",
		httpStatus, http.StatusText(httpStatus), what, expectedMediaType)
}

// mediaType returns the media type in a Content-Type header, without parameters and in lower case.
func mediaType(contentType string) string {
	name, _, _ := strings.Cut(contentType, ";")
	return strings.ToLower(strings.TrimSpace(name))
}

// IsMediaType reports whether a Content-Type header has the wanted media type. It ignores parameters.
func IsMediaType(contentType, want string) bool { return mediaType(contentType) == want }

// Decode parses one of this package's JSON bodies into target. It ignores unknown fields, so that a client can
// read responses from newer registries. Field names are case-sensitive, and duplicates are rejected. The
// error's kind is Unverifiable, meaning that the registry's response could not be understood.
func Decode(jsonBody []byte, target any) error {
	if err := json.Unmarshal(jsonBody, target); err != nil {
		return registry.Errorf(registry.Unverifiable, "the registry's answer cannot be read: %v", err)
	}
	return nil
}

// Encode returns one of this package's bodies as JSON for the wire.
func Encode(body any) ([]byte, error) { return json.Marshal(body, json.Deterministic(true)) }
