package e2e

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// The pages whose commands the suite manual cannot type.
const (
	// FirstDay needs a release and systemd. scripts/release/check-first-day.sh types its commands.
	FirstDay = "docs/guides/first-day.md"
	// Installing needs a release and root. scripts/release/check.sh types its commands.
	Installing = "docs/installing.md"
	// Backups needs three servers and a bucket. TestBackupsPage types its commands.
	Backups = "docs/backups.md"
	// Containers needs a release and a container engine. The suite containers types its commands.
	Containers = "docs/guides/containers.md"
	// Runbook has the operator's procedures. Its commands name machines and need systemd, so the suite runbook types them.
	Runbook = "docs/runbook.md"
	// Disaster has further procedures, in the same form.
	Disaster = "docs/disaster.md"
	// Upgrading needs two releases. The suite runbook types the usual upgrade, the suite containers the new container files,
	// and scripts/release/check.sh the rest.
	Upgrading = "docs/upgrading.md"
)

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

// Procedures returns the commands of each section and subsection of Runbook and Disaster in their order, by its title.
// It also has the first section of Upgrading. A loop, or a chain with &&, is one command.
func Procedures(t *testing.T) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	sections := heading.Split(ReadFile(t, Runbook)+ReadFile(t, Disaster), -1)[1:]
	sections = append(sections, heading.Split(ReadFile(t, Upgrading), -1)[1])

	for _, section := range sections {
		title, body, _ := strings.Cut(section, "\n")
		for _, block := range ShellBlock.FindAllStringSubmatch(body, -1) {
			found[title] = append(found[title], shellCommand.FindAllString(block[1], -1)...)
		}
	}
	return found
}
