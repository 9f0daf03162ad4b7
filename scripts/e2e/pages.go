package e2e

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The manual pages whose commands TestPages cannot run, or can run only in part.
const (
	// RunningPage sets up real servers below ThreeServersHeading. scripts/release/check-running.sh runs those commands.
	RunningPage = "docs/running.md"
	// FirstDayPage needs a release and systemd. scripts/release/check-first-day.sh runs its commands.
	FirstDayPage = "docs/guides/first-day.md"
	// InstallingPage needs a release and root. scripts/release/check.sh runs its commands.
	InstallingPage = "docs/installing.md"
	// UnitsPage continues InstallingPage, and the same script runs its commands.
	UnitsPage = "docs/reference/units.md"
	// BackupsPage needs three servers and a bucket. TestBackupInstructionsWorkAsDocumented runs its commands.
	BackupsPage = "docs/backups.md"
	// ContainersPage needs a release and a container engine. The suite "containers" runs its commands.
	ContainersPage = "docs/guides/containers.md"
	// UpgradingPage needs two releases. The suite "operations" runs its commands.
	UpgradingPage = "docs/upgrading.md"
	// OlderDataPage needs the packages. scripts/release/check-packages.sh runs its commands.
	OlderDataPage = "docs/reference/older-data.md"
)

// ThreeServersHeading is the heading in RunningPage after which the commands need real servers instead of one machine.
const ThreeServersHeading = "\n## Three servers\n"

// ProcedurePages are the pages with the operator's procedures. Their commands name hosts and need systemd, so the suite
// "operations" runs them.
var ProcedurePages = []string{
	"docs/operating.md", "docs/runbook.md", "docs/disaster.md",
	"docs/guides/keys.md", "docs/guides/restoring.md",
}

// ShellBlockPattern matches an sh block in Markdown. It captures the commands and, if a text block follows, their sample output.
var ShellBlockPattern = regexp.MustCompile("(?ms)^```sh\n(.*?)^```$(?:\n\n^```text\n(.*?)^```$)?")

// DocPagePaths returns the paths of the README and of all pages under docs.
func DocPagePaths(t *testing.T) []string {
	t.Helper()
	pages := []string{"README.md"}
	for _, pattern := range []string{"docs/*.md", "docs/*/*.md"} {
		found, err := fs.Glob(os.DirFS(RepoRoot()), pattern)
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, found...)
	}
	return pages
}

var (
	heading = regexp.MustCompile(`\n###? `)

	// shellCommand matches one command: a line, plus the indented lines and the "done" that continue it.
	shellCommand = regexp.MustCompile(`(?m)^\S.*(?:\n .*|\ndone$)*`)
)

// DocumentedCommandsBySection returns the commands of ProcedurePages and UpgradingPage, in order, keyed by the title of their
// section or subsection. It also includes the section "Founding a registry" of RunningPage. A loop, or a chain with &&, is one
// command.
func DocumentedCommandsBySection(t *testing.T) map[string][]string {
	t.Helper()
	const founding = "Founding a registry"
	found := map[string][]string{founding: commandsByTitle(t, RunningPage)[founding]}

	for _, page := range slices.Concat(ProcedurePages, []string{UpgradingPage}) {
		for title, commands := range commandsByTitle(t, page) {
			if found[title] != nil {
				t.Fatalf("%s: another page also has commands under %q", page, title)
			}
			found[title] = commands
		}
	}
	return found
}

func commandsByTitle(t *testing.T, page string) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	for _, section := range heading.Split(ReadFile(t, page), -1) {
		title, body, _ := strings.Cut(section, "\n")
		for _, block := range ShellBlockPattern.FindAllStringSubmatch(body, -1) {
			found[title] = append(found[title], shellCommand.FindAllString(block[1], -1)...)
		}
	}
	return found
}
