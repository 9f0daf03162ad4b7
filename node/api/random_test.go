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

// TestAPIMatchesOpenAPIForRandomRequests generates valid and invalid requests from openapi.yaml, and checks the responses against
// that file. The server must reject every request that the file forbids, and must not reject an allowed request as malformed. In
// this file, an "operation" is an OpenAPI operation: a method on a path.
func TestAPIMatchesOpenAPIForRandomRequests(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) { requestAtRandom(t, 500) })
}

// requestAtRandom sends atLeast random requests, and continues until each OpenAPI operation has succeeded once. It gives up after
// 50,000 requests or five failures.
func requestAtRandom(t *testing.T, atLeast uint64) {
	c := mustLoadContract(t)
	g := newGenerator(t, c)
	seed := *randomSeed
	unanswered := make(map[string]bool) // the operations for which no request has succeeded
	for _, op := range c.operations {
		if !slices.Contains(compoundOperations, op.id) && op.id != "getChanges" { // only a resolver lists changes
			unanswered[op.id] = true
		}
	}

	failures := 0
	for i := uint64(0); failures < 5; i++ {
		if i >= atLeast && (len(unanswered) == 0 || i >= 50_000) {
			break
		}
		r := g.request(rand.New(rand.NewPCG(seed, i)))
		a := g.serve(r)
		if err := errors.Join(c.check(a), r.checkStatus(c, a.StatusCode)); err != nil {
			t.Errorf("-seed %d, request %d: %v\n%s %s %v\n%.2000q\nis answered with %d %v\n%.2000s",
				seed, i, err, r.method, r.target(), r.header, r.body, a.StatusCode, a.Header, a.body)
			failures++
		}
		if a.StatusCode < 300 && r.method == r.op.method {
			delete(unanswered, r.op.id)
		}
	}

	if len(unanswered) > 0 && !t.Failed() {
		t.Errorf("-seed %d: no request for these succeeded: %s", seed, strings.Join(sortedKeys(unanswered), ", "))
	}
}

// compoundOperations are the operations whose bodies cannot be generated at random. TestPassportCanMoveAbroadUsingHTTP and
// TestApprovalIsRejectedUnlessItMatchesAttachedUpdate cover them.
var compoundOperations = []string{"submitApproval", "submitArrival", "submitDeparture", "postRecordBundle"}

// The method serve passes r directly to the handler, which is cheaper than sending r over a connection.
func (g *generator) serve(r *request) answer {
	req := httptest.NewRequestWithContext(g.f.Context(), r.method, r.target(), bytes.NewReader(r.body))
	req.Header = r.header
	req.Host = "localhost"
	req.RemoteAddr = "127.0.0.1:1"
	recorder := httptest.NewRecorder()
	g.f.Handler().ServeHTTP(recorder, req)
	res := recorder.Result()
	res.Request = req
	return answer{res, recorder.Body.Bytes()}
}

// A request is an HTTP request, valid or invalid, that was generated from openapi.yaml.
type request struct {
	op     *operation
	method string
	path   string // the value of the path's parameter
	query  [][2]string
	header http.Header
	body   []byte
}

// target returns the path and query of the request.
func (r *request) target() string {
	value := url.PathEscape(r.path)
	path := strings.NewReplacer("{did}", value, "{subject}", value, "{tile}", value, "{file}", value,
		"{log}", string(country)).Replace(r.op.path)
	for i, q := range r.query {
		value := strings.ReplaceAll(url.QueryEscape(q[1]), "+", "%20")
		separator := "&"
		if i == 0 {
			separator = "?"
		}
		path += separator + url.QueryEscape(q[0]) + "=" + value
	}
	return path
}

// checkStatus checks that the server rejected the request if and only if openapi.yaml forbids it.
func (r *request) checkStatus(c *contract, status int) error {
	if r.method != r.op.method && (r.method != http.MethodHead || r.op.method != http.MethodGet) {
		return nil // contract.check covers wrong methods
	}
	if _, refuses := r.op.responses[http.StatusBadRequest]; !refuses {
		return nil // this operation ignores unknown input
	}

	violation := r.violation(c)
	refusals := []int{http.StatusBadRequest, http.StatusUnsupportedMediaType, http.StatusNotImplemented}
	refused := slices.Contains(refusals, status)
	switch {
	case violation != nil && status < 400:
		return fmt.Errorf("openapi.yaml forbids the request, which is not refused: %w", violation)
	case violation == nil && refused && !r.mayBreakUnstatedRule():
		return errors.New("openapi.yaml allows the request, which is refused for its form")
	}
	return nil
}

