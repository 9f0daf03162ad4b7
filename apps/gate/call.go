package gate

import (
	"cmp"
	"io"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/tokens"
	"github.com/dcann/dcann/apps/gate/internal/uploads"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// call is one HTTP request with the state of its response. Its methods read the body, and write replies and errors.
type call struct {
	w      http.ResponseWriter
	r      *http.Request
	from   limit.ClientSource // the client's address, for rate limits
	issuer lookups.Issuer     // the gate's base URL that the request was sent to
	route  string             // the route's name in metrics
	status int                // 0 until the response header is written

	// For billing (accounts/meter.go): the customer whose file is transferred, and the content bytes sent and received.
	holder registry.ID
	sent   int64
	upload *uploads.Upload // may be nil
}

// commonHeaders are set on every response. A gate uses no cookies, so pages of any origin may call it. Stored files are untrusted
// content, so a browser must not run them with the gate's origin.
var commonHeaders = http.Header{
	"Access-Control-Allow-Origin":   {"*"},
	"Access-Control-Expose-Headers": {"*"},
	"Content-Security-Policy":       {"sandbox"},
	"X-Content-Type-Options":        {"nosniff"},
	"Cache-Control":                 {"no-store"},
	vault.HeaderGate:                {"1"},
}

// resetHeader sets commonHeaders on the response, replacing any other values for them.
func (c *call) resetHeader() {
	h := c.w.Header()
	for name, value := range commonHeaders {
		h[name] = value[:1:1] // no spare capacity, so an append cannot change the shared slice
	}
}

func (c *call) caller() tokens.UnauthenticatedCaller {
	return tokens.UnauthenticatedCaller{Authorization: c.r.Header.Get("Authorization"), From: c.from}
}

// The method body reads the request body, and checks its media type and its size in bytes.
func (c *call) body(mediaType string, maxBytes int) ([]byte, error) {
	if got, _, _ := mime.ParseMediaType(c.r.Header.Get("Content-Type")); got != mediaType {
		return nil, grant.Errorf(vault.Invalid, "Content-Type is %.60q: expected %s", got, mediaType)
	}

	text, err := io.ReadAll(io.LimitReader(c.r.Body, int64(maxBytes)+1))
	if err != nil {
		return nil, grant.Errorf(vault.Invalid, "the connection closed before the request body was complete: send it again")
	}
	if len(text) > maxBytes {
		return nil, grant.Errorf(vault.TooLarge, "the body is too large: expected at most %d bytes", maxBytes)
	}
	return text, nil
}

func (c *call) writeStatus(status int) error {
	c.status = status
	c.w.WriteHeader(status)
	return nil
}

func (c *call) writeJSON(status int, v any) error {
	text, err := files.EncodeJSON(v)
	if err != nil {
		return err
	}
	return c.writeBody(status, wire.TypeJSON, text)
}

func (c *call) writeBody(status int, mediaType string, text []byte) error {
	c.w.Header().Set("Content-Type", mediaType)
	c.w.Header().Set("Content-Length", strconv.Itoa(len(text)))
	_ = c.writeStatus(status)
	_, _ = c.w.Write(text) // a write error means that the client has disconnected
	return nil
}

// writeError sends a problem document (RFC 9457), or at the token endpoint an OAuth error (RFC 6749).
func (c *call) writeError(e *grant.Error) {
	status := vault.StatusOf(e.Reason)
	p := vault.ProblemOf(e)
	if p.RetryAfter > 0 {
		c.w.Header().Set("Retry-After", strconv.FormatInt(p.RetryAfter, 10))
	}

	mediaType := wire.TypeProblem
	if c.route == "token" {
		mediaType = wire.TypeJSON
		status = oauthError(&p, e)
	} else {
		p.Type = wire.ProblemBase + string(e.Reason)
		p.Title = http.StatusText(status)
		p.Status = status
		p.Detail = e.Detail
	}

	if status == http.StatusUnauthorized || status == http.StatusForbidden {
		c.w.Header().Set("WWW-Authenticate", c.challenge(e.Reason))
	}

	text, _ := files.EncodeJSON(p) // strings and numbers always encode
	_ = c.writeBody(status, mediaType, text)
}

// challenge returns the value of WWW-Authenticate (RFC 6750, section 3). It includes an error code only if the request had a
// token, and the token caused the failure.
func (c *call) challenge(reason grant.Reason) string {
	const bearer = `Bearer realm="dcann"`
	scheme, _, _ := strings.Cut(c.r.Header.Get("Authorization"), " ")
	notAboutScope := []grant.Reason{vault.Quota, vault.Blocked, vault.InvitationNeeded, vault.BadSignature}

	switch {
	case c.route == "token" && strings.EqualFold(scheme, "Basic"): // RFC 6749, section 5.2, requires the scheme that the client used
		return `Basic realm="dcann"`
	case c.route == "token" || !strings.EqualFold(scheme, "Bearer"):
		return bearer
	case reason == vault.Unauthorised:
		return bearer + `, error="invalid_token"`
	case slices.Contains(notAboutScope, reason):
		return bearer
	}
	return bearer + `, error="insufficient_scope"`
}

// Closing a connection with an unread request body resets the connection. A proxy that is still sending then loses the error
// response, answers 502, and marks the gate as down. To prevent the reset, the gate drains the body. It drains a short body
// before sending the error, and a long body afterwards.
const (
	shortBody     = 256 << 10
	lingerTimeout = 10 * time.Second
)

// drainBeforeError discards a short request body. It reports whether the body is still unread. If so, the caller must write the
// error response and then call c.linger.
func (c *call) drainBeforeError() (unread bool) {
	length := c.r.ContentLength
	if length == 0 || c.r.ProtoMajor != 1 {
		return false
	}

	// Do not wait for a body that may be long, or that the client sends only after "100 Continue".
	unread = length < 0 || length > shortBody || c.r.Header.Get("Expect") != ""
	if !unread {
		if _, err := io.Copy(io.Discard, c.r.Body); err == nil {
			return false
		}
	}

	c.w.Header().Set("Connection", "close") // close the connection, because the body may never be read to its end
	return unread
}

// The method linger flushes the error response, and discards the request body until the client disconnects or lingerTimeout
// passes.
func (c *call) linger() {
	connection := http.NewResponseController(c.w)
	_ = connection.EnableFullDuplex()
	if connection.SetReadDeadline(time.Now().Add(lingerTimeout)) == nil && connection.Flush() == nil {
		_, _ = io.Copy(io.Discard, c.r.Body)
	}
}

// These reasons exist only to select the token endpoint's OAuth error code.
const (
	wrongGrantType grant.Reason = "unsupported_grant_type"
	unknownScope   grant.Reason = "invalid_scope"
)

// oauthError fills in the members of RFC 6749, section 5.2, and returns the status.
func oauthError(p *vault.Problem, e *grant.Error) (status int) {
	p.Description = strings.Map(func(c rune) rune {
		printable := ' ' <= c && c <= '~'
		if !printable || c == '"' || c == '\\' { // not allowed in error_description
			return '\''
		}
		return c
	}, e.Detail)

	switch r := e.Reason; {
	case r == vault.Unauthorised:
		p.Error = "invalid_client"
		p.Reason = ""
		status = http.StatusUnauthorized
	case r == wrongGrantType || r == unknownScope:
		p.Error = string(r)
		p.Reason = vault.Invalid
	case r == vault.Invalid || r == vault.TooLarge || r == vault.WrongMethod:
		p.Error = "invalid_request"
		status = vault.StatusOf(r)
	case r == vault.Internal:
		p.Error = "server_error"
		status = http.StatusInternalServerError
	case vault.Temporary(e):
		p.Error = "temporarily_unavailable"
		status = vault.StatusOf(r)
	default:
		p.Error = "invalid_scope"
	}
	return cmp.Or(status, http.StatusBadRequest)
}
