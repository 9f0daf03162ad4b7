//go:build e2e

package recipes

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/scripts/e2e"
)

// testPagesShowRecipes checks that the JavaScript code on companyPage is an excerpt of docs/recipes/shop.mjs.
func testPagesShowRecipes(t *testing.T) {
	shown := regexp.MustCompile("(?ms)^```js\n(.*?)^```$").FindStringSubmatch(e2e.ReadFile(t, companyPage))
	if shown == nil || !strings.Contains(e2e.ReadFile(t, "docs/recipes/shop.mjs"), shown[1]) {
		t.Errorf("%s shows no code, or code that docs/recipes/shop.mjs does not have", companyPage)
	}
}

// token is one test case that testdata/tokens.mjs generates.
type token struct {
	Name     string
	Text     string
	Passport string // the passport that the company expects
	Good     bool
}

// recipe is a program in docs/recipes that verifies a grant which a holder has issued to the demo's shop.
type recipe struct {
	fixture *fixture
	command []string
}

// expectOutput passes a grant's text and the expected passport to the recipe. The recipe must accept the grant, and print the
// wanted output. The name appears in the failure message.
func (r recipe) expectOutput(t *testing.T, name, text, passport, want string) {
	t.Helper()
	got := proc.Run(t, r.cmd(text, passport))
	if got.Code != 0 || strings.TrimSpace(got.Stdout) != want {
		t.Errorf("%s: exit code %d, %s%s: want %s", name, got.Code, got.Stdout, got.Stderr, want)
	}
}

func (r recipe) expectRefusal(t *testing.T, name, text, passport string) {
	t.Helper()
	if got := proc.Run(t, r.cmd(text, passport)); got.Code == 0 || got.Stdout != "" {
		t.Errorf("%s: exit code %d, output %q: want a refusal", name, got.Code, got.Stdout)
	}
}

func (r recipe) cmd(text, passport string) *exec.Cmd {
	return r.fixture.command(r.command[0], slices.Concat(r.command[1:], []string{text, passport, r.fixture.variables["shop"]})...)
}

// testGrants runs each program of docs/recipes on each token, and with clock skew and a changed key.
func (s *fixture) testGrants(t *testing.T) {
	var tokens []token
	check(t, json.Unmarshal([]byte(s.shell(t, `node tokens.mjs "$DCANN_REGISTRY" "$shop" "$vault"`)), &tokens))

	// A recipe must print the URL where the holder's files really are.
	listed := s.shell(t, `echo "$grant" > demo.grant; dcann fetch ls --key "$shop_key" demo.grant`)
	folder, _, _ := strings.Cut(listed, "purchase/")
	endpoint := folder[:strings.Index(folder, "/s/")+1]

	for library, command := range map[string][]string{
		"jose":         {"node", "verify.mjs"},
		"jsonwebtoken": {"node", "verify-jsonwebtoken.mjs"},
		"did-jwt":      {"node", "verify-did-jwt.mjs"},
		"PyJWT":        {"/usr/bin/python3", "verify.py"},
		"golang-jwt":   {build(t, s.recipes+"/docs/recipes/golang-jwt")},
		"jwx":          {build(t, s.recipes+"/docs/recipes/jwx")},
	} {
		t.Run(library, func(t *testing.T) {
			t.Parallel()
			r := recipe{s, command}
			r.expectOutput(t, "the demo's grant", s.variables["grant"], s.variables["customer"], folder)
			r.expectRefusal(t, "the demo's expired grant", s.variables["expired_grant"], s.variables["customer"])

			for _, c := range tokens {
				unsupported := library == "jsonwebtoken" && c.Name == "a grant with Ed25519"
				if c.Good && !unsupported {
					r.expectOutput(t, c.Name, c.Text, c.Passport, endpoint+"s/1/\n"+endpoint+"s/2/")
				} else {
					r.expectRefusal(t, c.Name, c.Text, c.Passport)
				}
			}
			r.testClockSkewAndKeyChange(t, endpoint)
		})
	}
}

// testClockSkewAndKeyChange creates a separate holder for each recipe, because one recipe's lookup would refresh the resolver's
// cache for the others.
func (r recipe) testClockSkewAndKeyChange(t *testing.T, endpoint string) {
	h := r.fixture.newHolder(t)
	first := h.grant
	passport := string(first.Iss)
	url := endpoint + first.Paths[0] + "/"

	key, err := wallet.ReadKey(filepath.Join(h.wallet, "keys", "grant.pem"))
	check(t, err)

	// The helper "dated" signs the grant again with new times. iat and exp are seconds from now.
	dated := func(iat, exp int64) string {
		content := first.Content
		content.Iat = time.Now().Unix() + iat
		content.Exp = time.Now().Unix() + exp
		g, err := content.Sign(grant.Signer{ID: first.Iss, KeyID: first.KeyID, Key: key})
		check(t, err)
		return g.Text()
	}

	// A recipe must tolerate small differences between the clocks.
	r.expectOutput(t, "her clock is 60 s ahead", dated(60, 86400), passport, url)
	r.expectOutput(t, "the grant has just ended by the company's clock", dated(-86400, -1), passport, url)

	// The resolver's cache still has the holder's old key, because entries last for a minute.
	h.loseDevice(t)
	h.approve(t)
	r.expectOutput(t, "the first try with her new device", h.grant.Text(), passport, url)
	r.expectRefusal(t, "her lost device after that", first.Text(), passport)
}

// testPythonArguments runs verify.py with invalid arguments, with a grant in a file, and with the manual's command for an expired
// grant.
func (s *fixture) testPythonArguments(t *testing.T) {
	v := s.variables
	for _, args := range [][]string{
		{"verify.py"},
		{"verify.py", "missing.grant", v["customer"], v["shop"]},
		{"verify.py", v["customer"], v["grant"], v["shop"]},
	} {
		got := proc.Run(t, s.command("/usr/bin/python3", args...))
		if got.Code == 0 || !strings.Contains(got.Stderr, "RESOLVER=URL python3 "+args[0]) {
			t.Errorf("%.30q: exit code %d, %s: want the usage", args, got.Code, got.Stderr)
		}
	}

	fromFile := s.shell(t, `printf '%s\r\n' "$grant" > saved.grant; /usr/bin/python3 verify.py saved.grant "$customer" "$shop"`)
	if !strings.Contains(fromFile, "/s/") {
		t.Errorf("with a file, verify.py prints %q: want the URL of her data", fromFile)
	}

	expired := regexp.MustCompile(`(?m)^node verify.mjs( "\$expired_grant".*)$`).FindStringSubmatch(e2e.ReadFile(t, jwtPage))
	if got := s.shell(t, "/usr/bin/python3 verify.py"+expired[1]); !strings.Contains(got, "expired") {
		t.Errorf("the manual's command for an expired grant prints %q with Python: want the error", got)
	}
}
