package api

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// This file checks responses against openapi.yaml. The fixture applies these checks to every response.

// signedParts decodes a compact JWS or an SD-JWT into an array of header, payload and disclosures.
func signedParts(text []byte) (any, error) {
	signed, disclosures, _ := strings.Cut(string(text), "~")
	parts := strings.Split(signed, ".")
	if len(parts) != 3 {
		return nil, errors.New("not a compact JWS")
	}
	if disclosures != "" {
		parts = append(parts[:2], strings.Split(strings.TrimSuffix(disclosures, "~"), "~")...)
	} else {
		parts = parts[:2]
	}

	list := make([]any, len(parts))
	for i, part := range parts {
		plain, err := jws.DecodeBase64(part)
		if err != nil {
			return nil, err
		}
		if list[i], err = strictJSON(plain); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// strictJSON decodes JSON. It also refuses duplicate members, trailing data and text that is not UTF-8.
func strictJSON(text []byte) (any, error) {
	if !jsontext.Value(text).IsValid() {
		return nil, fmt.Errorf("not strict JSON: %.300s", text)
	}
	return jsonschema.UnmarshalJSON(bytes.NewReader(text))
}

// instances returns the values in a body that must be validated against its schema. A stream has one value per line.
func instances(mediaType string, body []byte) (list []any, err error) {
	texts := [][]byte{body}
	switch mediaType {
	case wire.TypeNDJSON:
		texts = bytes.FieldsFunc(body, func(c rune) bool { return c == '\n' })
	case wire.TypeEventStream:
		texts = nil
		for line := range bytes.Lines(body) {
			if data, ok := bytes.CutPrefix(line, []byte("data: ")); ok {
				texts = append(texts, data)
			}
		}
	case "text/plain", "text/html", wire.TypeYAML, wire.TypeTile, wire.TypeOperation, wire.TypeStatement:
		return []any{string(body)}, nil
	}

	for _, text := range texts {
		v, err := strictJSON(text)
		if err != nil {
			return nil, err
		}
		list = append(list, v)
	}
	return list, nil
}

// textValue returns the value of a parameter or header in the type that its schema expects: text, an integer,
// or a boolean.
func textValue(text string, schema *jsonschema.Schema) any {
	for schema.Ref != nil {
		schema = schema.Ref
	}
	if schema.Types != nil && !slices.Contains(schema.Types.ToStrings(), "string") {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n
		}
		if text == "true" || text == "false" {
			return text == "true"
		}
	}
	return text
}

// The headers that openapi.yaml allows in every response, and HTTP's own transport headers.
var (
	commonHeaders = []string{
		"Access-Control-Allow-Origin", "Access-Control-Expose-Headers", "X-Content-Type-Options", "X-Request-Id",
		"Vary"}
	transportHeaders = []string{"Connection", "Content-Encoding", "Content-Length", "Content-Type", "Date", "Transfer-Encoding"}
)

// find returns the operation in openapi.yaml that matches a request, or nil if there is none.
func (c *contract) find(method, path string) *operation {
	if method == http.MethodHead {
		method = http.MethodGet
	}
	for _, op := range c.operations {
		if op.method == method && op.path == pathTemplate(path) {
			return op
		}
	}
	return nil
}

// check validates a response's status, media type, headers and body against openapi.yaml.
func (c *contract) check(a answer) error {
	op := c.find(a.Request.Method, a.Request.URL.EscapedPath())
	if op == nil {
		return c.checkUnrouted(a)
	}
	r, ok := op.responses[a.StatusCode]
	if !ok {
		return fmt.Errorf("%s has no status %d", op.id, a.StatusCode)
	}
	return errors.Join(r.checkHeaders(a.Header), op.checkCaching(a), r.checkBody(a))
}

// checkCaching checks two rules that openapi.yaml sets for all responses. Only a response with an ETag may be cached. If an
// operation's successful response has a Vary header, the operation's error responses must have one too.
func (op *operation) checkCaching(a answer) (err error) {
	tag := a.Header.Get("Etag")
	cacheControl := a.Header.Get("Cache-Control")
	if (tag != "") != (cacheControl == "public, no-cache") && cacheControl != "" { // tiles have a cache lifetime instead
		err = fmt.Errorf("ETag %q with Cache-Control %q", tag, cacheControl)
	}
	_, varies := op.responses[http.StatusOK].headers["Vary"]
	if varies && a.StatusCode != http.StatusRequestHeaderFieldsTooLarge && a.Header.Get("Vary") == "" {
		err = errors.Join(err, errors.New("header Vary is missing"))
	}
	return err
}

// checkHeaders checks that the required headers are present, and that each header is documented and valid.
func (r response) checkHeaders(got http.Header) (err error) {
	for name, h := range r.headers {
		if _, ok := got[name]; !ok && h.required {
			err = errors.Join(err, fmt.Errorf("header %s is missing", name))
		}
	}
	for name, values := range got {
		h, ok := r.headers[name]
		switch {
		case len(values) == 0: // the header was not sent
		case ok:
			if invalid := h.schema.Validate(textValue(strings.Join(values, ", "), h.schema)); invalid != nil {
				err = errors.Join(err, fmt.Errorf("header %s: %w", name, invalid))
			}
		case !slices.Contains(commonHeaders, name) && !slices.Contains(transportHeaders, name):
			err = errors.Join(err, fmt.Errorf("header %s: %q is not in the file", name, values))
		}
	}
	return err
}

// checkBody validates the body against the schema of its media type.
func (r response) checkBody(a answer) error {
	if len(r.bodies) == 0 && len(a.body) == 0 {
		return nil
	}
	mediaType, _, _ := mime.ParseMediaType(a.Header.Get("Content-Type"))
	schema := r.bodies[mediaType]
	if schema == nil {
		return fmt.Errorf("there is no media type %q for status %d", mediaType, a.StatusCode)
	}
	if a.Request.Method == http.MethodHead {
		return nil
	}

	list, err := instances(mediaType, a.body)
	for _, v := range list {
		err = errors.Join(err, schema.Validate(v))
	}
	return err
}

// checkUnrouted checks the response to a request that has no operation in openapi.yaml. The status must be 404 or 405, except for
// OPTIONS, which browsers send as a CORS preflight.
func (c *contract) checkUnrouted(a answer) error {
	path := a.Request.URL.EscapedPath()
	var methods []string
	for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost} {
		if c.find(method, path) != nil {
			methods = append(methods, method)
		}
	}

	want := http.StatusNotFound
	switch {
	case len(methods) > 0 && a.Request.Method == http.MethodOptions:
		want = http.StatusNoContent
	case len(methods) > 0:
		want = http.StatusMethodNotAllowed
	}
	if a.StatusCode != want {
		return fmt.Errorf("status %d: expected %d, since the file has no such operation", a.StatusCode, want)
	}

	allowed := strings.Split(a.Header.Get("Allow"), ", ")
	for _, method := range methods {
		if !slices.Contains(allowed, method) {
			return fmt.Errorf("Allow is %q: expected %s, too", allowed, method)
		}
	}

	if want == http.StatusNoContent || a.Request.Method == http.MethodHead {
		return nil
	}
	list, err := instances(wire.TypeProblem, a.body)
	if err != nil {
		return err
	}
	return c.problem.Validate(list[0])
}

