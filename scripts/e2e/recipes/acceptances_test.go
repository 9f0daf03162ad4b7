//go:build e2e

package recipes

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// Providers in country xy use their own code to accept and withdraw strands of passports in country xz.
func TestProviderAcceptsAndWithdrawsStrandInOtherCountry(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newFixture(t)
	s.variables["home"] = s.shell(t, `curl -s "$DCANN_REGISTRY/v1/records/$vault" |
		node -p 'JSON.parse(fs.readFileSync(0)).endpoints[0]'`)
	s.shell(t, `openssl ecparam -genkey -name prime256v1 -noout -out rotation.pem
		openssl ecparam -genkey -name prime256v1 -noout -out sign-1.pem
		openssl pkey -in sign-1.pem -pubout -out sign-1.pub`)

	for name, program := range map[string]string{
		"jose": "node provider.mjs", "PyJWT": "/usr/bin/python3 provider.py", "client": "node provider-client.mjs",
	} {
		t.Run(name, func(t *testing.T) {
			// Register a new provider for each program, so that the registry of xz has no cached proof of that provider.
			provider := s.shell(t, `DCANN_REGISTRY=$home node provider.mjs register rotation.pem "https://$1.example/" sign-1.pub`,
				strings.ToLower(name))
			passport, strands := s.createPassport(t, registry.ID(provider), 1)
			s.variables["program"] = program
			s.variables["arguments"] = strings.Join([]string{"sign-1.pem", provider + "#sign-1", passport, strands[0].Text}, " ")
			expect := func(commands, want string) {
				t.Helper()
				s.shell(t, "DCANN_REGISTRY=$home\n"+commands)
				record := s.shell(t, `curl -sf "$DCANN_REGISTRY/v1/records/$1?consistency=linearizable"`, passport)
				if !strings.Contains(record, `"withheld":"`+want+`"`) {
					t.Fatalf("after %s: got %s, want a strand that is withheld as %s", commands, record, want)
				}
			}

			expect(`if $program accept $arguments s/other 2> refusal.txt; then exit 1; fi`, "not-accepted")
			expect(`$program accept $arguments s/0`, "provider-foreign")
			if name == "client" {
				expect(`$program queue $arguments s/0`, "withdrawn")
			}

			// Three processes sign with the same timestamp, as if they ran within one second.
			s.variables["at"] = fmt.Sprint(time.Now().Unix() + 1)
			expect(`export SIGN_AT=$at NODE_OPTIONS='--import ./stopped-clock.mjs'
				run() { ${program/python3/python3 stopped_clock.py} "$@"; }
				run withdraw $arguments; run accept $arguments s/0; run withdraw $arguments`, "withdrawn")
		})
	}
}
