package clitest

import (
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	checkSeries = regexp.MustCompile(`(?m)^dcann_check\{level="(\w+)",name="([\w-]+)"\} [01]$`)
	checksRow   = regexp.MustCompile(`(?m)^\| ([a-z, ]+) \|(.*)\|(.*)\|$`)
	checkName   = regexp.MustCompile("`([a-z-]+)`")
)

// TestChecksTable compares the manual's list of a node's checks with the node's metrics. TestChecksOfEveryServerAreDocumented
// covers the other servers.
func TestChecksTable(t *testing.T) {
	t.Parallel()
	address, _ := devNode(t)
	expectChecksInManual(t, "node", address)
}

// expectChecksInManual compares the checks that the manual lists for a server with those in the metrics at the given address.
func expectChecksInManual(t *testing.T, server, address string) {
	page, err := os.ReadFile("../../../docs/guides/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.Get(address + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	metrics, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}

	listed := map[string][]string{} // by level
	_, table, _ := strings.Cut(string(page), "\n### Checks\n")
	table, _, _ = strings.Cut(table, "\n#")
	for _, cells := range checksRow.FindAllStringSubmatch(table, -1) {
		if cells[1] != "all" && !slices.Contains(strings.Split(cells[1], ", "), server) {
			continue
		}
		for level, cell := range map[string]string{"fail": cells[2], "warn": cells[3]} {
			listed[level] = append(listed[level], checkName.FindAllString(cell, -1)...)
		}
	}

	missing := map[string][]string{}
	for _, check := range checkSeries.FindAllStringSubmatch(string(metrics), -1) {
		level, quoted := check[1], "`"+check[2]+"`"
		if i := slices.Index(listed[level], quoted); i >= 0 {
			listed[level] = slices.Delete(listed[level], i, i+1)
		} else if level != "note" {
			missing[level] = append(missing[level], quoted)
		}
	}

	if len(missing) > 0 {
		t.Errorf("the table of checks in docs/guides/monitoring.md lacks this row, or these names in the server's row:\n"+
			"| %s | %s | %s |", server, strings.Join(missing["fail"], "; "), strings.Join(missing["warn"], ", "))
	}
	if stale := append(listed["fail"], listed["warn"]...); len(stale) > 0 {
		t.Errorf("docs/guides/monitoring.md lists checks that the %s does not have: %s", server, stale)
	}
}
