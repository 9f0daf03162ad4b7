package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	contractkit "github.com/dcann/dcann/internal/testkit/contract"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/wire"
)

// contract is the parsed openapi.yaml, against which the tests validate requests and responses.
type contract struct {
	file       specNode
	operations []*operation
	problem    *jsonschema.Schema
	options    *jsonschema.Schema // the schema of all DID Resolution options
}

// The type operation describes one method of one path in openapi.yaml.
type operation struct {
	id, method, path string
	parameters       []parameter
	bodies           map[string]*jsonschema.Schema // by media type
	bodyOptional     bool                          // the body may be left out
	responses        map[int]response
}

type parameter struct {
	name, in string
	empty    bool // the value may be empty
	schema   *jsonschema.Schema
}

func (op *operation) parameter(in, name string) (p parameter, ok bool) {
	for _, p := range op.parameters {
		if p.in == in && p.name == name {
			return p, true
		}
	}
	return p, false
}

type response struct {
	headers map[string]header
	bodies  map[string]*jsonschema.Schema // by media type; empty if the response has no body
}

type header struct {
	required bool
	schema   *jsonschema.Schema
}

// specNode is a value in openapi.yaml, with its JSON pointer. The schema compiler locates schemas by that pointer.
type specNode struct {
	file    any
	pointer string
	value   any
}

// The method "at" returns the node of a nested member or array element. It follows each $ref on the way.
func (p specNode) at(names ...string) specNode {
	for _, name := range names {
		p = p.resolved()
		p.pointer += "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(name)
		switch v := p.value.(type) {
		case map[string]any:
			p.value = v[name]
		case []any:
			i, _ := strconv.Atoi(name)
			p.value = v[i]
		default:
			p.value = nil
		}
	}
	return p
}

// The method resolved follows $ref until it reaches a value.
func (p specNode) resolved() specNode {
	m, _ := p.value.(map[string]any)
	if ref, ok := m["$ref"].(string); ok {
		return specNode{file: p.file, value: p.file}.at(strings.Split(ref[len("#/"):], "/")...).resolved()
	}
	return p
}

// names returns the names of the members, or the indexes of an array.
func (p specNode) names() (list []string) {
	switch v := p.resolved().value.(type) {
	case map[string]any:
		for name := range v {
			list = append(list, name)
		}
	case []any:
		for i := range v {
			list = append(list, strconv.Itoa(i))
		}
	}
	slices.Sort(list)
	return list
}

func (p specNode) text() string {
	s, _ := p.resolved().value.(string)
	return s
}

func (p specNode) isTrue() bool { return p.resolved().value == true }

const contractURL = "https://dcann.org/openapi.yaml"

var openAPI = rogue.Must(os.ReadFile("../../internal/lookup/openapi.yaml"))

// loadContract reads openapi.yaml once for all tests. It returns an error for an invalid schema or reference.
var loadContract = sync.OnceValues(func() (*contract, error) {
	var file any
	if err := yaml.Unmarshal(openAPI, &file); err != nil {
		return nil, err
	}
	contractkit.ForbidUnknownProperties(file)

	text, err := json.Marshal(file)
	if err != nil {
		return nil, err
	}
	if file, err = jsonschema.UnmarshalJSON(bytes.NewReader(text)); err != nil {
		return nil, err
	}

	compiler := jsonschema.NewCompiler()
	compiler.DefaultDraft(jsonschema.Draft2020)
	compiler.AssertFormat()
	compiler.AssertContent()

	for _, name := range []string{wire.TypeOperation, wire.TypeStatement} {
		compiler.RegisterContentMediaType(&jsonschema.MediaType{Name: name, UnmarshalJSON: signedParts,
			Validate: func(text []byte) error {
				_, err := signedParts(text)
				return err
			}})
	}

	if err := compiler.AddResource(contractURL, file); err != nil {
		return nil, err
	}
	return readContract(specNode{file: file, value: file}, compiler)
})

// readContract collects all operations of openapi.yaml, and compiles their schemas.
func readContract(file specNode, compiler *jsonschema.Compiler) (c *contract, err error) {
	compile := func(p specNode) *jsonschema.Schema {
		schema, compileErr := compiler.Compile(contractURL + "#" + p.pointer)
		err = errors.Join(err, compileErr)
		return schema
	}

	schemas := file.at("components", "schemas")
	c = &contract{file: file}
	c.problem = compile(schemas.at("Problem"))
	c.options = compile(schemas.at("ResolutionOptions"))
	for _, path := range file.at("paths").names() {
		item := file.at("paths", path)
		for _, method := range item.names() {
			if method != "parameters" {
				op := readOperation(item, method, compile)
				op.path = path
				c.operations = append(c.operations, op)
			}
		}
	}
	return c, err
}

// readOperation reads one method of a path item.
func readOperation(item specNode, method string, compile func(specNode) *jsonschema.Schema) *operation {
	from := item.at(method)
	bodies := func(content specNode) map[string]*jsonschema.Schema {
		m := make(map[string]*jsonschema.Schema)
		for _, name := range content.names() {
			m[name] = compile(content.at(name, "schema"))
		}
		return m
	}

	op := &operation{
		id: from.at("operationId").text(), method: strings.ToUpper(method),
		bodies: bodies(from.at("requestBody", "content")), bodyOptional: !from.at("requestBody", "required").isTrue(), responses: make(map[int]response),
	}

	for _, list := range []specNode{item.at("parameters"), from.at("parameters")} {
		for _, i := range list.names() {
			p := list.at(i)
			op.parameters = append(op.parameters, parameter{
				name: p.at("name").text(), in: p.at("in").text(),
				empty: p.at("allowEmptyValue").isTrue(), schema: compile(p.at("schema")),
			})
		}
	}

	for _, status := range from.at("responses").names() {
		code, _ := strconv.Atoi(status)
		r := from.at("responses", status)
		headers := make(map[string]header)
		for _, name := range r.at("headers").names() {
			h := r.at("headers", name)
			headers[http.CanonicalHeaderKey(name)] = header{
				required: h.at("required").isTrue() || slices.Contains(nodeOnlyHeaders, name),
				schema:   compile(h.at("schema")),
			}
		}
		op.responses[code] = response{headers: headers, bodies: bodies(r.at("content"))}
	}
	return op
}

// nodeOnlyHeaders are the headers that openapi.yaml tags with x-dcann-node.
var nodeOnlyHeaders = []string{wire.HeaderIndex, wire.HeaderStaleness}
