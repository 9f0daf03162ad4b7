package repocheck

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/scripts/e2e"
)

// Each runbook command must begin with dcann or with a tool that every laptop has, so that it can be run as written.
func TestRunbookUsesOnlyStandardCommands(t *testing.T) {
	t.Parallel()
	allowed := []string{"dcann", "ssh", "scp", "for", "grep", "mkdir", "printf", "curl"}
	for title, commands := range e2e.DocumentedCommandsBySection(t) {
		for _, command := range commands {
			program, _, _ := strings.Cut(command, " ")
			if !slices.Contains(allowed, program) {
				t.Errorf("%s: got %q, want a command that begins with one of %v", title, command, allowed)
			}
		}
	}
}

// This test looks for commands that would pass in scripts/e2e/runbook, but are wrong on a real server.
func TestRunbookCommandsAreSafeOnProductionServers(t *testing.T) {
	t.Parallel()
	mistakes := map[string]*regexp.Regexp{
		"uses the laptop's copy of a node's settings":   regexp.MustCompile(`--config [A-Z]/`),
		"deletes files in place of cluster reset":       regexp.MustCompile(`\brm `),
		"writes a node's data as root, without runuser": regexp.MustCompile(`example dcann (restore|cluster (reset|recover))`),
	}

	for title, commands := range e2e.DocumentedCommandsBySection(t) {
		for mistake, pattern := range mistakes {
			if i := slices.IndexFunc(commands, pattern.MatchString); i >= 0 {
				t.Errorf("%s: %q %s", title, commands[i], mistake)
			}
		}
	}
}

// TestRestoreOntoNewServersNeedsFewCommands counts the commands that an operator types. Each line of a loop counts once.
func TestRestoreOntoNewServersNeedsFewCommands(t *testing.T) {
	t.Parallel()
	sections := []string{
		"Set up new servers", "Restoring from a bucket", "Start the nodes", "Before you reopen", "The new log", "Checking the result",
	}
	page := e2e.ReadFile(t, "docs/disaster.md")
	procedures := e2e.DocumentedCommandsBySection(t)
	loopSyntax := regexp.MustCompile(`^for [^;]*; do|^done$`)

	count := 0
	for _, title := range sections {
		if !strings.Contains(page, "# "+title+"\n") || len(procedures[title]) == 0 {
			t.Errorf("docs/disaster.md has no commands under %q", title)
		}
		for line := range strings.SplitSeq(strings.Join(procedures[title], "\n"), "\n") {
			if loopSyntax.ReplaceAllString(line, "") != "" && !strings.HasSuffix(line, `\`) {
				count += 1 + strings.Count(line, " && ")
			}
		}
	}

	if count > 17 || !strings.Contains(page, fmt.Sprintf("takes %d commands", count)) {
		t.Errorf("the restore takes %d commands: expected at most 17, and that the page says how many", count)
	}
}

// Every section of docs/runbook.md must be linked from an alert. This rule keeps procedures for planned work out of the runbook.
// No section may be renamed, because the alert rules of past releases link to the sections.
// TestCodeRefersOnlyToExistingManualPages checks the links.
func TestEveryRunbookSectionIsLinkedFromAnAlert(t *testing.T) {
	t.Parallel()
	linked := firstGroups(`runbook\.md#(\S+)`, e2e.ReadFile(t, "docs/deploy/rules.yaml"))
	for _, title := range firstGroups(`(?m)^## (.*)$`, e2e.ReadFile(t, "docs/runbook.md")) {
		if !slices.Contains(linked, anchorOf(title)) {
			t.Errorf("docs/runbook.md: no alert links to the section %q", title)
		}
	}
}