// pathTemplate returns the path template in openapi.yaml that matches a request's path. A DID Resolution path matches even
// without a DID.
func pathTemplate(path string) string {
	switch {
	case strings.HasPrefix(path+"/", wire.PathIdentifiers):
		return wire.PathIdentifiers + "{did}"
	case strings.HasPrefix(path, wire.PathRecords) && strings.HasSuffix(path, wire.SuffixOperations):
		return wire.PathRecords + "{did}" + wire.SuffixOperations
	case strings.HasPrefix(path, wire.PathRecords) && strings.HasSuffix(path, wire.SuffixBundle):
		return wire.PathRecords + "{did}" + wire.SuffixBundle
	case strings.HasPrefix(path, wire.PathRecords) && strings.HasSuffix(path, wire.SuffixJWKS):
		return wire.PathRecords + "{did}" + wire.SuffixJWKS
	case strings.HasPrefix(path, wire.PathRecords) && strings.HasSuffix(path, wire.SuffixPrivate):
		return wire.PathRecords + "{did}" + wire.SuffixPrivate
	case strings.HasPrefix(path, wire.PathSubjects) && strings.HasSuffix(path, wire.SuffixBundle):
		return wire.PathSubjects + "{subject}" + wire.SuffixBundle
	case strings.HasPrefix(path, wire.PathZone) && path != wire.PathZone:
		return wire.PathZone + "{file}"
	case strings.HasPrefix(path, wire.PathTiles):
		return wire.PathTiles + "{tile}"
	case strings.HasPrefix(path, wire.PathRecords) && path != wire.PathRecords:
		return wire.PathRecords + "{did}"
	case strings.Contains(path, wire.PathTiles):
		return "/{log}" + wire.PathTiles + "{tile}"
	case strings.HasSuffix(path, wire.PathCheckpoint) && path != wire.PathCheckpoint:
		return "/{log}" + wire.PathCheckpoint
	}
	return path
}
