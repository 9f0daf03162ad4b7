//go:build e2e

package recipes

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/scripts/e2e"
)

// TestProviderRecipesWorkWithStockJWTLibraries runs the workflow of docs/reference/provider-api.md five times in each language,
// with 21 signatures each time. About half of these 105 ECDSA signatures are high-S. The registry must convert each high-S
// signature to low-S before storing it, because a proof with a high-S signature does not verify.
func TestProviderRecipesWorkWithStockJWTLibraries(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	testProviders(t, e2e.RepoRoot(), 5)
}

// testProviders runs the provider recipes of the given checkout.
func testProviders(t *testing.T, recipes string, rounds int) {
	for library, program := range map[string]string{"jose": "node provider.mjs", "PyJWT": "/usr/bin/python3 provider.py"} {
		t.Run(library, func(t *testing.T) {
			t.Parallel()
			s := newProjectFrom(t, recipes, e2e.RepoRoot())
			s.startShell(t, fmt.Sprintf(`DCANN_REGISTRY=http://%[1]s
				dcann serve --dev --country xz --data registry --http %[1]s &
				dcann trust --retry 2m > trust.txt
				`, testkit.FreeAddress(t)))
			s.variables["program"] = program

			for range rounds {
				s.doProvidersJob(t)
			}
			s.registerWithOtherInput(t)
		})
	}
}

// TestAPIReferenceExampleRegistersProvider runs the program that the API reference shows for POST /v1/operations.
func TestAPIReferenceExampleRegistersProvider(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newProject(t)
	s.startShell(t, fmt.Sprintf(`DCANN_REGISTRY=http://%[1]s
		dcann serve --dev --country xz --data registry --http %[1]s &
		dcann trust --retry 2m > trust.txt
		`, testkit.FreeAddress(t)))

	program := regexp.MustCompile("(?s)```js\n(.*?)```").FindStringSubmatch(e2e.ReadFile(t, "internal/lookup/openapi.yaml"))
	if program == nil {
		t.Fatal("openapi.yaml has no JavaScript program")
	}
	source := strings.ReplaceAll(program[1], "http://127.0.0.1:7400", s.variables["DCANN_REGISTRY"])

	shown := s.shell(t, `dcann org show "$(node --input-type=module --eval "$1" | grep -o 'did:dcann:[a-z0-9:]*')"`, source)
	if !strings.Contains(shown, "pending") || !strings.Contains(shown, "https://vault.example/") {
		t.Errorf("got\n%s\nwant a pending provider with its endpoint", shown)
	}
}

// registerWithOtherInput registers a provider with less common input: a list of nodes and a vault on localhost. It also checks
// that the recipe rejects an Ed25519 key with a clear error. Ed25519 is the dcann command's default key type.
func (s *fixture) registerWithOtherInput(t *testing.T) {
	shown := s.shell(t, `nodes="$DCANN_REGISTRY/, $DCANN_REGISTRY"
		dcann org show "$(DCANN_REGISTRY=$nodes $program register rotation.pem http://localhost:7430/ sign-1.pub)"`)
	if !strings.Contains(shown, "(fr), localhost:7430") {
		t.Errorf("got\n%s\nwant the domain localhost:7430", shown)
	}

	refusal := s.shell(t, `dcann key new --out ed.pem; $program register ed.pem https://vault.example/ sign-1.pub 2>&1 || true`)
	if !strings.Contains(refusal, "ed.pem is not a P-256 key") {
		t.Errorf("an Ed25519 key: got %q, want an error that names the file", refusal)
	}
}

