package e2e

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The pages whose commands TestPages cannot type, or only in part.
const (
	// Running sets up real servers below the heading Servers. scripts/release/check-running.sh types those commands.
	Running = "docs/running.md"
	// FirstDay needs a release and systemd. scripts/release/check-first-day.sh types its commands.
	FirstDay = "docs/guides/first-day.md"
	// Installing needs a release and root. scripts/release/check.sh types its commands.
	Installing = "docs/installing.md"
	// Units continues Installing, and has the same check.
	Units = "docs/reference/units.md"
	// Backups needs three servers and a bucket. TestBackupsPage types its commands.
	Backups = "docs/backups.md"
	// Containers needs a release and a container engine. The suite containers types its commands.
	Containers = "docs/guides/containers.md"
	// Upgrading needs two releases. The suite runbook types its commands.
	Upgrading = "docs/upgrading.md"
	// OlderData needs the packages. scripts/release/check-packages.sh types its commands.
	OlderData = "docs/reference/older-data.md"
)

// Servers is the heading at which Running leaves the laptop.
const Servers = "\n## Three servers\n"

// ProcedurePages have the operator's procedures. Their commands name machines and need systemd, so the suite runbook types them.
var ProcedurePages = []string{
	"docs/operating.md", "docs/runbook.md", "docs/disaster.md",
	"docs/guides/keys.md", "docs/guides/restoring.md",
}

// ShellBlock finds commands and, if a text block follows, the sample of their output.
var ShellBlock = regexp.MustCompile("(?ms)^```sh\n(.*?)^```$(?:\n\n^```text\n(.*?)^```$)?")

// Pages returns the paths of the README and of all pages under docs.
func Pages(t *testing.T) []string {
	t.Helper()
	pages := []string{"README.md"}
	for _, pattern := range []string{"docs/*.md", "docs/*/*.md"} {
		found, err := fs.Glob(os.DirFS(Root()), pattern)
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, found...)
	}
	return pages
}

var (
	heading = regexp.MustCompile(`\n###? `)

	// shellCommand matches a line, with the indented lines and the "done" that continue it.
	shellCommand = regexp.MustCompile(`(?m)^\S.*(?:\n .*|\ndone$)*`)
)

// Procedures returns the commands of each section and subsection of ProcedurePages and Upgrading in their order, by its title.
// It also has the founding of Running. A loop, or a chain with &&, is one command.
func Procedures(t *testing.T) map[string][]string {
	t.Helper()
	const founding = "Founding a registry"
	found := map[string][]string{founding: commandsByTitle(t, Running)[founding]}

	for _, page := range slices.Concat(ProcedurePages, []string{Upgrading}) {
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
		for _, block := range ShellBlock.FindAllStringSubmatch(body, -1) {
			found[title] = append(found[title], shellCommand.FindAllString(block[1], -1)...)
		}
	}
	return found
}
