package repocheck

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/contract"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/scripts/e2e"
)

func readOpenAPI(t *testing.T, path string) *contract.OpenAPISpec {
	return contract.ReadOpenAPISpec(t, filepath.Join(e2e.RepoRoot(), path), nil)
}

func everyOperation(map[string]any) bool { return true }

// examplesIn returns the values of an OpenAPI file's examples, by name.
func examplesIn(t *testing.T, path string) map[string]any {
	examples := map[string]any{}
	for _, body := range readOpenAPI(t, path).RequestAndResponseBodies(everyOperation) {
		maps.Copy(examples, body.Examples)
	}
	return examples
}

// decodeExample converts the value of an example into a type of package wire.
func decodeExample[T any](t *testing.T, value any) (decoded T) {
	t.Helper()
	if err := wire.Decode(rogue.Must(json.Marshal(value)), &decoded); err != nil {
		t.Fatal(err)
	}
	return decoded
}

func TestOpenAPIExamplesMatchTheirSchemas(t *testing.T) {
	t.Parallel()
	for _, path := range openAPIFiles {
		file := readOpenAPI(t, path)
		checked := 0
		for _, body := range file.RequestAndResponseBodies(everyOperation) {
			for name, value := range body.Examples {
				checked++
				if err := file.ValidateBody(body, value); err != nil {
					t.Errorf("%s: example %s of %s: %v", path, name, body.Pointer, err)
				}
			}
		}
		if checked == 0 {
			t.Errorf("%s has no examples", path)
		}
	}
}

// Every lookup needs an example. Without one, the API reference generates a made-up value from the schema's patterns.
func TestOpenAPILookupsHaveExamples(t *testing.T) {
	t.Parallel()
	isLookup := func(operation map[string]any) bool {
		tags := operation["tags"].([]any)
		return slices.Contains(tags, "reading") || slices.Contains(tags, "resolution")
	}

	for _, body := range readOpenAPI(t, registryOpenAPI).RequestAndResponseBodies(isLookup) {
		if len(body.Examples) == 0 && body.MediaType != "text/html" {
			t.Errorf("%s has no example", body.Pointer)
		}
	}
}

// If an error's title changes in the code, the examples must change too.
func TestOpenAPIErrorExamplesMatchTheCode(t *testing.T) {
	t.Parallel()
	checked := 0
	for name, value := range examplesIn(t, registryOpenAPI) {
		object, _ := value.(map[string]any)
		switch {
		case object["title"] != nil:
			got := decodeExample[wire.Problem](t, value)
			want := wire.ProblemOf(got.Err())
			if got.Type == wire.TypeBlank {
				want = wire.BlankProblem(got.Status, got.Detail)
			}
			want.Instance = got.Instance // the server adds this field
			if !reflect.DeepEqual(got, want) {
				t.Errorf("example %s is %+v, want %+v", name, got, want)
			}
			checked++

		case object["didResolutionMetadata"] != nil:
			got := decodeExample[wire.Resolution](t, value).Metadata.Error
			if got == nil {
				continue
			}
			code := wire.ResolutionCode(strings.TrimPrefix(got.Type, wire.ResolutionBase))
			if want := code.Error(got.Detail); *got != *want {
				t.Errorf("example %s is %+v, want %+v", name, got, want)
			}
		}
	}
	if checked < 10 {
		t.Errorf("found %d examples of errors, want at least 10", checked)
	}
}

func TestOpenAPIExampleProofsAreValid(t *testing.T) {
	t.Parallel()
	examples := examplesIn(t, registryOpenAPI)
	key := decodeExample[wire.Registry](t, examples["testRegistry"]).CheckpointKey
	trust := rogue.Must(proof.ParseTrust(rogue.Must(proof.TrustOnly(key))))

	if _, err := trust.Open(examples["checkpoint"].(string)); err != nil {
		t.Errorf("example checkpoint: %v", err)
	}

	// The example named "proofPart" is incomplete. Merge it with the policy's bundle to get a bundle that can be verified.
	policy := examples["proofs"].(map[string]any)["policy"].(map[string]any)
	joined := maps.Clone(policy)
	maps.Copy(joined, examples["proofPart"].(map[string]any))

	for name, value := range map[string]any{
		"recordProof": examples["recordProof"], "subjectProof": examples["subjectProof"], "proofs": policy, "proofPart": joined,
	} {
		bundle, err := proof.ParseBundle(rogue.Must(json.Marshal(value)))
		if err == nil {
			_, err = proof.Verify(bundle, trust, nil, bundle.Seal.Time.Time())
		}
		if err != nil {
			t.Errorf("example %s: %v", name, err)
		}
	}
}

