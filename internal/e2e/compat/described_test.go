package compat

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/internal/e2e/released"
)

// TestRoutesAndMetricsStayCompatible fails if a released route, parameter, response or JSON member is gone from the
// OpenAPI files, or a metric's name from the source. Each server's own tests check that it matches its OpenAPI file.
func TestRoutesAndMetricsStayCompatible(t *testing.T) {
	t.Parallel()
	if updateGoldenIfAsked(t, "described", func(r released.Release) facts { return declaredAPI(t, releaseTree(t, r)) }) {
		return
	}
	current := declaredAPI(t, repoRoot)
	requireNoneRemoved(t, "described", current)
}

var metricName = regexp.MustCompile(`"(dcann_[a-z0-9_]+)"`)

// declaredAPI returns the facts in the OpenAPI files of the tree at dir, and the metric names in its source.
func declaredAPI(t *testing.T, dir string) facts {
	t.Helper()
	found, files := facts{}, os.DirFS(dir)
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		isSource := path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go")
		switch {
		case err != nil:
			return err
		case name == "scripts", name == "internal/e2e", name == ".git" && entry.IsDir(), entry.Name() == "node_modules":
			return fs.SkipDir
		case !isSource && entry.Name() != "openapi.yaml":
			return nil
		}

		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		if !isSource {
			return found.addOpenAPI(routePrefixes[name], text)
		}
		for _, m := range metricName.FindAllSubmatch(text, -1) {
			found.add(string(m[1]), "metric")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	if !found["GET /v1/records/{did} 200 .id: member"] || !found["dcann_raft_leader: metric"] {
		t.Fatalf("%s: no routes or no metrics were found", dir)
	}
	return found
}

type object = map[string]any

// openAPI is a whole OpenAPI file.
type openAPI object

// routePrefixes keeps the connector's routes apart from the node's: both have /v1/events.
var routePrefixes = map[string]string{"internal/apps/connector/api/openapi.yaml": "connector "}

// addOpenAPI adds each route's parameters, request and successful responses. server is the prefix of their names.
func (f facts) addOpenAPI(server string, text []byte) error {
	var top object
	if err := yaml.Unmarshal(text, &top); err != nil {
		return err
	}
	doc := openAPI(top)
	for route, item := range doc.get(top["paths"]) {
		for _, method := range []string{"get", "head", "put", "post", "patch", "delete"} {
			if operation := doc.get(doc.get(item)[method]); operation != nil {
				name := server + strings.ToUpper(method) + " " + route
				for _, p := range slices.Concat(asList(doc.get(item)["parameters"]), asList(operation["parameters"])) {
					f.add(fmt.Sprint(name, " ", doc.get(p)["name"]), "parameter")
				}
				f.addBody(doc, name+" request", operation["requestBody"])
				for status, answer := range doc.get(operation["responses"]) {
					if status < "400" {
						f.add(name+" "+status, "answer")
						f.addBody(doc, name+" "+status, answer)
					}
				}
			}
		}
	}

	f.addSchema(doc, server+"problem ", doc.get(doc.get(top["components"])["schemas"])["Problem"], nil)
	return nil
}

func (f facts) addBody(doc openAPI, name string, body any) {
	for header := range doc.get(doc.get(body)["headers"]) {
		f.add(name+" "+header, "header")
	}
	for mediaType, content := range doc.get(doc.get(body)["content"]) {
		f.add(name+" "+mediaType, "media type")
		f.addSchema(doc, name+" ", doc.get(content)["schema"], nil)
	}
}

// addSchema adds the members that a schema allows. within has the references that led here, to end cycles.
func (f facts) addSchema(doc openAPI, name string, value any, within []string) {
	schema, _ := value.(object)
	if schema == nil {
		return
	}
	if ref, ok := schema["$ref"].(string); ok && !slices.Contains(within, ref) {
		f.addSchema(doc, name, doc.at(ref), append(within, ref))
	}
	for _, part := range slices.Concat(asList(schema["allOf"]), asList(schema["oneOf"]), asList(schema["anyOf"])) {
		f.addSchema(doc, name, part, within)
	}
	f.addSchema(doc, name+"[]", schema["items"], within)
	for member, inner := range doc.get(schema["properties"]) {
		f.add(name+"."+member, "member")
		f.addSchema(doc, name+"."+member, inner, within)
	}
}

// get returns value as an object, or the object that it refers to. It returns nil for anything else.
func (doc openAPI) get(value any) object {
	o, _ := value.(object)
	if ref, ok := o["$ref"].(string); ok {
		return doc.get(doc.at(ref))
	}
	return o
}

// at returns the value of a reference such as #/components/schemas/Problem.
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
