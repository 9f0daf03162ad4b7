package scripts_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// shellBlock finds commands and, if a text block follows, the sample of their output.
	shellBlock = regexp.MustCompile("(?ms)^```sh\n(.*?)^```$(?:\n\n^```text\n(.*?)^```$)?")
	fence      = regexp.MustCompile("(?m)^```([a-z]*)$")
)

// TestReadmeCommands runs every shell block of the README, in order and in one shell, like a reader who
// copies them into a terminal. It uses the real binary, from the top of the repository. Only the addresses
// differ, so that the test does not meet a registry that already runs here. Each line of a sample must be
// printed by the commands above it, in the same order.
func TestReadmeCommands(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(filepath.Join("..", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	for i, f := range fence.FindAllStringSubmatch(string(text), -1) {
		// Commands could hide in a block without a language. So every block has to name one.
		if opening := i%2 == 0; opening && f[1] != "sh" && f[1] != "text" && f[1] != "go" && f[1] != "yaml" {
			t.Errorf("block %d of the README is of kind %q: expected sh (it is run), text, go or yaml", i/2+1, f[1])
		}
	}
	var commands strings.Builder
	commands.WriteString("exec 2>&1\nset -euo pipefail\ntrap 'kill $(jobs -p) 2>/dev/null || true; wait || true' EXIT\n")
	blocks := shellBlock.FindAllStringSubmatch(string(text), -1)
	for _, b := range blocks {
		if strings.Contains(b[1], "dcann cluster init") {
			commands.WriteString("unset DCANN_HTTP\n") // it is for the first node only
		}
		commands.WriteString(b[1] + "echo '" + endOfBlock + "'\n")
	}
	if len(blocks) < 3 || !strings.Contains(commands.String(), "dcann serve --dev") {
		t.Fatalf("the README has %d shell blocks: expected the whole quick start", len(blocks))
	}
	address := quietAddress(t)
	addresses, nodes := regexp.MustCompile(`127\.0\.0\.1:7[45]0[1-9]`), map[string]string{}
	bin := filepath.Dir(binary(t))
	printed := script(t, "..", []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"),
		"GOBIN=" + bin,
		"DCANN_PROOF_WAIT=2m",
		"TMPDIR=" + t.TempDir(),
		"DCANN_HTTP=" + address,
		"DCANN_REGISTRY=http://" + address,
	}, "bash", "-c", addresses.ReplaceAllStringFunc(strings.ReplaceAll(commands.String(), "127.0.0.1:7400", address), func(of string) string {
		if nodes[of] == "" {
			nodes[of] = quietAddress(t)
		}
		return nodes[of]
	}))
	samples := 0
	for i, output := range strings.SplitN(printed, endOfBlock+"\n", len(blocks)) {
		if sample := blocks[i][2]; sample != "" {
			samples++
			checkSample(t, sample, output, printed)
		}
	}
	if samples < 6 {
		t.Errorf("%d shell blocks of the README have a sample of their output: expected one under each step of the quick start", samples)
	}
}

const endOfBlock = "--- end of a block of the README"

// masks hide what differs from run to run. A sample may cut a long random name after eight characters.
var masks = []struct {
	found *regexp.Regexp
	shown string
}{
	{regexp.MustCompile(`[A-Za-z0-9_-]{40,}|[A-Za-z0-9_-]{8}…`), "NAME"},
	{regexp.MustCompile(`[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z`), "TIME"},
	{regexp.MustCompile(`\b[0-9]{13}\.[0-9]+`), "CURSOR"}, // how many seals come before depends on the time
	{regexp.MustCompile(`127(\.[0-9]+){3}:[0-9]+`), "ADDRESS"},
}

func masked(text string) string {
	for _, m := range masks {
		text = m.found.ReplaceAllLiteralString(text, m.shown)
	}
	return text
}

// checkSample checks that output has the lines of a sample in their order. Other lines may be between them.
// What a node logs in the background may come later, and is looked for in all that was printed. … stands for
// any text.
func checkSample(t *testing.T, sample, output, printed string) {
	t.Helper()
	rest := masked(output)
	for line := range strings.Lines(sample) {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(masked(line))), "…", ".*")
		want := regexp.MustCompile(`(?m)^\s*` + pattern + `\s*$`)
		if strings.HasPrefix(line, "time=") {
			if !want.MatchString(masked(printed)) {
				t.Errorf("README: no node logs what the sample says:\n%s", line)
			}
			continue
		}
		at := want.FindStringIndex(rest)
		if at == nil {
			t.Errorf("README: the commands do not print this line of their sample, or not in this order:\n%sThey print:\n%s", line, output)
			return
		}
		rest = rest[at[1]:]
	}
}
