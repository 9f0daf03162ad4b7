//go:build e2e

package compat

import (
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/e2e/released"
)

// TestProgramForFirstReleaseStillWorks runs a program that uses the deprecated names: with the release that it was
// written against, and with this tree. Each talks to its own node.
func TestProgramForFirstReleaseStillWorks(t *testing.T) {
	// Each line is printed by testdata/program/main.go. What matters is that both builds print the same.
	const want = `before: true true true
names: true true
history: Vault active 1 shop true true
home: true <nil> true
events: [created accredited created accepted]
journal: [created accredited created accepted] xz 82
`
	t.Parallel()
	first := released.All()[0]
	source, err := filepath.Abs("testdata/program/main.go")
	if err != nil {
		t.Fatal(err)
	}

	for _, with := range []struct{ name, tree, dcann string }{
		{first.String(), releaseTree(t, first), releaseBinary(t, first)},
		{"now", repoRoot, currentBinary(t)},
	} {
		t.Run(with.name, func(t *testing.T) {
			u := newScriptRunner(t, with.dcann, facts{})
			u.run("start serve --dev --country xz --data d --http $ADDR_REGISTRY\neventually GET http://$ADDR_REGISTRY/readyz", "")
			got := goCommand(t, with.tree, "run", source, "http://"+u.variable("ADDR_REGISTRY"),
				filepath.Join(u.dir, "d", "accreditation.pem"), filepath.Join(u.dir, "state"))
			if got != want {
				t.Errorf("the program printed\n%s\nexpected\n%s", got, want)
			}
		})
	}
}
