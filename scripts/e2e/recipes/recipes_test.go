//go:build e2e

package recipes

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// TestRecipesWorkFromExternalProject uses DCANN as a company's developer would, from a project outside the checkout. The subtests
// share the demo and the resolver that the manual starts.
func TestRecipesWorkFromExternalProject(t *testing.T) {
	t.Parallel()
	s := newFixture(t)
	tests := map[string]func(*testing.T){
		"pages":             testPagesShowRecipes,
		"grants":            s.testGrants,
		"libraries":         s.testLibraries,
		"Python arguments":  s.testPythonArguments,
		"resolver password": s.testVerifyBehindPassword,
		"resolver's proxy":  s.testCustomersBehindProxy,
		"did-resolver":      s.testDIDResolver,
		"types":             s.testTypes,
		"generated client":  s.testGeneratedClient,
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

func (s *fixture) testDIDResolver(t *testing.T) {
	proc.Output(t, s.command("node", "did-resolver.mjs", s.variables["DCANN_REGISTRY"]))
}

// testTypes compiles programs that import the installed tarball. TypeScript 5 needs --module for any package with subpaths.
func (s *fixture) testTypes(t *testing.T) {
	exports := proc.Output(t, s.command("node", "exports.mjs"))
	check(t, os.WriteFile(filepath.Join(s.dir, "exports.ts"), []byte(exports), 0o600))

	proc.Output(t, s.command(s.compilers["TypeScript 5"], "--strict", "--module", "nodenext", "--noEmit", "exports.ts", "resolve.ts", "company.ts"))
	proc.Output(t, s.command(s.compilers["TypeScript 7"], "--strict", "exports.ts", "resolve.ts", "company.ts"))

	const run = `import { endpointsOf } from './resolve.js'
		console.log(JSON.stringify(await endpointsOf(process.env.RESOLVER, process.argv[1])))`
	var endpoints struct{ Record, Document string }
	printed := proc.Output(t, s.command("node", "--input-type=module", "--eval", run, s.variables["customer"]))
	check(t, json.Unmarshal([]byte(printed), &endpoints))
	if !strings.HasPrefix(endpoints.Record, "http://localhost:") || endpoints.Document != endpoints.Record {
		t.Errorf("the endpoints are %+v: expected that of her vault twice", endpoints)
	}
}

// testGeneratedClient runs a TypeScript client that is generated from openapi.yaml. It fails if testdata/generated.ts does not
// call every read operation.
func (s *fixture) testGeneratedClient(t *testing.T) {
	node := s.variables["DCANN_REGISTRY"]
	specification := proc.Output(t, exec.Command("curl", "-sf", node+"/openapi.yaml"))
	check(t, os.WriteFile(filepath.Join(s.dir, "openapi.yaml"), []byte(specification), 0o600))
	proc.Output(t, s.command("../node_modules/.bin/openapi-typescript", "openapi.yaml", "--output", "openapi.d.ts"))
	proc.Output(t, s.command(s.compilers["TypeScript 7"], "--strict", "generated.ts"))

	address := testkit.FreeAddress(t)
	resolver := "http://" + address
	proc.Start(t, s.shellCommand(`exec dcann resolver --data follower --listen "$1" --follow all`, address))
	s.shell(t, `curl -sf --retry 8 --retry-all-errors "$1/v1/changes?wait=false"`, resolver)

	const run = `import { callEachRead } from './generated.js'
		console.log((await callEachRead(process.argv[1], process.argv[2])).join('\n'))`
	called := strings.Split(proc.Output(t, s.command("node", "--input-type=module", "--eval", run, node, resolver)), "\n")

	reads := readsIn(t, specification)
	if len(reads) < 20 {
		t.Fatalf("openapi.yaml has the reads %q, want at least 20", reads)
	}
	for _, read := range reads {
		if !slices.Contains(called, read) {
			t.Errorf("testdata/generated.ts does not call %s", read)
		}
	}
}

// readsIn returns the method and path of each OpenAPI operation that lacks the tag "writing".
func readsIn(t *testing.T, specification string) []string {
	t.Helper()
	type operation struct{ Tags []string }
	var api struct {
		Paths map[string]struct{ Get, Post *operation }
	}
	check(t, yaml.Unmarshal([]byte(specification), &api))

	var reads []string
	for path, item := range api.Paths {
		for method, op := range map[string]*operation{"GET": item.Get, "POST": item.Post} {
			if op != nil && !slices.Contains(op.Tags, "writing") {
				reads = append(reads, method+" "+path)
			}
		}
	}
	return reads
}