// doProvidersJob submits a provider's five operations, and eight acceptances with each of its two signing keys.
func (s *fixture) doProvidersJob(t *testing.T) {
	s.shell(t, `for key in rotation sign-1 sign-2; do
			openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out $key.pem
			openssl pkey -in $key.pem -pubout -out $key.pub
		done`)
	vault := s.shell(t, `$program register rotation.pem https://vault.example/ sign-1.pub`)
	s.variables["vault"] = vault
	s.shell(t, `dcann org status --accreditation-key registry/accreditation.pem --status active "$vault"`)
	passport, strands := s.createPassport(t, registry.ID(vault), 16)

	refusal := s.shell(t, `$program accept sign-1.pem "$vault#sign-1" "$1" "$2" s/other 2>&1 || true`, passport, strands[0].Text)
	if !strings.Contains(refusal, "names another folder") {
		t.Errorf("a strand with another path: got %q, want a refusal", refusal)
	}

	s.acceptAll(t, "sign-1", passport, strands[:8])
	s.shell(t, `$program move rotation.pem "$vault" https://new.vault.example/ https://vault.example/
		$program add-key rotation.pem "$vault" sign-2 sign-2.pub
		$program retire-key rotation.pem "$vault" sign-1`)
	s.acceptAll(t, "sign-2", passport, strands[8:])

	s.rename(t, vault)

	record := s.shell(t, `curl -sf "$DCANN_REGISTRY/v1/records/$vault"`)
	if !strings.Contains(record, `"https://vault.example/"`) {
		t.Errorf("the record no longer lists the old URL, so a gate would refuse it: %s", record)
	}

	keys := s.shell(t, `curl -sf "$DCANN_REGISTRY/v1/records/$vault/jwks"`)
	if strings.Contains(keys, "#sign-1") || !strings.Contains(keys, "#sign-2") {
		t.Errorf("the keys in use are %s, want only sign-2", keys)
	}
	proved := s.shell(t, `dcann prove "$1" > proof.json; dcann resolve --trust trust.txt "$1"`, passport)
	for _, d := range strands {
		if url := "https://new.vault.example/" + d.Strand.Path + "/"; !strings.Contains(proved, url) {
			t.Fatalf("the proved passport lacks %s:\n%s", url, proved)
		}
	}
}

// The method rename makes the provider submit an update with a new name and domain. The operator then approves the update.
func (s *fixture) rename(t *testing.T, vault string) {
	t.Helper()
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, vault) }))
	defer site.Close()
	domain := strings.Replace(site.URL, "http://127.0.0.1", "localhost", 1)

	refusal := s.shell(t, `$program rename rotation.pem "$vault" "Vault Two" "$1" 2030-01-31T12:00:00 2>&1 || true`, domain)
	if !strings.Contains(refusal, "needs a zone") {
		t.Errorf("a time without a zone: got %q, want a refusal", refusal)
	}

	shown := s.shell(t, `$program rename rotation.pem "$vault" "Vault Two" "$1" "$2" > update.txt
		dcann org accredit --accreditation-key registry/accreditation.pem --same-owner --yes update.txt 2>&1
		dcann org show "$vault"`, domain, time.Now().UTC().Format(time.RFC3339))
	for _, want := range []string{"CHANGED, was vault.example", "accredited  Vault Two", "active, epoch 1"} {
		if !strings.Contains(shown, want) {
			t.Errorf("the renaming has printed\n%s\nwant %q", shown, want)
		}
	}
}

// acceptAll accepts the strands concurrently, as a provider's server would.
func (s *fixture) acceptAll(t *testing.T, keyID, passport string, strands []registry.Disclosure) {
	t.Helper()
	var pairs []string
	for _, d := range strands {
		pairs = append(pairs, d.Text, d.Strand.Path)
	}
	s.shell(t, `echo "$3" | xargs -n 2 -P 8 $program accept "$1.pem" "$vault#$1" "$2"`, keyID, passport, strings.Join(pairs, " "))
}

// createPassport registers a passport with count public strands at provider.
func (s *fixture) createPassport(t *testing.T, provider registry.ID, count int) (id string, strands []registry.Disclosure) {
	t.Helper()
	var digests []registry.Digest
	for i := range count {
		d, err := registry.NewDisclosure(registry.Strand{
			ID: fmt.Sprint("strand-", i), Provider: provider, Path: fmt.Sprint("s/", i),
			Visibility: registry.Public, Class: []string{"https://w3id.org/dpv/pd#Interest"},
		})
		check(t, err)
		strands = append(strands, d)
		digests = append(digests, d.Digest)
	}

	op := signCreate(t, registry.Record{Kind: registry.Passport, Strands: registry.PadStrands(digests)}, strands...)
	check(t, os.WriteFile(filepath.Join(s.dir, "create.jwt"), op.Bytes(), 0o600))
	s.shell(t, `curl -sf -H 'Content-Type: application/sd-jwt' --data-binary @create.jwt "$DCANN_REGISTRY/v1/operations"`)
	return string(op.ID), strands
}

// signCreate returns the operation that creates a record in xz, with a new rotation key.
func signCreate(t *testing.T, record registry.Record, strands ...registry.Disclosure) *registry.Operation {
	t.Helper()
	key := testkit.Key()
	record.Rotation = []jws.Multikey{key.Public().Multikey()}

	op, err := registry.Content{Act: registry.Create, Country: "xz", Iat: time.Now().Unix(), Record: &record}.Sign(key, strands...)
	check(t, err)
	return op
}