// signedText matches a JSON string that is a JWS or an operation. The first capture group is non-empty if the string is a
// bundle's "jws" member. Callers skip such a match.
var signedText = regexp.MustCompile(`("jws":)?"(eyJ[\w-]+\.[\w-]+\.[\w-]+)(~[\w~-]*)?"`)

// signedExample is a JWS that was found in an example.
type signedExample struct {
	text    string // the signed text; an operation's text includes its disclosures
	message jws.Message
	claims  struct {
		Iss registry.ID
		Aud string
		Seq uint64
		Iat int64
	}
}

// signedTextsIn returns the JWSs and operations in examples, with a record's operations in sequence order.
func signedTextsIn(t *testing.T, examples map[string]any) (all []signedExample) {
	for _, match := range signedText.FindAllStringSubmatch(string(rogue.Must(json.Marshal(examples))), -1) {
		if match[1] != "" {
			continue
		}

		signed := signedExample{text: match[2] + match[3]}
		var err error
		if signed.message, err = jws.Parse([]byte(match[2]), wire.MaxOperation); err != nil {
			t.Fatalf("%s: %v", signed.text, err)
		}
		if err := json.Unmarshal(signed.message.Payload(), &signed.claims); err != nil {
			t.Fatal(err)
		}
		all = append(all, signed)
	}

	slices.SortFunc(all, func(a, b signedExample) int { return int(a.claims.Seq) - int(b.claims.Seq) })
	return all
}

// exampleSigners holds the policy and records that are needed to verify the signed examples.
type exampleSigners struct {
	policy   registry.Policy
	records  map[registry.ID]*registry.Record
	provider *registry.Replay // the only record whose operations are in the examples
}

// verify checks a signed example as its receiver would, as of the time when it was signed.
func (s *exampleSigners) verify(signed signedExample) error {
	raw := []byte(signed.text)
	at := time.Unix(signed.claims.Iat, 0)
	now := registry.Millis(at.UnixMilli())
	issuer := s.records[signed.claims.Iss]

	switch typ := signed.message.Header().Typ; typ {
	case "dcann-op+sd-jwt":
		op, err := registry.ParseOperation(raw)
		if err != nil {
			return err
		}
		_, err = s.provider.Apply(op, now)
		return err

	case "dcann-status+jwt":
		return signed.message.Verify(rogue.Must(jws.ParseMultikey(string(s.policy.Accreditation[0]))))

	case "dcann-acceptance+jwt":
		acceptance, err := registry.ParseAcceptance(raw)
		if err != nil {
			return err
		}
		return acceptance.Verify(issuer)

	case "dcann-ask+jwt":
		ask, err := registry.ParseAsk(raw)
		if err != nil {
			return err
		}
		return ask.Check(s.policy.Country, now, issuer)

	case "dcann-grant+jwt":
		g, err := grant.Parse(signed.text)
		if err != nil {
			return err
		}
		_, err = g.Verify(issuer)
		return err

	case "dcann-receipt+jwt":
		receipt, err := grant.ParseReceipt(signed.text)
		if err != nil {
			return err
		}
		return receipt.Verify(issuer)

	case "JWT":
		assertion, err := grant.ParseAssertion(signed.text, signed.claims.Aud, at)
		if err != nil {
			return err
		}
		_, err = assertion.Verify(issuer, registry.UseSign)
		return err

	default:
		return fmt.Errorf("unknown type %q", typ)
	}
}

func TestOpenAPIExampleSignaturesAreValid(t *testing.T) {
	t.Parallel()
	examples := examplesIn(t, registryOpenAPI)

	// The gate's examples contain no records, so their signers' records are loaded from a file.
	var records []any
	if err := json.Unmarshal([]byte(e2e.ReadFile(t, "scripts/repocheck/testdata/gate_example_signers.json")), &records); err != nil {
		t.Fatal(err)
	}
	records = append(records, examples["provider"], examples["ownPassport"])

	signers := &exampleSigners{records: map[registry.ID]*registry.Record{}}
	signers.policy = decodeExample[wire.Registry](t, examples["testRegistry"]).Policy
	signers.provider = registry.NewReplay(&signers.policy)
	for _, value := range records {
		shown := decodeExample[wire.Record](t, value)
		signers.records[shown.ID] = rogue.Must(registry.ReplayRecord(shown.Record))
	}

	types := map[string]bool{}
	for _, signed := range slices.Concat(signedTextsIn(t, examples), signedTextsIn(t, examplesIn(t, gateOpenAPI))) {
		types[signed.message.Header().Typ] = true
		if err := signers.verify(signed); err != nil {
			t.Errorf("the example with the claims %s: %v", signed.message.Payload(), err)
		}
	}
	if len(types) != 7 {
		t.Errorf("found the types %v, want all 7 that verify knows", types)
	}
}
