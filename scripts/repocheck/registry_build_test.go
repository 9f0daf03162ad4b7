package repocheck

import (
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// A country that runs only the registry should not have to audit the applications, or their modules.
func TestRegistryOnlyBuildContainsNoApplicationPackages(t *testing.T) {
	t.Parallel()
	readImportGraph(t, e2e.RepoRoot()) // makes the test cache track the files that "go list" reads
	whole := packagesOfProgram(t, "")
	alone := packagesOfProgram(t, "registry")

	for _, unwanted := range []string{`/apps/`, `dcann/resolver/company`, `/pgx/|/lib/pq`, `oidc`} {
		pattern := regexp.MustCompile(`(?m)^.*(` + unwanted + `).*$`)
		if !pattern.MatchString(whole) {
			t.Errorf("the whole program has no package that matches %s: correct the pattern", unwanted)
		}
		if found := pattern.FindAllString(alone, -1); found != nil {
			t.Errorf("the registry's build has %s", strings.Join(found, ", "))
		}
	}
}

// packagesOfProgram returns the import paths of all packages in the Linux build of dcann with these tags, one per line.
func packagesOfProgram(t *testing.T, tags string) string {
	return proc.Output(t, e2e.Command(e2e.RepoRoot(), []string{"GOOS=linux"}, "go", "list", "-deps", "-tags", tags, "./cmd/dcann"))
}
