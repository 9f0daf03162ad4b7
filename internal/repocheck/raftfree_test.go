package repocheck

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e"
)

// TestOnlyNodesImportRaft checks that the other servers get their lock, listener and log without a node.
func TestOnlyNodesImportRaft(t *testing.T) {
	t.Parallel()
	packages := readHouse(t, e2e.Root())
	for _, root := range []string{
		"internal/plumbing/service",
		"cmd/dcann/internal/watchers",
		"cmd/dcann/internal/zone",
		"cmd/dcann/internal/gatecmd",
	} {
		if packages[root] == nil {
			t.Fatalf("there is no package %s", root)
		}

		// Search the package's transitive imports, breadth first.
		seen := map[string]bool{root: true}
		for next := []string{root}; len(next) > 0; next = next[1:] {
			for _, imported := range packages[next[0]].imports {
				if strings.HasPrefix(imported, "github.com/hashicorp/raft") || strings.HasPrefix(imported, "github.com/labstack/echo") {
					t.Errorf("%s imports %s through %s, want neither Raft nor Echo outside a node", root, imported, next[0])
				}
				if packages[imported] != nil && !seen[imported] {
					seen[imported] = true
					next = append(next, imported)
				}
			}
		}
	}
}
