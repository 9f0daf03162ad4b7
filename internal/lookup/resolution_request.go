package lookup

import (
	"encoding/json/jsontext"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// This file parses and validates a request for W3C DID Resolution: the DID or DID URL, its options, and the header Accept.

// resolution is a parsed DID Resolution request. The record that it names may not exist.
type resolution struct {
	id          registry.ID
	as          representation // the media type of the response
	plainJSON   bool           // send Content-Type: application/json, in place of the representation's media type
	versionID   registry.OpID
	versionTime registry.Millis // the last millisecond of the requested second
	noCache     bool
	fresh       RequiredFreshness // the options consistency and min_index
	hint        registry.Country  // the country that a resolver should ask first

	// These fields are set only for a DID URL, not for a bare DID.
	path        string
	service     string // the fragment of the service's id
	relativeRef string
	fragment    string
}

// partial reports whether the request selects a fragment or a service, rather than the whole document.
func (r *resolution) partial() bool { return r.service != "" || r.fragment != "" }

// cacheable reports whether the response depends only on the identifier and the representation.
func (r *resolution) cacheable() bool {
	return !r.partial() && r.versionID == "" && r.versionTime == 0 && !r.noCache
}

// isBare reports whether the response is the document or a part of it, without metadata.
func (r *resolution) isBare() bool {
	return r.as != asResolution && r.as != asDereferenced && !r.redirects()
}

// redirects reports whether the response is a 303 redirect to a service's URL. A request gets a redirect if it names a service
// and does not ask for a DID document media type.
func (r *resolution) redirects() bool {
	return r.service != "" && r.as != asDID && r.as != asDIDJSON && r.as != asDIDLD
}

// dereferences reports whether the request dereferences a DID URL, as opposed to resolving a DID. The specification defines
// different results and errors for the two operations. If the client negotiated a resolution result or a dereferencing result,
// that choice determines the operation. Otherwise the request dereferences if its identifier is a DID URL.
func (r *resolution) dereferences() bool {
	return r.as == asDereferenced || r.as != asResolution && r.isDIDURL()
}

// isDIDURL reports whether the request names more than a bare DID.
func (r *resolution) isDIDURL() bool { return r.partial() || r.path != "" || r.relativeRef != "" }

// The method refusal adjusts the format and code of e, depending on whether the request resolves or dereferences.
func (r *resolution) refusal(e *resolutionError) *resolutionError {
	e.dereferences = r.dereferences()
	if e.dereferences && e.code == wire.InvalidDID {
		e.code = wire.InvalidDIDURL
	}
	return e
}

// resolutionError is an error of DID Resolution, which has its own format.
type resolutionError struct {
	code         wire.ResolutionCode
	detail       string
	dereferences bool  // if true, the error is rendered as a dereferencing result
	cause        error // logged, but not sent to the client
}

// Error returns the text for the log. The client gets only the detail (see render).
func (e *resolutionError) Error() string {
	text := string(e.code) + ": " + e.detail
	if e.cause != nil {
		text += e.cause.Error()
	}
	return text
}

func (e *resolutionError) Unwrap() error { return e.cause }

func refused(code wire.ResolutionCode, detail string) *resolutionError {
	return &resolutionError{code: code, detail: detail}
}

// parseResolution reads a DID or DID URL, the options in the query and in the body, and the header Accept.
func parseResolution(target, query string, body []byte, accept []string) (*resolution, *resolutionError) {
	r := new(resolution)
	if rerr := r.parse(target, query, body, accept); rerr != nil {
		return nil, r.refusal(rerr)
	}
	return r, nil
}

// The method parse returns the first error in the order that the specification defines: syntax, method, unknown options, invalid
// options.
func (r *resolution) parse(target, query string, body []byte, accept []string) *resolutionError {
	u := cutDIDURL(target)
	// The format of an error depends on whether the request resolves or dereferences. So parse the options and Accept first, but
	// report their errors later.
	options, optionsErr := readOptions(u.query, query, body)
	if name := options.Get("accept"); name != "" {
		accept = []string{name}
	}
	r.path = u.path
	r.fragment = u.fragment
	r.service = options.Get("service")
	r.relativeRef = options.Get("relativeRef")
	acceptErr := r.parseAccept(accept)

	if rerr := u.check(query); rerr != nil {
		return rerr
	}
	var err error
	if r.id, err = registry.ParseID(u.did); err != nil {
		return refused(wire.InvalidDID, err.Error())
	}
	if optionsErr != nil {
		return optionsErr
	}
	if u.path != "" {
		return refused(wire.DIDNotFound,
			"the DID URL has the path "+quoted(u.path)+": did:dcann does not support paths")
	}

	if rerr := r.parseOptions(options); rerr != nil {
		return rerr
	}
	return acceptErr
}

// knownOptions are the options of the specification, and the registry's own options.
var knownOptions = []string{
	"accept", "expandRelativeUrls", "noCache", "relativeRef", "service", "versionId", "versionTime",
	wire.ParamConsistency, wire.ParamMinIndex, wire.ParamHint,
}

// readOptions collects the options of a request from the parameters of the DID URL, the query and the body.
// If it returns an error, it also returns the options that it could read.
func readOptions(didQuery, query string, body []byte) (url.Values, *resolutionError) {
	options := make(url.Values)
	if err := addParameters(options, didQuery); err != nil {
		return options, refused(wire.InvalidDIDURL, err.Error())
	}
	err := addParameters(options, query)
	if err == nil {
		err = addMembers(options, body)
	}

	for name := range options {
		if !slices.Contains(knownOptions, name) {
			return options, refused(wire.FeatureNotSupported,
				"option "+quoted(name)+" is not supported: expected one of "+strings.Join(knownOptions, ", "))
		}
	}
	if err != nil {
		return options, refused(wire.InvalidOptions, err.Error())
	}
	for name, values := range options {
		if len(values) > 1 {
			return options, refused(wire.InvalidOptions, "option "+name+" is given more than once")
		}
		if values[0] == "" && name != "relativeRef" {
			return options, refused(wire.InvalidOptions, "option "+name+" is empty")
		}
	}
	return options, nil
}

// addParameters decodes a query into options. Unlike in form encoding, "+" stays a plus sign, because a relative reference may
// contain one. The error's kind is Invalid.
func addParameters(options url.Values, query string) error {
	for part := range strings.SplitSeq(query, "&") {
		if part == "" {
			continue
		}
		name, value, _ := strings.Cut(part, "=")
		name, err := url.PathUnescape(name)
		if err != nil {
			return InvalidRequestf("query: %.80v", err)
		}
		if value, err = url.PathUnescape(value); err != nil {
			return InvalidRequestf("query: %.80v", err)
		}
		options.Add(name, value)
	}
	return nil
}

// booleans are the options that are true or false. All others are strings.
var booleans = []string{"expandRelativeUrls", "noCache"}

// addMembers reads the options in the body of a POST. They have the same names as in a query. An empty body
// has no options. The error's kind is Invalid.
func addMembers(options url.Values, body []byte) (err error) {
	if len(body) == 0 {
		return nil
	}
	var members map[string]jsontext.Value
	if err := jws.DecodeJSON(body, &members); err != nil {
		return InvalidRequestf("options: %v", err)
	}

	for name, raw := range members {
		text := []byte(raw)
		kind := raw.Kind()
		if kind == '"' {
			text, _ = jsontext.AppendUnquote(nil, raw) // DecodeJSON has already validated raw
		}
		options.Add(name, string(text))

		isBoolean := slices.Contains(booleans, name)
		if isBoolean && kind != 't' && kind != 'f' {
			err = InvalidRequestf("option %.40q: expected true or false, without quotes", name)
		}
		if !isBoolean && kind != '"' {
			err = InvalidRequestf("option %.40q: expected a string", name)
		}
	}
	return err
}

func (r *resolution) parseOptions(o url.Values) *resolutionError {
	if rerr := r.parseService(o); rerr != nil {
		return rerr
	}
	if rerr := r.parseVersion(o); rerr != nil {
		return rerr
	}
	for _, name := range booleans {
		if v := o.Get(name); v != "" && v != "true" && v != "false" {
			return refused(wire.InvalidOptions, name+" is "+quoted(v)+": expected true or false")
		}
	}
	// The option expandRelativeUrls is accepted but ignored, because all ids in the registry's documents are already absolute.
	r.noCache = o.Get("noCache") == "true"
	var err error
	if r.hint, err = parseHint(o); err != nil {
		return refused(wire.InvalidOptions, err.Error())
	}

	consistencyGiven := o.Has(wire.ParamConsistency) // extractFreshness deletes the parameter
	if r.fresh, err = extractFreshness(o); err != nil {
		return refused(wire.InvalidOptions, err.Error())
	}
	if r.noCache && !consistencyGiven {
		// noCache demands the newest version, which a lagging node may not have.
		r.fresh.Consistency = wire.Linearizable
	}
	return nil
}

func (r *resolution) parseService(o url.Values) *resolutionError {
	if !o.Has("service") {
		if o.Has("relativeRef") {
			return refused(wire.InvalidDIDURL, "relativeRef without service")
		}
		return nil
	}

	r.service = serviceFragment(r.id, o.Get("service"))
	if r.service == "" {
		return refused(wire.InvalidDIDURL, "service is "+quoted(o.Get("service"))+": expected the id of a service")
	}
	if _, err := parseReference(r.relativeRef, r.fragment); err != nil {
		return refused(wire.InvalidDIDURL, err.Error())
	}
	return nil
}

// serviceFragment returns the fragment of a service's id. Clients may write the id as an absolute DID URL, as
// #fragment, or as the fragment alone.
func serviceFragment(did registry.ID, service string) string {
	if fragment, absolute := strings.CutPrefix(service, string(did)+"#"); absolute {
		return fragment
	}
	return strings.TrimPrefix(service, "#")
}

func (r *resolution) parseVersion(o url.Values) *resolutionError {
	id := o.Get("versionId")
	at := o.Get("versionTime")
	switch {
	case id != "" && at != "":
		return refused(wire.InvalidOptions, "versionId and versionTime cannot be used together")
	case id != "":
		op, err := registry.ParseOpID(id)
		if err != nil {
			return refused(wire.InvalidOptions, "versionId: "+err.Error())
		}
		r.versionID = op
	case at != "":
		t, err := time.Parse(wire.SecondsLayout, at)
		if err != nil || t.Format(wire.SecondsLayout) != at {
			return refused(wire.InvalidOptions,
				"versionTime is "+quoted(at)+": expected UTC with Z and no fractions, as 2026-11-21T12:00:00Z")
		}
		// Times in metadata are truncated to the second, and a client may copy versionTime from the metadata. versionTime
		// therefore means the end of the given second. The result is at least 1, because 0 means that no time was given.
		const restOfSecond = 999 // milliseconds
		r.versionTime = max(registry.MillisOf(t)+restOfSecond, 1)
	}
	return nil
}

// parseAccept chooses the representation, and fails if the client accepts none of those offered. It never fails for a request
// that names a service. Such a request may be redirected, so its Accept header describes what the client expects from the
// service.
func (r *resolution) parseAccept(accept []string) *resolutionError {
	offers := []representation{asResolution, asDID, asDIDJSON, asDIDLD, asDereferenced}
	if r.isDIDURL() {
		offers = []representation{asDereferenced, asDID, asDIDJSON, asDIDLD, asResolution}
	}
	var ok bool
	r.as, ok = negotiate(accept, offers...)
	if r.service != "" {
		return nil
	}

	// A resolution result cannot hold just a fragment, so negotiate again without offering asResolution. If the client accepts
	// nothing else, r.as keeps the first choice, which determines the format of the error response.
	if r.fragment != "" {
		offers = offers[:len(offers)-1] // asResolution is the last
		var part representation
		if part, ok = negotiate(accept, offers...); ok {
			r.as = part
		}
	}
	if ok {
		return nil
	}

	// Many HTTP clients send Accept: application/json by default. If such a request has a fragment, it gets that key or service.
	// Otherwise it gets the default representation. This check comes last, so that the specification's media types win wherever
	// they appear in the header.
	if _, ok := preferred(accept, wire.TypeJSON); ok {
		r.as = offers[0]
		if r.fragment != "" {
			r.as = asDID
		}
		r.plainJSON = true
		return nil
	}

	types := make([]string, len(offers))
	for i, as := range offers {
		types[i] = representations[as].contentType[0]
	}
	return refused(wire.RepresentationNotSupported,
		"the option 'accept' names no supported media type: expected one of "+strings.Join(append(types, wire.TypeJSON), ", "))
}
