package scripts_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// runbook is the page with the operator's procedures. Its commands name machines and need systemd, so
// TestProcedures types them, and not TestPages.
const runbook = "docs/runbook.md"

// sections returns the procedures of the runbook, and the commands of each in their order.
func sections(t *testing.T) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	for _, section := range strings.Split(readDocument(t, runbook), "\n## ")[1:] {
		title, body, _ := strings.Cut(section, "\n")
		for _, block := range shellBlock.FindAllStringSubmatch(body, -1) {
			found[title] = append(found[title], strings.Split(strings.TrimSpace(block[1]), "\n")...)
		}
	}
	return found
}

var (
	onMachine = regexp.MustCompile(` # on (\w+)$`)
	systemctl = regexp.MustCompile(`^systemctl (start --no-block|stop|restart) dcann$`)
)

// TestGuideIsTyped: the shell blocks of the guide hold only dcann, systemctl on a named machine, and tools
// that every machine has. So they can be typed as they stand.
func TestGuideIsTyped(t *testing.T) {
	t.Parallel()
	may := []string{"dcann", "systemctl", "until", "install", "rm", "mv", "sed", "printf", "curl"}
	for title, lines := range sections(t) {
		for _, line := range lines {
			first, _, _ := strings.Cut(line, " ")
			if !slices.Contains(may, first) || strings.HasSuffix(line, `\`) {
				t.Errorf("%s: %q: expected one line that begins with one of %v", title, line, may)
			}
			if first == "systemctl" && !systemctl.MatchString(onMachine.ReplaceAllString(line, "")) || first == "systemctl" && !onMachine.MatchString(line) {
				t.Errorf("%s: %q: expected systemctl stop or restart dcann # on NAME, or start --no-block", title, line)
			}
		}
	}
}
