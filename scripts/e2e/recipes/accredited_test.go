//go:build e2e

package recipes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// A stock JWT library that is given only a JWK Set URL must accept an attestation only while its attestor is accredited.
func TestThirdPartyJWTLibraryRejectsUnaccreditedAttestor(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newProject(t)
	s.startShell(t, fmt.Sprintf(`DCANN_REGISTRY=http://%[1]s
		RESOLVER=http://%[2]s
		dcann serve --dev --country xz --data registry --http %[1]s &
		dcann trust --retry 2m > trust.txt
		dcann resolver --trust trust.txt --data resolver --listen %[2]s --refresh 1s --min-free 32MiB &
		`, testkit.FreeAddress(t), testkit.FreeAddress(t)))

	s.variables["attestor"] = s.shell(t, `for key in rotation sign alice; do dcann key new --alg ES256 --out $key.pem >&2; done
		dcann org create --rotation rotation.pem --sign-key sign.pem --name Telecom --role attestor`)
	const setStatus = `dcann org status --yes --accreditation-key registry/accreditation.pem "$attestor" --status `
	attestation := s.shell(t, setStatus+`active >&2
		dcann attest --trust trust.txt --attestor "$attestor" --sign-key sign.pem --kind mobile --claim phone_number=+4915112345678 \
			"$(dcann passport create --rotation alice.pem)"`)
	token, _, _ := strings.Cut(attestation, "~")

	expect := func(keys string, want bool) {
		t.Helper()
		got := proc.Run(t, s.command("node", "stock/stock.mjs", "jose 6", keys, token))
		if accepted := got.Code == 0; accepted != want || !want && !strings.Contains(got.Stderr, "ERR_JWKS_NO_MATCHING_KEY") {
			t.Errorf("with %s, jose accepts the token: %t, want %t: %s", keys, accepted, want, got.Stderr)
		}
	}

	for _, step := range []struct {
		status, command string
		accepted        bool
	}{
		{"active", "true", true},
		{"pending", `dcann org update --yes --key rotation.pem --name Other "$attestor"`, false},
		{"active", setStatus + "active --same-owner", true},
		{"suspended", setStatus + "suspended", false},
		{"revoked", setStatus + "revoked", false},
	} {
		s.shell(t, step.command)
		for _, server := range []string{"DCANN_REGISTRY", "RESOLVER"} {
			record := s.variables[server] + "/v1/records/" + s.variables["attestor"]
			testkit.Eventually(t, server+" shows the status "+step.status, func() bool {
				return strings.Contains(s.shell(t, `curl -s "$1" || true`, record), `"organisation":{"status":"`+step.status)
			})

			expect(record+"/jwks?accredited=attestor", step.accepted)
			expect(record+"/jwks", step.accepted || step.status == "pending")
		}
	}
}
