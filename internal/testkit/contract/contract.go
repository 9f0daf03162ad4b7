// Package contract validates a server's responses against its OpenAPI file.
package contract

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"
)

// OpenAPISpec is a parsed OpenAPI file against which a test validates responses. It is safe for concurrent use.
type OpenAPISpec struct {
	t        testing.TB
	path     string
	file     any
	template func(path string) string

	mu       sync.Mutex
	compiler *jsonschema.Compiler
	seen     map[string]bool // responses passed to CheckResponse, keyed by operation and status
}

// ReadOpenAPISpec reads an OpenAPI file. pathTemplateFor maps a request's path to the matching path template in the file.
func ReadOpenAPISpec(t testing.TB, path string, pathTemplateFor func(path string) string) *OpenAPISpec {
	c := &OpenAPISpec{t: t, path: path, template: pathTemplateFor, compiler: jsonschema.NewCompiler(), seen: map[string]bool{}}
	text, err := os.ReadFile(path)
	err = errors.Join(err, yaml.Unmarshal(text, &c.file))
	ForbidUnknownProperties(c.file)
	c.compiler.AssertFormat()
	if err = errors.Join(err, c.compiler.AddResource("urn:openapi", c.file)); err != nil {
		t.Fatal(err)
	}
	return c
}

// ForbidUnknownProperties modifies a decoded OpenAPI file so that an object may have only the properties that its schema lists.
// The published files allow unknown properties, because a later release may add properties, and clients must ignore them.
func ForbidUnknownProperties(spec any) {
	switch spec := spec.(type) {
	case []any:
		for _, element := range spec {
			ForbidUnknownProperties(element)
		}
	case map[string]any:
		for _, member := range spec {
			ForbidUnknownProperties(member)
		}
		if spec["type"] == "object" && spec["properties"] != nil && spec["additionalProperties"] == nil {
			spec["additionalProperties"] = false
		}
	}
}

// ResolveJSONPointer follows a JSON pointer and any $ref at its end. It returns the object, or nil, and the resolved pointer.
func (c *OpenAPISpec) ResolveJSONPointer(pointer string) (map[string]any, string) {
	m, _ := c.file.(map[string]any)
	for _, name := range strings.Split(pointer, "/")[1:] {
		m, _ = m[strings.ReplaceAll(name, "~1", "/")].(map[string]any)
	}
	if ref, ok := m["$ref"].(string); ok {
		return c.ResolveJSONPointer(ref)
	}
	return m, pointer
}

func member(name string) string { return "/" + strings.ReplaceAll(name, "/", "~1") }

// CheckResponse fails the test if a response does not match the file. The response body can still be read afterwards.
func (c *OpenAPISpec) CheckResponse(r *http.Request, actual *http.Response) {
	operation := "#/paths" + member(c.template(r.URL.Path)) + member(strings.ToLower(r.Method))
	response, pointer := c.ResolveJSONPointer(operation + "/responses/" + strconv.Itoa(actual.StatusCode))
	if response == nil && actual.StatusCode >= 400 {
		response, pointer = c.ResolveJSONPointer(operation + "/responses/default")
	}

	err := errors.New("the file has no such answer")
	if response != nil {
		err = errors.Join(c.checkHeaders(pointer, actual.Header), c.checkBody(pointer, actual))
	}
	if err != nil {
		c.t.Errorf("%s %s, status %d, is not as %s says: %v", r.Method, r.URL.Path, actual.StatusCode, c.path, err)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen[operation+"/responses/"+strconv.Itoa(actual.StatusCode)] = true
}

func (c *OpenAPISpec) checkHeaders(response string, got http.Header) (err error) {
	headers, _ := c.ResolveJSONPointer(response + "/headers")
	for name, h := range headers {
		if got.Get(name) != "" || h.(map[string]any)["required"] == true {
			err = errors.Join(err, c.validate(response+"/headers/"+name+"/schema", got.Get(name)))
		}
	}
	return err
}

func (c *OpenAPISpec) checkBody(response string, answer *http.Response) (err error) {
	content, _ := c.ResolveJSONPointer(response + "/content")
	mediaType, _, _ := mime.ParseMediaType(answer.Header.Get("Content-Type"))
	switch {
	case content["*/*"] != nil, content == nil && answer.ContentLength <= 0:
		return nil
	case content[mediaType] == nil:
		return fmt.Errorf("the file has no media type %q", mediaType)
	case !strings.HasSuffix(mediaType, "json"):
		return nil
	}

	body, cut := io.ReadAll(answer.Body)
	answer.Body.Close()
	answer.Body = io.NopCloser(bytes.NewReader(body))
	if cut != nil {
		return nil // the server was killed; the client will see truncated JSON
	}

	for values := json.NewDecoder(bytes.NewReader(body)); err == nil && values.More(); {
		var v any
		err = values.Decode(&v)
		if err == nil {
			err = c.validate(response+"/content"+member(mediaType)+"/schema", v)
		}
	}
	return err
}

func (c *OpenAPISpec) validate(schema string, v any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	compiled, err := c.compiler.Compile("urn:openapi" + schema)
	if err != nil {
		return err
	}
	return compiled.Validate(v)
}

// FailOnUntestedResponses fails the test for each non-error response in the file that was never passed to CheckResponse.
func (c *OpenAPISpec) FailOnUntestedResponses() {
	c.mu.Lock()
	defer c.mu.Unlock()

	paths, _ := c.ResolveJSONPointer("#/paths")
	for path, item := range paths {
		for method := range item.(map[string]any) { // the key "parameters" is not a method, but is harmless: it has no responses
			pointer := "#/paths" + member(path) + member(method) + "/responses"
			responses, _ := c.ResolveJSONPointer(pointer)
			for _, status := range slices.Sorted(maps.Keys(responses)) {
				if status < "400" && !c.seen[pointer+"/"+status] {
					c.t.Errorf("%s %s never answered %s", method, path, status)
				}
			}
		}
	}
}
