package api

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

var randomSeed = flag.Uint64("seed", 1, "make the random requests of this seed")

// TestRandomRequests makes requests from openapi.yaml, valid ones and invalid ones, and compares the
// answers with the file. The server must refuse what the file forbids. It must not refuse the form of what
// the file allows. If no request for an operation has succeeded by then, the test makes more of them.
func TestRandomRequests(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) { requestAtRandom(t, 500) })
}

func requestAtRandom(t *testing.T, atLeast uint64) {
	c := readTheContract(t)
	w := newWorld(t, c)
	seed := *randomSeed
	unanswered := make(map[string]bool) // the operations for which no request has succeeded
	for _, op := range c.operations {
		if !slices.Contains(acrossBorders, op.id) {
			unanswered[op.id] = true
		}
	}
	for i, failed := uint64(0), 0; failed < 5 && (i < atLeast || len(unanswered) > 0 && i < 50_000); i++ {
		r := w.request(rand.New(rand.NewPCG(seed, i)))
		a := w.serve(r)
		if err := errors.Join(c.check(a), r.judge(c, a.StatusCode)); err != nil {
			t.Errorf("-seed %d, request %d: %v\n%s %s %v\n%.2000q\nis answered with %d %v\n%.2000s",
				seed, i, err, r.method, r.target(), r.header, r.body, a.StatusCode, a.Header, a.body)
			failed++
		}
		if a.StatusCode < 300 && r.method == r.op.method {
			delete(unanswered, r.op.id)
		}
	}
	if len(unanswered) > 0 && !t.Failed() {
		t.Errorf("-seed %d: no request for these succeeded: %s", seed, strings.Join(sortedKeys(unanswered), ", "))
	}
}

// acrossBorders are the operations whose bodies no dice can make. TestAMoveOverHTTP has them succeed.
var acrossBorders = []string{"submitArrival", "submitDeparture", "postRecordBundle"}

// serve answers r in this goroutine, which is cheaper than over a connection.
func (w *world) serve(r *request) answer {
	req := httptest.NewRequestWithContext(w.f.Context(), r.method, r.target(), bytes.NewReader(r.body))
	req.Header, req.Host, req.RemoteAddr = r.header, "localhost", "127.0.0.1:1"
	recorder := httptest.NewRecorder()
	w.f.Handler().ServeHTTP(recorder, req)
	res := recorder.Result()
	res.Request = req
	return answer{res, recorder.Body.Bytes()}
}

// request is a request that was made from the file, with or without faults.
type request struct {
	op     *operation
	method string
	path   string // the value of the path's parameter
	query  [][2]string
	header http.Header
	body   []byte
}

func (r *request) target() string {
	value := url.PathEscape(r.path)
	path := strings.NewReplacer("{did}", value, "{subject}", value, "{tile}", value, "{file}", value,
		"{log}", string(country)).Replace(r.op.path)
	for i, q := range r.query {
		value := strings.ReplaceAll(url.QueryEscape(q[1]), "+", "%20")
		path += string("?&"[min(i, 1)]) + url.QueryEscape(q[0]) + "=" + value
	}
	return path
}

// judge checks that the server refused the request if the file forbids it, and only then.
func (r *request) judge(c *contract, status int) error {
	if r.method != r.op.method && (r.method != http.MethodHead || r.op.method != http.MethodGet) {
		return nil // check tests this case
	}
	if _, refuses := r.op.responses[http.StatusBadRequest]; !refuses {
		return nil // this operation ignores what it does not know
	}
	wrong := r.fault(c)
	refusals := []int{http.StatusBadRequest, http.StatusUnsupportedMediaType, http.StatusNotImplemented}
	refused := slices.Contains(refusals, status)
	switch {
	case wrong != nil && status < 400:
		return fmt.Errorf("openapi.yaml forbids the request, which is not refused: %w", wrong)
	case wrong == nil && refused && !r.further():
		return errors.New("openapi.yaml allows the request, which is refused for its form")
	}
	return nil
}

// further reports whether the request may break a rule that openapi.yaml cannot express. There are such rules
// for signed objects, for the parts of a DID URL after the DID, for relative references, and for the
// parameter after of a next page.
func (r *request) further() bool {
	signed := r.op.bodies[wire.TypeOperation] != nil || r.op.bodies[wire.TypeStatement] != nil ||
		slices.Contains(acrossBorders, r.op.id)
	pageEnd := r.op.id == "listOrganisations" && strings.Contains(r.target(), "after=")
	relative := strings.Contains(r.target()+string(r.body), "relativeRef")
	return signed || pageEnd || relative || strings.ContainsAny(r.path, "/?#")
}

