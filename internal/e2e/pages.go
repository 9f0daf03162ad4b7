package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The pages whose commands the suite manual cannot type.
const (
	// FirstDay needs a release and systemd. scripts/release/check-first-day.sh types its commands.
	FirstDay = "docs/first-day.md"
	// Installing needs a release and root. scripts/release/check.sh types its commands.
	Installing = "docs/installing.md"
	// Backups needs three servers and a bucket. TestBackupsPage types its commands.
	Backups = "docs/backups.md"
	// Containers needs a release and a container engine. The suite containers types its commands.
	Containers = "docs/containers.md"
	// Runbook has the operator's procedures. Its commands name machines and need systemd, so the suite runbook types them.
	Runbook = "docs/runbook.md"
	// Disaster has further procedures, in the same form.
	Disaster = "docs/disaster.md"
	// Upgrading needs two releases. The suite runbook types the usual upgrade, and scripts/release/check.sh the rest.
	Upgrading = "docs/upgrading.md"
)

// ShellBlock finds commands and, if a text block follows, the sample of their output.
var ShellBlock = regexp.MustCompile("(?ms)^```sh\n(.*?)^```$(?:\n\n^```text\n(.*?)^```$)?")

// Pages returns the paths of the README and of all pages under docs.
func Pages(t *testing.T) []string {
	t.Helper()
	files, err := os.ReadDir(filepath.Join(Root(), "docs"))
	if err != nil {
		t.Fatal(err)
	}

	pages := []string{"README.md"}
	for _, f := range files {
		if filepath.Ext(f.Name()) == ".md" {
			pages = append(pages, "docs/"+f.Name())
		}
	}
	return pages
}

// The forms in which the runbook names a machine, and controls its service.
var (
	OnMachine = regexp.MustCompile(` # on (\w+)$`)
	Systemctl = regexp.MustCompile(`^systemctl (start --no-block|stop|restart) dcann$`)
)

// Procedures returns the commands of each section of Runbook and Disaster in their order, by the section's title.
func Procedures(t *testing.T) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	for _, section := range strings.Split(ReadFile(t, Runbook)+ReadFile(t, Disaster), "\n## ")[1:] {
		title, body, _ := strings.Cut(section, "\n")
		for _, block := range ShellBlock.FindAllStringSubmatch(body, -1) {
			found[title] = append(found[title], strings.Split(strings.TrimSpace(block[1]), "\n")...)
		}
	}
	return found
}
