package client

import (
	"bytes"
	"net/http"
	"slices"
	"unicode/utf8"

	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry/wire"
)

// This file decides whose answer it is. A proxy before a node answers by itself when it has lost the node: with 404,
// a page, a redirect or nothing. Only an answer in the registry's own form may mean "done", "absent" or "that is all".

// form has texts of which a registry's answer to a call contains at least one.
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

// typed reports whether an answer has the media type that was asked for.
func (r call) typed(res *http.Response) bool {
	return wire.IsMediaType(res.Header.Get("Content-Type"), r.accept)
}

// succeeded reports whether an answer claims to hold what was asked for. Any other is for Client.refused. A DID
// resolution carries its own error, with any status.
func (r call) succeeded(res *http.Response) bool {
	return res.StatusCode/100 == 2 || r.accept == wire.TypeResolution && r.typed(res)
}

// checkForm returns an error that wraps ErrNoRegistry, unless an answer that has succeeded is the registry's. For a
// stream, body is the first line, or empty if there is none.
func (r call) checkForm(res *http.Response, body []byte) error {
	text := bytes.TrimSpace(body)
	own := bytes.HasPrefix(text, []byte("{")) && r.form.in(text)
	switch {
	case r.limit == 0: // a stream can be empty, so its headers count too
		own = own || res.StatusCode == http.StatusOK && (r.typed(res) || res.Header.Get(wire.HeaderIndex) != "")
	case r.accept == wire.TypeTile: // hashes of another length are the registry's fault, and text is not
		own = r.typed(res) && (int64(len(body)) == r.limit || !utf8.Valid(body))
	case r.accept == wire.TypeCheckpoint:
		own = r.typed(res) && r.form.in(body)
	case slices.Equal(r.form, formBundle): // a wrong bundle is held against the node
		own = own && r.typed(res)
	}
	if own {
		return nil
	}

	outbound.Reject(res)
	if !r.typed(res) {
		return noRegistryf("%s", notARegistry(r, res, nil))
	}
	return noRegistryf("registry %s answered %.60q: this is a proxy or another web server, not a registry", outbound.Shown(r.base), text)
}
