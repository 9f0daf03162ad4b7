package contract

import (
	"maps"
	"slices"
	"strings"
)

// BodySpec is one media type of a request or a response.
type BodySpec struct {
	Pointer   string // resolved JSON pointer to the media type object
	MediaType string
	Examples  map[string]any // example values, by name
}

// RequestAndResponseBodies returns the request and response bodies of the operations for which includeOperation returns true.
// That function receives the OpenAPI operation object.
func (c *OpenAPISpec) RequestAndResponseBodies(includeOperation func(operation map[string]any) bool) []BodySpec {
	bodies := map[string]BodySpec{}
	paths, _ := c.ResolveJSONPointer("#/paths")
	for path, item := range paths {
		for method := range item.(map[string]any) {
			pointer := "#/paths" + member(path) + member(method)
			operation, _ := c.ResolveJSONPointer(pointer)
			if operation == nil || !includeOperation(operation) { // skip "parameters", which is not an operation
				continue
			}

			c.addBodies(bodies, pointer+"/requestBody")
			responses, _ := c.ResolveJSONPointer(pointer + "/responses")
			for status := range responses {
				c.addBodies(bodies, pointer+"/responses/"+status)
			}
		}
	}
	return slices.SortedFunc(maps.Values(bodies), func(a, b BodySpec) int { return strings.Compare(a.Pointer, b.Pointer) })
}

// addBodies adds the media types of the request body or the response at a pointer.
func (c *OpenAPISpec) addBodies(bodies map[string]BodySpec, pointer string) {
	_, pointer = c.ResolveJSONPointer(pointer)
	content, _ := c.ResolveJSONPointer(pointer + "/content")
	for mediaType := range content {
		body := BodySpec{Pointer: pointer + "/content" + member(mediaType), MediaType: mediaType, Examples: map[string]any{}}
		examples, _ := c.ResolveJSONPointer(body.Pointer + "/examples")
		for name := range examples {
			example, _ := c.ResolveJSONPointer(body.Pointer + "/examples/" + name)
			body.Examples[name] = example["value"]
		}
		bodies[body.Pointer] = body
	}
}

// ValidateBody checks a value against the schema of a body.
func (c *OpenAPISpec) ValidateBody(body BodySpec, value any) error {
	return c.validate(body.Pointer+"/schema", value)
}