// mayBreakUnstatedRule reports whether the request may break a rule that openapi.yaml cannot express. Such rules apply to signed
// objects, to a DID URL (its length, and the parts that follow the DID), to relative references, and to the "after" cursor of a
// page or a batch.
func (r *request) mayBreakUnstatedRule() bool {
	signed := r.op.bodies[wire.TypeOperation] != nil || r.op.bodies[wire.TypeStatement] != nil ||
		slices.Contains(compoundOperations, r.op.id)
	hasOpaqueCursor := r.op.id == "listOrganisations" || strings.HasPrefix(r.op.id, "resolveBatch")
	pageEnd := hasOpaqueCursor && strings.Contains(r.target(), "after=")
	relative := strings.Contains(r.target()+string(r.body), "relativeRef")
	longURL := strings.HasPrefix(r.op.path, wire.PathIdentifiers) && len(r.target()) > 2048
	return signed || pageEnd || relative || longURL || strings.ContainsAny(r.path, "/?#")
}

// violation returns an error if the request violates openapi.yaml.
func (r *request) violation(c *contract) error {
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
			value = r.header.Get(p.name)
			given = r.header.Get(p.name) != ""
		}
		if given && p.name != "log" { // request.target always supplies a valid "log" parameter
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
		return r.bodyViolation(options)
	}
	return nil
}

// bodyViolation returns an error if the request body violates openapi.yaml. It is also a violation if the body repeats one of the
// given options, which the URL's query already sets.
func (r *request) bodyViolation(options map[string]any) error {
	if r.op.bodyOptional && len(r.body) == 0 {
		return nil
	}
	mediaType := r.header.Get("Content-Type")
	if r.op.bodyOptional && mediaType == "" {
		mediaType = wire.TypeJSON
	}

	schema := r.op.bodies[mediaType]
	if schema == nil {
		return fmt.Errorf("content-type %q", mediaType)
	}
	if mediaType == wire.TypeNDJSON {
		return nil // an invalid line does not fail the whole request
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

// The method request returns a random request for a random operation. One request in four also gets a random method or content
// type, or extra query parameters.
func (g *generator) request(rng *rand.Rand) *request {
	op := pick(rng, g.contract.operations)
	r := &request{op: op, method: op.method, header: make(http.Header)}
	for _, p := range op.parameters {
		if p.in != "path" && !oneIn(rng, 3) {
			continue
		}
		text := g.text(rng, p.schema)
		switch p.in {
		case "path":
			r.path = text
		case "query":
			r.query = append(r.query, [2]string{p.name, text})
		case "header":
			r.header.Set(p.name, headerText(text))
		}
	}

	if oneIn(rng, 2) {
		r.header.Set("Accept", pick(rng, g.accepts))
	}
	if oneIn(rng, 10) {
		r.header.Set(pick(rng, []string{"If-Match", "If-None-Match"}), headerText(g.text(rng, g.tags)))
	}
	if op.method == http.MethodPost {
		mediaType := pick(rng, sortedKeys(op.bodies))
		r.header.Set("Content-Type", mediaType)
		if !op.bodyOptional || !oneIn(rng, 4) {
			r.body = g.body(rng, mediaType, op.bodies[mediaType])
		}
	}

	if oneIn(rng, 4) {
		switch rng.IntN(4) {
		case 0:
			r.method = pick(rng, []string{"HEAD", "OPTIONS", "GET", "POST", "PUT", "DELETE", "PATCH"})
		case 1:
			name := pick(rng, []string{"x", "limit", "after", "noCache", "Follow"})
			r.query = append(r.query, [2]string{name, "1"})
		case 2:
			r.query = append(r.query, r.query...)
		case 3:
			mediaType := pick(rng, []string{"", "text/plain", "application/json", wire.TypeStatement})
			r.header.Set("Content-Type", mediaType)
		}
	}
	return r
}

func oneIn(rng *rand.Rand, n int) bool { return rng.IntN(n) == 0 }

func pick[T any](rng *rand.Rand, list []T) T { return list[rng.IntN(len(list))] }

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
