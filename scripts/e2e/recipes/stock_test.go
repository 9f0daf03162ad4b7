//go:build e2e

package recipes

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/scripts/e2e"
)

// library is a row of the table of JWT libraries in docs/reference/jwt.md.
type library struct {
	name string
	// The command takes the library's name, a JWK Set URL and a token as arguments. It exits with status 0 if it accepts the
	// token.
	command        []string
	acceptsEd25519 bool
}

func stockLibraries(t *testing.T) []library {
	t.Helper()
	programs := map[string][]string{
		"JavaScript": {"node", "stock/stock.mjs"},
		"Python":     {"/usr/bin/python3", "stock/stock.py"},
		"Go":         {build(t, suite+"/testdata/stock")},
		"Ruby":       {"/usr/bin/ruby", "stock/stock.rb"},
		"Perl":       {"/usr/bin/perl", "stock/stock.pl"},
	}

	var libraries []library
	row := regexp.MustCompile(`(?m)^\| (\w+) \| ([^|]+) \| (yes|no|in our program) \|`)
	for _, cells := range row.FindAllStringSubmatch(e2e.ReadFile(t, jwtPage), -1) {
		if programs[cells[1]] == nil {
			t.Fatalf("testdata/stock has no program in %s", cells[1])
		}
		for listed := range strings.SplitSeq(cells[2], "; ") {
			name, _, _ := strings.Cut(listed, ",")
			libraries = append(libraries, library{name: name, command: programs[cells[1]], acceptsEd25519: cells[3] == "yes"})
		}
	}
	if len(libraries) < 12 {
		t.Fatalf("docs/reference/jwt.md lists %d libraries, want at least 12", len(libraries))
	}
	return libraries
}

// Each library must accept and reject grants as the table in docs/reference/jwt.md says.
func TestStockJWTLibrariesVerifyGrantsAsDocumented(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	libraries := stockLibraries(t)
	s := newFixture(t)

	all := func(library) bool { return true }
	none := func(library) bool { return false }

	// The function expect runs every library on a grant's text, with the passport's JWK Set URL. The "accepts" function reports
	// whether a library must accept the grant.
	expect := func(name string, passport registry.ID, text string, accepts func(library) bool) {
		t.Helper()
		keys := s.variables["RESOLVER"] + "/v1/records/" + string(passport) + "/jwks"
		s.shell(t, `curl -sf --retry 8 "$1?consistency=linearizable"`, keys) // refreshes the resolver's cache
		for _, l := range libraries {
			got := proc.Run(t, s.command(l.command[0], slices.Concat(l.command[1:], []string{l.name, keys, text})...))
			if accepted := got.Code == 0; accepted != accepts(l) {
				t.Errorf("%s, %s: accepted is %t, want %t: %s", l.name, name, accepted, accepts(l), got.Stderr)
			}
		}
	}

	for name, h := range map[string]*holder{"the command line": s.newHolder(t), "the browser": s.newBrowserHolder(t)} {
		expect("a grant of "+name, h.grant.Iss, h.grant.Text(), all)
		h.loseDevice(t)
		expect("a grant of a removed key of "+name, h.grant.Iss, h.grant.Text(), none)
	}

	h := s.newHolder(t)
	older := h.grantWithEd25519(t)
	expect("a grant of an Ed25519 key", older.Iss, older.Text(), func(l library) bool { return l.acceptsEd25519 })
	expect("a grant of a P-256 key beside an Ed25519 key", h.grant.Iss, h.grant.Text(), all)

	parts := strings.Split(h.grant.Text(), ".")
	parts[2] = strings.Split(s.variables["grant"], ".")[2]
	expect("a grant with another's signature", h.grant.Iss, strings.Join(parts, "."), none)
}

// grantWithEd25519 adds an Ed25519 grant key to the passport, and signs the holder's latest grant with that key.
func (h *holder) grantWithEd25519(t *testing.T) *grant.Grant {
	t.Helper()
	file := filepath.Join(t.TempDir(), "older.pem")
	h.fixture.shell(t, `dcann key new --alg Ed25519 --out "$2"
		dcann --wallet "$1" passport update --grant-key "older=$2" --yes`, h.wallet, file)

	key, err := wallet.ReadKey(file)
	check(t, err)
	g, err := h.grant.Sign(grant.Signer{ID: h.grant.Iss, KeyID: "older", Key: key})
	check(t, err)
	return g
}
