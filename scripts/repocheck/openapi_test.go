package repocheck

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/scripts/e2e"
)

const (
	registryOpenAPI = "internal/lookup/openapi.yaml"
	gateOpenAPI     = "apps/gate/admin/openapi.yaml"
)

var openAPIFiles = []string{registryOpenAPI, gateOpenAPI, "apps/connector/api/openapi.yaml"}

func TestOpenAPIDescribesEveryProperty(t *testing.T) {
	t.Parallel()
	for _, path := range openAPIFiles {
		var file struct {
			Components struct{ Schemas map[string]describedSchema }
		}
		if err := yaml.Unmarshal([]byte(e2e.ReadFile(t, path)), &file); err != nil {
			t.Fatal(err)
		}

		for name, schema := range file.Components.Schemas {
			for _, property := range schema.undescribed(name) {
				t.Errorf("%s: %s has no description", path, property)
			}
		}
	}
}

// describedSchema is the part of a schema that the API reference shows as a list of fields.
type describedSchema struct {
	Description string
	Properties  map[string]describedSchema
	Items       *describedSchema
}

// undescribed returns the paths of the properties without a description, at any depth.
func (s describedSchema) undescribed(path string) (found []string) {
	for name, property := range s.Properties {
		if property.Description == "" {
			found = append(found, path+"."+name)
		}
		found = append(found, property.undescribed(path+"."+name)...)
	}
	if s.Items != nil {
		found = append(found, s.Items.undescribed(path+"[]")...)
	}
	return found
}

// A generated client must keep working when a release adds a response member. The servers' own tests still reject unknown
// members, because they use a stricter in-memory copy of the schemas.
func TestOpenAPIResponsesAllowAdditionalProperties(t *testing.T) {
	t.Parallel()
	for _, path := range openAPIFiles {
		var file struct {
			Paths      any
			Components map[string]map[string]any
		}
		if err := yaml.Unmarshal([]byte(e2e.ReadFile(t, path)), &file); err != nil {
			t.Fatal(err)
		}

		walk := responseWalk{components: file.Components, visited: map[string]bool{}}
		walk.visit("#/paths", file.Paths)
		if !walk.visited["#/components/schemas/Problem"] {
			t.Errorf("%s: the check has not reached the schema Problem", path)
		}
		for _, location := range walk.closed {
			t.Errorf("%s: remove additionalProperties: false from %s", path, location)
		}
	}
}

// responseWalk finds the response schemas that set additionalProperties to false.
type responseWalk struct {
	components map[string]map[string]any
	visited    map[string]bool // the $ref targets already visited
	closed     []string
}

func (w *responseWalk) visit(location string, value any) {
	list, _ := value.([]any)
	for _, element := range list {
		w.visit(location, element)
	}

	object, _ := value.(map[string]any)
	if object["additionalProperties"] == false {
		w.closed = append(w.closed, location)
	}
	for name, member := range object {
		if name != "requestBody" && name != "contentSchema" { // requests and JWT payloads may be strict
			w.visit(location+"/"+name, member)
		}
	}

	if ref, ok := object["$ref"].(string); ok && !w.visited[ref] {
		w.visited[ref] = true
		kind, name, _ := strings.Cut(strings.TrimPrefix(ref, "#/components/"), "/")
		w.visit(ref, w.components[kind][name])
	}
}
