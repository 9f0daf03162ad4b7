package gate

import (
	"cmp"
	"errors"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// body returns a short body of this media type.
func (c *call) body(mediaType string, most int) ([]byte, error) {
	if got, _, _ := mime.ParseMediaType(c.r.Header.Get("Content-Type")); got != mediaType {
		return nil, grant.Errorf(vault.Invalid, "Content-Type is %.60q: expected %s", got, mediaType)
	}
	text, err := io.ReadAll(io.LimitReader(c.r.Body, int64(most)+1))
	if err != nil {
		return nil, grant.Errorf(vault.Invalid, "the body broke off")
	}
	if len(text) > most {
		return nil, grant.Errorf(vault.TooLarge, "the body is too large: expected at most %d bytes", most)
	}
	return text, nil
}

// after returns the cursor of a request for a page.
func (c *call) after() (string, error) {
	after := c.r.URL.Query().Get("after")
	if len(after) > vault.MaxSegment+1 {
		return "", grant.Errorf(vault.Invalid, "after: expected the value that came with the page before")
	}
	return after, nil
}

func (c *call) empty(status int) error {
	c.status = status
	c.w.WriteHeader(status)
	return nil
}

func (c *call) json(status int, v any) error {
	text, err := encode(v)
	if err != nil {
		return err
	}
	return c.send(status, wire.TypeJSON, text)
}

func encode(v any) ([]byte, error) {
	text, err := json.Marshal(v, jsontext.AllowInvalidUTF8(true))
	return append(text, '\n'), err
}

func (c *call) send(status int, mediaType string, text []byte) error {
	c.w.Header().Set("Content-Type", mediaType)
	c.w.Header().Set("Content-Length", strconv.Itoa(len(text)))
	_ = c.empty(status)
	_, _ = c.w.Write(text) // if the client has gone, nothing is left to do
	return nil
}

// refusalOf returns what a client may know of an error. It logs the gate's own failures.
func (g *Gate) refusalOf(c *call, err error) *grant.Error {
	if e, ok := errors.AsType[*grant.Error](err); ok {
		return e
	}
	switch kind := registry.KindOf(err); kind {
	case registry.Invalid, registry.TooLarge, registry.BadSignature:
		return &grant.Error{Reason: grant.Reason(kind), Detail: err.Error()}
	}
	if c.r.Context().Err() != nil || errors.Is(err, errClientGone) {
		return grant.Errorf(vault.Invalid, "the request broke off")
	}
	g.config.Log.Error("a request failed", "route", c.route, "error", err)
	switch {
	case errors.Is(err, storage.ErrFull):
		return errFull
	case errors.Is(err, vault.UpstreamFailed):
		return grant.Errorf(vault.UpstreamFailed, "the store behind this gate failed; try again later")
	}
	return grant.Errorf(vault.Internal, "the vault failed; its provider's log says why")
}

var errFull = grant.Errorf(vault.Full, "the vault's disk is full; try again later")

// refuse answers with a problem document, or at the token endpoint as RFC 6749 says.
func (c *call) refuse(e *grant.Error) {
	status := vault.StatusOf(e.Reason)
	p := vault.Problem{Reason: e.Reason, Provider: e.Provider, Successor: e.Successor}
	if e.RetryAfter > 0 {
		p.RetryAfter = int64((e.RetryAfter + time.Second - 1) / time.Second)
		c.w.Header().Set("Retry-After", strconv.FormatInt(p.RetryAfter, 10))
	}
	mediaType := wire.TypeProblem
	if c.route == "token" {
		mediaType, status = wire.TypeJSON, oauthError(&p, e)
	} else {
		p.Type, p.Title, p.Status, p.Detail = wire.ProblemBase+string(e.Reason), http.StatusText(status), status, e.Detail
		if status == http.StatusUnauthorized {
			c.w.Header().Set("WWW-Authenticate", c.challenge())
		}
	}
	text, _ := encode(p) // texts and numbers always encode
	_ = c.send(status, mediaType, text)
}

// challenge is the value of WWW-Authenticate (RFC 6750, section 3).
func (c *call) challenge() string {
	if c.r.Header.Get("Authorization") == "" {
		return `Bearer realm="dcann"`
	}
	return `Bearer realm="dcann", error="invalid_token"`
}

// The reasons that only choose the error code of the token endpoint.
const (
	wrongGrantType grant.Reason = "unsupported_grant_type"
	unknownScope   grant.Reason = "invalid_scope"
)

// oauthError fills in the members of RFC 6749, section 5.2, and returns the status.
func oauthError(p *vault.Problem, e *grant.Error) (status int) {
	p.Description = strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return '\''
		}
		return c
	}, e.Detail)
	switch r := e.Reason; {
	case r == vault.Unauthorised:
		p.Error, p.Reason, status = "invalid_client", "", http.StatusUnauthorized
	case r == wrongGrantType || r == unknownScope:
		p.Error, p.Reason = string(r), vault.Invalid
	case r == vault.Invalid || r == vault.TooLarge || r == vault.WrongMethod:
		p.Error, status = "invalid_request", vault.StatusOf(r)
	case r == vault.Internal:
		p.Error, status = "server_error", http.StatusInternalServerError
	case vault.Temporary(e):
		p.Error, status = "temporarily_unavailable", vault.StatusOf(r)
	default:
		p.Error = "invalid_scope"
	}
	return cmp.Or(status, http.StatusBadRequest)
}
