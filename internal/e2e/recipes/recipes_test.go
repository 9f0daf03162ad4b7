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

	"github.com/dcann/dcann/internal/testkit/proc"
)

func TestRecipes(t *testing.T) {
	s := newScene(t)
	for name, test := range map[string]func(*testing.T){
		"grants":           s.testGrants,
		"did-resolver":     s.testDIDResolver,
		"types":            s.testTypes,
		"generated client": s.testGeneratedClient,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

// token is a case of testdata/tokens.mjs.
type token struct {
	Name     string
	Text     string
	Passport string // the one that the company expects
	Good     bool
}

// testGrants runs each program of the page on each token.
func (s *scene) testGrants(t *testing.T) {
	company, vault := s.variables["shop"], s.variables["vault"]
	var tokens []token
	made := proc.Output(t, s.command("node", "tokens.mjs", s.variables["DCANN_REGISTRY"], company, vault))
	check(t, json.Unmarshal([]byte(made), &tokens))
	tokens = append(tokens, token{Name: "the page's grant", Text: s.variables["grant"], Passport: s.variables["alice"], Good: true})

	built := filepath.Join(s.dir, "verify")
	proc.Output(t, exec.Command("go", "build", "-o", built, built+".go"))

	for library, program := range map[string][]string{
		"jose":    {"node", "verify-jose.mjs"},
		"did-jwt": {"node", "verify-did-jwt.mjs"},
		"PyJWT":   {"/usr/bin/python3", "verify.py"},
		"jwx":     {built},
	} {
		t.Run(library, func(t *testing.T) {
			t.Parallel()
			for _, c := range tokens {
				args := slices.Concat(program[1:], []string{c.Text, c.Passport, company})
				r := proc.Run(t, s.command(program[0], args...))
				if c.Good && (r.Code != 0 || strings.TrimSpace(r.Stdout) != vault) {
					t.Errorf("%s: exit code %d, %s%s: expected the vault's identifier", c.Name, r.Code, r.Stdout, r.Stderr)
				}
				if !c.Good && r.Code == 0 {
					t.Errorf("%s is accepted", c.Name)
				}
			}
		})
	}
}

func (s *scene) testDIDResolver(t *testing.T) {
	proc.Output(t, s.command("node", "did-resolver.mjs", s.variables["DCANN_REGISTRY"]))
}

// testTypes compiles programs that import the installed tarball. TypeScript 5 needs --module for any package with subpaths.
func (s *scene) testTypes(t *testing.T) {
	exports := proc.Output(t, s.command("node", "exports.mjs"))
	check(t, os.WriteFile(filepath.Join(s.dir, "exports.ts"), []byte(exports), 0o600))

	proc.Output(t, s.command(s.compilers["TypeScript 5"], "--strict", "--module", "nodenext", "--noEmit", "exports.ts", "resolve.ts"))
	proc.Output(t, s.command(s.compilers["TypeScript 7"], "--strict", "exports.ts", "resolve.ts"))

	const run = `import { endpointsOf } from './resolve.js'
		console.log(JSON.stringify(await endpointsOf(process.env.RESOLVER, process.argv[1])))`
	var endpoints struct{ Record, Document string }
	printed := proc.Output(t, s.command("node", "--input-type=module", "--eval", run, s.variables["alice"]))
	check(t, json.Unmarshal([]byte(printed), &endpoints))
	if !strings.HasPrefix(endpoints.Record, "http://localhost:") || endpoints.Document != endpoints.Record {
		t.Errorf("the endpoints are %+v: expected that of her vault twice", endpoints)
	}
}

// testGeneratedClient fails if openapi.yaml has a read that testdata/generated.ts does not call.
func (s *scene) testGeneratedClient(t *testing.T) {
	node := s.variables["DCANN_REGISTRY"]
	specification := proc.Output(t, exec.Command("curl", "-sf", node+"/openapi.yaml"))
	check(t, os.WriteFile(filepath.Join(s.dir, "openapi.yaml"), []byte(specification), 0o600))
	proc.Output(t, s.command("../node_modules/.bin/openapi-typescript", "openapi.yaml", "--output", "openapi.d.ts"))
	proc.Output(t, s.command(s.compilers["TypeScript 7"], "--strict", "generated.ts"))

	const run = `import { callEachRead } from './generated.js'
		console.log((await callEachRead(process.argv[1])).join('\n'))`
	called := strings.Split(proc.Output(t, s.command("node", "--input-type=module", "--eval", run, node)), "\n")

	reads := readsIn(t, specification)
	if len(reads) < 20 {
		t.Fatalf("openapi.yaml has the reads %q: expected at least 20", reads)
	}
	for _, read := range reads {
		if !slices.Contains(called, read) {
			t.Errorf("testdata/generated.ts does not call %s", read)
		}
	}
}

// readsIn returns the method and path of each operation without the tag writing.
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
