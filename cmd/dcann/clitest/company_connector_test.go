package clitest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// "dcann connector init" registers a company and writes its settings. Repeating the command updates the registration.
//
// The last arguments of expectOutput are patterns that the output must match.
func TestConnectorInitRegistersCompanyAndWritesSettings(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newServerFixture(t)
		env := []string{"DCANN_REGISTRY=" + f.registry, "DCANN_TRUST=" + f.file("trust.txt"), "DCANN_WALLET=" + f.file("wallet"),
			"DCANN_PROOF_WAIT=0", "DCANN_RETRY=1m"}
		again := "connector init --dir " + f.file("c")
		file := f.file("c/connector.yaml")
		first := again + " --name Shop --url https://shop.example/id/ --redirect-uri https://shop.example/back"

		// Invalid flags register nothing.
		for flags, wantError := range map[string]string{
			"--scope purchase":            "purchases",
			"--life P999D":                "life",
			"--purpose Nonsense":          "Nonsense",
			"--url http://shop.example":   "expected https",
			"--redirect-uri shop.example": "redirect URI",
			"--webhook shop.example/hook": "webhook's URL",
			"--company " + f.vault:        "either --name or --company",
		} {
			flag, value, _ := strings.Cut(flags, " ")
			expectOutput(t, env, strings.Join(withFlag(strings.Fields(first), flag, value), " "), program.ExitUsage, wantError)
		}

		expectOutput(t, env, again, program.ExitUsage, "does not exist yet")
		if listed := f.mustRun("org", "list", "--role", "recipient"); strings.Contains(listed, "Shop") {
			t.Fatalf("wrong settings have registered a company: %s", listed)
		}

		// The first run registers the company. Running the command again changes nothing.
		expectOutput(t, env, first, program.ExitOK, "is pending$", `^   https://shop.example/id/\*$`,
			`^   use ServiceProvision:EmailAddress\+Name$`,
			`^   https://shop.example/.well-known/dcann-notices$`)
		saved, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		good := string(saved)
		id := regexp.MustCompile(`did:\S+`).FindString(good)
		f.mustRun("org", "status", "--accreditation-key", f.accreditation, "--status", "active", id)
		expectOutput(t, env, first, program.ExitOK, "was not changed", id+" is active$", "has accredited")
		expectOutput(t, nil, "config check "+file, program.ExitOK, "good for a connector$")
		expectOutput(t, nil, "config check --show "+file, program.ExitOK, `^  applications +file +\w+: \(hidden\)$`)

		// A new scope adds a data use to the company's record, which requires the rotation key. The test first hides that key.
		writeText(t, file, strings.Replace(good, "\nscopes:\n", "\nscopes:\n  phone: {link: 'mobile:phone_number'}\n", 1))
		if err := os.Rename(f.file("c/rotation.pem"), f.file("safe.pem")); err != nil {
			t.Fatal(err)
		}
		expectOutput(t, env, again, program.ExitUsage, "rotation key with --key")
		expectOutput(t, env, again+" --key "+f.file("safe.pem"), program.ExitOK, id+" is active$",
			`use ServiceProvision:.*TelephoneNumber`)

		// A company's second connector must be on the company's domain.
		other := "connector init --company " + id + " --sign-key " + f.file("c/sign.pem") +
			" --redirect-uri https://shop.example/back --dir "
		expectOutput(t, env, other+f.file("d")+" --url https://id.shop.example", program.ExitOK, "has accredited")
		expectOutput(t, env, other+f.file("e")+" --url https://other.example", program.ExitUsage, "not on the company's domain")

		// Each case makes one replacement in the generated config file. "dcann config check" must then report the given error.
		for _, c := range []struct{ old, new, complaint string }{
			{"  profile: {}", "  profile: {monhts: 1}", `scopes: profile: there is no setting "monhts" \(line \d+\).*months`},
			{"  profile: {}", "  profile: {}\n  profile: {}", "appears twice"},
			{"  profile: {}", "  profile: {}\n  other: {}", "asks for nothing"},
			{"  profile: {}", "  profile: {since: 2026-01}", `no setting "since"`},
			{"  life: P365D\n", "", "'purpose' and 'life' must be set"},
			{"  app: # its", "  - app: # its", "YAML|yaml|leading"},
			{"secret-file: app.secret", "secret: short", "at least 24 characters"},
			{"secret-file: app.secret", `secret: "abcdefghijklmnopqrstuvwxyz\nshort"`, "at least 24 characters"},
			{"secret-file: app.secret", `secret: "a\nb\nc"`, "two while you replace"},
			{"secret-file: app.secret", "secret-file: absent", "secret-file: .*absent"},
			{"applications:\n", "applications:\n  twin: {secret-file: app.secret}\n", "same secret"},
			{"scopes: [profile, email]", "scopes: [profile, mail]", `"mail"`},
			{"require: nonce", "require: nothing", "expected pkce, nonce or state"},
			{"data: data", "data: {a: b}", "expected a value or a list of values"},
		} {
			writeText(t, file, strings.Replace(good, c.old, c.new, 1))
			expectOutput(t, nil, "config check "+file, program.ExitUsage, c.complaint)
		}

		// Only the owner may read the generated secrets.
		secrets, _ := filepath.Glob(f.file("c/app.*"))
		for _, secret := range append(secrets, f.file("c/sign.pem")) {
			if info, err := os.Stat(secret); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%s: %v: expected that only its owner may read it", secret, err)
			}
		}
	})
}