// fault returns what the file forbids in the request, or nil.
func (r *request) fault(c *contract) error {
	options := make(map[string]any)
	for _, q := range r.query {
		p, known := r.op.parameter("query", q[0])
		if _, twice := options[q[0]]; !known || twice || q[1] == "" && !p.empty {
			return fmt.Errorf("query parameter %q is not known, empty, or given twice", q[0])
		}
		options[q[0]] = textValue(q[1], p.schema)
		if err := p.schema.Validate(options[q[0]]); err != nil {
			return err
		}
	}
	for _, p := range r.op.parameters {
		value, given := r.path, p.in == "path"
		if p.in == "header" {
			value, given = r.header.Get(p.name), r.header.Get(p.name) != ""
		}
		if given && p.name != "log" { // target fills that in
			if err := p.schema.Validate(textValue(value, p.schema)); err != nil {
				return err
			}
		}
	}
	if strings.HasPrefix(r.op.path, wire.PathIdentifiers) {
		if err := c.options.Validate(options); err != nil {
			return err
		}
	}
	if r.op.method == http.MethodPost {
		return r.faultOfBody(options)
	}
	return nil
}

// faultOfBody returns what the file forbids in the body, or nil. options are the options in the query, which
// the body must not repeat.
func (r *request) faultOfBody(options map[string]any) error {
	if r.op.bodiless && len(r.body) == 0 {
		return nil
	}
	mediaType := r.header.Get("Content-Type")
	if r.op.bodiless && mediaType == "" {
		mediaType = wire.TypeJSON
	}
	schema := r.op.bodies[mediaType]
	if schema == nil {
		return fmt.Errorf("content-type %q", mediaType)
	}
	if mediaType == wire.TypeNDJSON {
		return nil // each line has its own answer
	}
	list, err := instances(mediaType, r.body)
	for _, v := range list {
		err = errors.Join(err, schema.Validate(v))
		members, _ := v.(map[string]any)
		for name := range members {
			if _, twice := options[name]; twice {
				err = errors.Join(err, fmt.Errorf("%s stands in the query and in the body", name))
			}
		}
	}
	return err
}

// request returns a random request for a random operation. One in four has something in addition that does
// not belong there.
func (w *world) request(t *rand.Rand) *request {
	op := pick(t, w.contract.operations)
	r := &request{op: op, method: op.method, header: make(http.Header)}
	for _, p := range op.parameters {
		if p.in != "path" && !oneIn(t, 3) {
			continue
		}
		text := w.text(t, p.schema)
		switch p.in {
		case "path":
			r.path = text
		case "query":
			r.query = append(r.query, [2]string{p.name, text})
		case "header":
			r.header.Set(p.name, headerText(text))
		}
	}
	if oneIn(t, 2) {
		r.header.Set("Accept", pick(t, w.accepts))
	}
	if oneIn(t, 10) {
		r.header.Set(pick(t, []string{"If-Match", "If-None-Match"}), headerText(w.text(t, w.tags)))
	}
	if op.method == http.MethodPost {
		mediaType := pick(t, sortedKeys(op.bodies))
		r.header.Set("Content-Type", mediaType)
		if !op.bodiless || !oneIn(t, 4) {
			r.body = w.body(t, mediaType, op.bodies[mediaType])
		}
	}
	if oneIn(t, 4) {
		switch t.IntN(4) {
		case 0:
			r.method = pick(t, []string{"HEAD", "OPTIONS", "GET", "POST", "PUT", "DELETE", "PATCH"})
		case 1:
			name := pick(t, []string{"x", "limit", "after", "noCache", "Follow"})
			r.query = append(r.query, [2]string{name, "1"})
		case 2:
			r.query = append(r.query, r.query...)
		case 3:
			mediaType := pick(t, []string{"", "text/plain", "application/json", wire.TypeStatement})
			r.header.Set("Content-Type", mediaType)
		}
	}
	return r
}

func oneIn(t *rand.Rand, n int) bool { return t.IntN(n) == 0 }

func pick[T any](t *rand.Rand, list []T) T { return list[t.IntN(len(list))] }

// headerText returns text without the characters that a header cannot contain.
func headerText(text string) string {
	return strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' {
			return -1
		}
		return c
	}, text)
}

func sortedKeys[V any](m map[string]V) (keys []string) {
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
