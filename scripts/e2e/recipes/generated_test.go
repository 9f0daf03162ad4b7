//go:build e2e

package recipes

import (
	"maps"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestClientsGeneratedFromOpenAPIWork generates clients from the three OpenAPI files that the demo serves, with the generators'
// default settings. A program in testdata/clients then registers a provider and resolves that provider. It also reads a file at
// the gate and at the connector.
func TestClientsGeneratedFromOpenAPIWork(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newProject(t)
	s.startShell(t, `dcann demo --no-story --data demo --http 127.0.0.1:0 &
		while kill -0 $! && ! . demo/env 2>/dev/null; do sleep 1; done
		`)

	const file = "notes/tea & café.txt"
	folder := s.shell(t, `node verify.mjs "$grant" "$customer" "$shop"`)
	gate, _, _ := strings.Cut(folder, "/s/")
	s.variables["GATE"] = gate
	s.variables["FILE"] = strings.TrimPrefix(folder, gate+"/") + file
	s.shell(t, `printf green | dcann --wallet "$customer_wallet" vault put "purchases/$1" -`, file)

	// Run the manual's login commands, which give the connector a customer with an email address.
	login := regexp.MustCompile("(?s)# Test your login in CI\n.*?```sh\n(.*?)```")
	s.shell(t, login.FindStringSubmatch(e2e.ReadFile(t, "docs/apps/connector.md"))[1])

	s.shell(t, `curl -sf -o clients/registry.yaml "$DCANN_REGISTRY/openapi.yaml"
		curl -sf -o clients/gate.yaml "$GATE/dcann/openapi.yaml"
		curl -sf -o clients/connector.yaml "$CONNECTOR_API/v1/openapi.yaml"`)

	// Build the generator directly: "go tool" uses different flags, and would recompile the standard library.
	s.shell(t, `go build -C clients github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen`)

	for _, c := range []struct{ name, generate, compile, run string }{
		{
			name:     "oapi-codegen",
			generate: `mkdir $api; ./oapi-codegen -generate types,client -package $api $api.yaml > $api/client.go`,
			compile:  `go build -o main .`,
			run:      `clients/main`,
		},
		{
			name:     "openapi-typescript",
			generate: `../../node_modules/.bin/openapi-typescript $api.yaml --output $api.d.ts`,
			compile:  `../../node_modules/.bin/tsc --strict --module nodenext --skipLibCheck main.mts`,
			run:      `node clients/main.mjs`,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			s.shell(t, "cd clients; for api in registry gate connector; do "+c.generate+"; done; "+c.compile)
			maps.Copy(s.variables, s.signedInputs(t))

			const want = "https://vault.example/\nhttps://vault.example/\nunauthorised\ngreen\n" + `{"id":"1","email":"ada@example.org"}`
			if got := s.shell(t, c.run); got != want {
				t.Errorf("the program prints\n%s\nwant\n%s", got, want)
			}
		})
	}
}

// signedInputs returns environment variables with the signed objects that a real program would create with its JWT library.
func (s *fixture) signedInputs(t *testing.T) map[string]string {
	t.Helper()
	create := signCreate(t, registry.Record{
		Kind: registry.Organisation, Name: "Vault Three", Jurisdiction: "fr", Roles: []registry.Role{registry.RoleProvider},
		Endpoints: []registry.Endpoint{{Protocol: "urn:ietf:rfc:9110", URL: "https://vault.example/"}},
	})

	g, err := grant.Parse(s.variables["grant"])
	check(t, err)
	key, err := wallet.ReadKey(s.variables["shop_p256_key"])
	check(t, err)
	shop := grant.Signer{ID: g.Grantee.ID, KeyID: "sign-2", Key: key}
	assertion, err := grant.Assert(shop, s.variables["GATE"]+"/", time.Now())
	check(t, err)

	return map[string]string{"OPERATION": string(create.Bytes()), "ASSERTION": assertion, "SCOPE": "grant:" + string(g.Name)}
}
