//go:build e2e

package compat

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

type object = map[string]any

// openAPI is a decoded OpenAPI document.
type openAPI object

// routes returns the routes of all OpenAPI files, with their parameters, requests and successful responses. Whether a server
// matches its OpenAPI file is checked by that server's own tests.
func routes(t *testing.T, v version) surface {
	found := surface{}
	for _, file := range v.productFiles(t, "/openapi.yaml") {
		var doc object
		if err := yaml.Unmarshal([]byte(v.read(t, file)), &doc); err != nil {
			t.Fatalf("%s of %s: %v", file, v.name, err)
		}
		found.addOpenAPI(doc)
	}
	return found
}

func (s surface) addOpenAPI(doc openAPI) {
	for path, methods := range doc.get(doc["paths"]) {
		for _, method := range []string{"get", "head", "put", "post", "patch", "delete"} {
			operation := doc.get(doc.get(methods)[method])
			if operation == nil {
				continue
			}

			route := item{owner: strings.ToUpper(method) + " " + path, what: "route"}
			s[route] = true
			for _, p := range slices.Concat(asList(doc.get(methods)["parameters"]), asList(operation["parameters"])) {
				s[route.member(fmt.Sprint(doc.get(p)["name"]), "parameter")] = true
			}

			s.addBody(doc, route, "the request", operation["requestBody"])
			for status, response := range doc.get(operation["responses"]) {
				if status < "400" {
					s[item{owner: route.owner, what: "response " + status}] = true
					s.addBody(doc, route, "response "+status, response)
				}
			}
		}
	}

	problem := doc.get(doc.get(doc["components"])["schemas"])["Problem"]
	s.addSchema(doc, item{owner: "Problem", what: "member of an error response"}, problem, nil)
}

func (s surface) addBody(doc openAPI, route item, message string, body any) {
	for header := range doc.get(doc.get(body)["headers"]) {
		s[route.member(header, "header of "+message)] = true
	}
	for mediaType, content := range doc.get(doc.get(body)["content"]) {
		s[route.member(mediaType, "media type of "+message)] = true
		s.addSchema(doc, item{owner: route.owner, what: "member of " + message}, doc.get(content)["schema"], nil)
	}
}

// addSchema adds a schema's properties as members of the outer item. The last parameter lists the $refs followed so far, to break
// cycles.
func (s surface) addSchema(doc openAPI, outer item, value any, within []string) {
	schema, _ := value.(object)
	if schema == nil {
		return
	}
	if ref, ok := schema["$ref"].(string); ok && !slices.Contains(within, ref) {
		s.addSchema(doc, outer, doc.at(ref), append(within, ref))
	}
	for _, part := range slices.Concat(asList(schema["allOf"]), asList(schema["oneOf"]), asList(schema["anyOf"])) {
		s.addSchema(doc, outer, part, within)
	}
	s.addSchema(doc, outer, schema["items"], within)

	for name, inner := range doc.get(schema["properties"]) {
		member := outer.member(name, outer.what)
		s[member] = true
		s.addSchema(doc, member, inner, within)
	}
}

// get returns value as an object, following a $ref if it has one. It returns nil if value is not an object.
func (doc openAPI) get(value any) object {
	o, _ := value.(object)
	if ref, ok := o["$ref"].(string); ok {
		return doc.get(doc.at(ref))
	}
	return o
}

// The method "at" returns the value of a reference such as #/components/schemas/Problem.
func (doc openAPI) at(ref string) any {
	var value any = object(doc)
	for _, name := range strings.Split(ref, "/")[1:] {
		o, _ := value.(object)
		value = o[name]
	}
	return value
}

func asList(value any) []any {
	l, _ := value.([]any)
	return l
}
