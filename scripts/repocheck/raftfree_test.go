package repocheck

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

// Servers other than a node must not import Raft or Echo, even through the shared code for locking, listening and logging.
func TestOnlyNodesImportRaft(t *testing.T) {
	t.Parallel()
	packages := readImportGraph(t, e2e.RepoRoot())
	for _, root := range []string{
		"internal/httpservice",
		"cmd/dcann/internal/commands/cosignercmd",
		"cmd/dcann/internal/commands/zonecmd",
		"cmd/dcann/internal/apps/gatecmd",
	} {
		if packages[root] == nil {
			t.Fatalf("there is no package %s", root)
		}

		// Search the package's transitive imports, breadth first.
		seen := map[string]bool{root: true}
		for queue := []string{root}; len(queue) > 0; queue = queue[1:] {
			for _, imported := range packages[queue[0]].imports {
				if strings.HasPrefix(imported, "github.com/hashicorp/raft") || strings.HasPrefix(imported, "github.com/labstack/echo") {
					t.Errorf("%s imports %s through %s, want neither Raft nor Echo outside a node", root, imported, queue[0])
				}
				if packages[imported] != nil && !seen[imported] {
					seen[imported] = true
					queue = append(queue, imported)
				}
			}
		}
	}
}
