package api

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/contract"
)

// Routes exposes the API's route patterns to the external test package.
func Routes() []string { return slices.Sorted(maps.Keys(routes)) }

func TestOpenAPIListsEveryRoute(t *testing.T) {
	file := contract.ReadOpenAPISpec(t, "openapi.yaml", nil)
	for pattern := range routes {
		method, path, _ := strings.Cut(strings.ReplaceAll(pattern, "...", ""), " ")
		pointer := "#/paths/" + strings.ReplaceAll(path, "/", "~1") + "/" + strings.ToLower(method)
		if operation, _ := file.ResolveJSONPointer(pointer); operation == nil {
			t.Errorf("openapi.yaml lacks %s", pattern)
		}
	}
}
