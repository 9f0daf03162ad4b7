package client

import (
	"bytes"
	"net/http"
	"slices"
	"unicode/utf8"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry/wire"
)

// This file decides whether a response came from the registry. A proxy that cannot reach its node sends its own response: a 404,
// an HTML page, a redirect or an empty body. The client must not mistake such a response for success, a missing record or the end
// of a list. It therefore relies only on responses in the registry's own format.

// A form is a list of substrings by which the client recognises the registry's response to one kind of call. For example, a
// record always contains `"id":`. A genuine response contains at least one of the substrings.
type form []string

var (
	formRecord        = form{`"id":`}
	formHistory       = form{`"operations":`}
	formOrganisations = form{`"organisations":`}
	formRegistry      = form{`"country":`}
	formResolution    = form{`"didResolutionMetadata":`}
	formSubmitted     = form{`"op":`}
	formBatchLine     = form{`"op":`, `"problem":`}
	formEvent         = form{`"position":`}
	formBundle        = form{`"v"`}
	formCheckpoint    = form{"\n\n— "}
)

func (f form) in(body []byte) bool {
	return slices.ContainsFunc(f, func(text string) bool { return bytes.Contains(body, []byte(text)) })
}

// hasAcceptedType reports whether a response has the requested media type.
func (r call) hasAcceptedType(res *http.Response) bool {
	return wire.IsMediaType(res.Header.Get("Content-Type"), r.accept)
}

// The method succeeded reports whether a response claims success. Other responses go to Client.responseError. A DID resolution
// result is accepted with any status, because it carries its own error.
func (r call) succeeded(res *http.Response) bool {
	return res.StatusCode/100 == 2 || r.accept == wire.TypeResolution && r.hasAcceptedType(res)
}

// checkForm returns an error that wraps ErrNoRegistry if a successful response did not come from the registry. For a stream, the
// argument "body" is the first line, or empty if the stream has no lines.
func (r call) checkForm(res *http.Response, body []byte) error {
	text := bytes.TrimSpace(body)
	own := bytes.HasPrefix(text, []byte("{")) && r.form.in(text)
	switch {
	case r.limit == 0: // a stream can be empty, so the right headers are enough
		own = own || res.StatusCode == http.StatusOK && (r.hasAcceptedType(res) || res.Header.Get(wire.HeaderIndex) != "")
	case r.accept == wire.TypeTile: // a tile of the wrong length counts as the registry's response, unless it is text
		own = r.hasAcceptedType(res) && (int64(len(body)) == r.limit || !utf8.Valid(body))
	case r.accept == wire.TypeCheckpoint:
		own = r.hasAcceptedType(res) && r.form.in(body)
	case slices.Equal(r.form, formBundle): // also require the media type, because an invalid bundle is blamed on the node
		own = own && r.hasAcceptedType(res)
	}
	if own {
		return nil
	}

	outbound.MarkResponseFromWrongServer(res)
	if !r.hasAcceptedType(res) {
		return noRegistryf("%s", notARegistry(r, res, nil))
	}
	return noRegistryf("registry %s answered %.60q: this is a proxy or another web server, not a registry", outbound.RedactURL(r.base), text)
}
