package clitest

import (
	"errors"
	"maps"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// This test makes a real gate send every success response that the OpenAPI file defines. The fixture f serves as the HTTP
// transport, and validates each response against that file.
func TestGateResponsesMatchOpenAPIContract(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newGateFixture(t, "") // with the default data directory
		f.start()
		ctx := t.Context()
		c := f.onboardAlice("") // Alice needs no invitation, and stores "hello" in a.txt

		// Routes that need no token.
		text, err := os.ReadFile(gateOpenAPI)
		if _, served := f.get(f, gateIssuer+"dcann/openapi.yaml"); err != nil || served != string(text) {
			t.Errorf("the gate serves %d bytes: expected the %d of %s (%v)", len(served), len(text), gateOpenAPI, err)
		}

		f.get(f, gateIssuer+"dcann/livez")
		f.get(f, gateIssuer+"dcann/readyz")
		if status, _ := f.get(f, gateIssuer+f.path+"/a.txt"); status != http.StatusUnauthorized {
			t.Errorf("status %d without a token: expected 401", status)
		}

		// Whole, partial and conditional reads.
		name := c.mustDepositGrant()
		c.expectShopRead(name, "") // "" means that the read must succeed
		token, err := c.Token(ctx)
		f.check(err)
		for header, value := range map[string]string{"Range": "bytes=1-2", "If-None-Match": "*"} {
			r, _ := http.NewRequest(http.MethodGet, gateIssuer+f.path+"/a.txt", nil)
			r.Header = http.Header{header: {value}, "Authorization": {"Bearer " + token.AccessToken}}
			answer, err := f.RoundTrip(r)
			f.check(err)
			answer.Body.Close()
		}

		// Writes, deleted versions and moves.
		_, err = c.shopSession(name).Append(ctx, f.path, vault.Upload{Body: strings.NewReader("x"), Size: 1})
		f.check(errors.Join(err, c.put("a.txt", "again"), c.put("b/c.txt", "c"), c.Delete(ctx, f.path, "a.txt")))
		deleted, err := c.Deleted(ctx)
		f.check(err)
		version, err := c.GetDeleted(ctx, deleted[0].ID)
		f.check(err)
		f.check(version.Body.Close())
		_, err = c.Move(ctx, "purchases", vault.PlaceRequest{Path: f.path, To: vault.End{Provider: f.shop, Path: "s/next"}})
		f.check(err)
		copied, _ := http.NewRequest(http.MethodPost, gateIssuer+vault.PathPlaces+"purchases",
			strings.NewReader(`{"path":"`+f.path+`","names":["b/c.txt"]}`))
		copied.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + token.AccessToken}}
		answer, err := f.RoundTrip(copied)
		f.check(err)
		answer.Body.Close()
		f.check(c.Undelete(ctx, deleted[0].ID))
		_, err = c.Files(ctx, f.path)
		f.check(err)

		// Grants and receipts.
		f.check(c.confirm(name))
		_, err = c.Revoke(ctx, name)
		f.check(err)
		c.expectShopRead(name, grant.Revoked)
		for _, err := range c.Receipts(ctx, "") {
			f.check(err)
		}

		_, err = c.Gate.As(c.shop, vault.ScopeGrantee).News(ctx, "")
		f.check(err)
		f.check(c.DeletePlace(ctx, "purchases", f.path))

		// An invitation with folders needs an upstream, so restart the gate with an upstream and a new data directory.
		f.stop(os.Interrupt)
		files := newStorage(t)
		f.start("--upstream", files.url, "--data", f.file("other"), "--revocations", f.file("other-journal"))
		code := f.runLine("gate invite --config %s --data ./other --class Health --folder %s", f.config, files.addFolder("a"))
		_, err = f.client().Redeem(ctx, vault.Redemption{Invitation: code})
		f.check(err)

		f.contract.FailOnUntestedResponses()
	})
}

// The error reasons in the OpenAPI file, and their HTTP statuses, must match those in the code.
func TestEveryGateErrorReasonIsInOpenAPI(t *testing.T) {
	t.Parallel()

	// Both maps go from an error reason to its HTTP status. The "want" map comes from the constants in the source, and the "got"
	// map from the OpenAPI file.
	want := map[string]string{}
	got := map[string]string{}
	for _, file := range []string{"../../../registry/grant/errors.go", "../../../registry/vault/problem.go"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`Reason = "(.+?)"`).FindAllStringSubmatch(string(text), -1) {
			if r := grant.Reason(m[1]); r != vault.Unreachable && r != vault.WrongGate { // only clients produce these two
				want[m[1]] = strconv.Itoa(vault.StatusOf(r))
			}
		}
	}

	schema, _ := readGateContract(t).ResolveJSONPointer("#/components/schemas/Reason/then")
	for _, group := range schema["oneOf"].([]any) {
		for _, reason := range group.(map[string]any)["enum"].([]any) {
			got[reason.(string)] = group.(map[string]any)["title"].(string)
		}
	}

	if !maps.Equal(got, want) {
		t.Errorf("%s has\n%v\nthe code has\n%v", gateOpenAPI, got, want)
	}
}
