package repocheck

import (
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/internal/e2e"
)

// A generated client must survive a release that adds a member. The servers' own tests close the schemas in memory.
func TestOpenAPIAnswersAllowNewMembers(t *testing.T) {
	t.Parallel()
	for _, dir := range []string{"node/api", "cmd/dcann/internal/apps/gatecmd", "internal/apps/connector/api"} {
		var file struct {
			Paths      any
			Components map[string]map[string]any
		}
		if err := yaml.Unmarshal([]byte(e2e.ReadFile(t, dir+"/openapi.yaml")), &file); err != nil {
			t.Fatal(err)
		}

		walk := answerWalk{components: file.Components, visited: map[string]bool{}}
		walk.visit("#/paths", file.Paths)
		if !walk.visited["#/components/schemas/Problem"] {
			t.Errorf("%s/openapi.yaml: the check has not reached the schema Problem", dir)
		}
		for _, place := range walk.closed {
			t.Errorf("%s/openapi.yaml: remove additionalProperties: false from %s", dir, place)
		}
	}
}

// answerWalk finds the schemas of answers that forbid other members.
type answerWalk struct {
	components map[string]map[string]any
	visited    map[string]bool // references
	closed     []string
}

func (w *answerWalk) visit(place string, value any) {
	list, _ := value.([]any)
	for _, element := range list {
		w.visit(place, element)
	}

	object, _ := value.(map[string]any)
	if object["additionalProperties"] == false {
		w.closed = append(w.closed, place)
	}
	for name, member := range object {
		if name != "requestBody" && name != "contentSchema" { // requests and signed texts are strict
			w.visit(place+"/"+name, member)
		}
	}

	if ref, ok := object["$ref"].(string); ok && !w.visited[ref] {
		w.visited[ref] = true
		kind, name, _ := strings.Cut(strings.TrimPrefix(ref, "#/components/"), "/")
		w.visit(ref, w.components[kind][name])
	}
}
