//go:build e2e

package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// defaultAddress is the address that a node listens on, and a client connects to, by default.
const defaultAddress = "127.0.0.1:7400"

// enterProject changes to a new Node.js project directory that contains our client and the recipes. Its parent directory provides
// the other npm packages.
const enterProject = `cd "$(mktemp -d)"
mkdir -p project/node_modules/@dcann
ln -s "$OLDPWD/scripts/e2e/recipes/node_modules" .
ln -s "$OLDPWD/registry/client/js" project/node_modules/@dcann/client
cp "$OLDPWD"/docs/recipes/*.mjs project
cd project
`

const endOfBlock = "--- end of a block"

var (
	// sourceBlock matches a Go, JavaScript or Python code block whose first line is a comment with the file's name.
	sourceBlock = regexp.MustCompile("(?ms)^```(?:go|js|python)\n((?://|#) (\\w+\\.(?:go|mjs|py))\n.*?)^```$")

	// npmInstall matches the sentence that sets up a Node.js project, even if it is wrapped across lines.
	npmInstall = regexp.MustCompile("run\\s+`npm install (jose`|\\./dcann-client)")

	pageAddress = regexp.MustCompile(`(127\.0\.0\.1|localhost):[0-9]{4}\b`)
	devNode     = regexp.MustCompile(`(?m)dcann serve --dev .*$`)
)

// TestPages runs the shell blocks of each page of the manual, like a reader who copies them into a terminal. The blocks run in
// order, in one shell, from the top of the repository, with the real binary. Only the addresses are changed, so that the test
// does not reach a registry that is already running on this machine. Each block must print the lines of the sample output below
// it, in the same order. README.md in this directory says how to write a page.
func TestPages(t *testing.T) { typePages(t, bash) }

// TestGuidesWorkInZsh repeats TestPages in zsh, the default shell of macOS.
func TestGuidesWorkInZsh(t *testing.T) {
	testkit.SkipIfShort(t)
	typePages(t, zsh)
}

// firstPages lists the pages that are tested even with -short.
var firstPages = []string{"tutorial", "running", "endpoints", "resolving", "companies", "holders"}

// typedElsewhere lists the pages that TestPages skips, because they have a test or a suite of their own.
var typedElsewhere = slices.Concat(e2e.ProcedurePages,
	[]string{e2e.UpgradingPage, e2e.OlderDataPage, e2e.InstallingPage, e2e.UnitsPage, e2e.ContainersPage, e2e.FirstDayPage, e2e.BackupsPage})

func typePages(t *testing.T, run shell) {
	t.Parallel()
	typed := 0
	for _, page := range e2e.DocPagePaths(t) {
		text := e2e.ReadFile(t, page)
		if page == e2e.RunningPage {
			text, _, _ = strings.Cut(text, e2e.ThreeServersHeading)
		}

		if !slices.Contains(typedElsewhere, page) && e2e.ShellBlockPattern.MatchString(text) {
			typed++
			name := strings.TrimSuffix(filepath.Base(page), ".md")
			t.Run(name, func(t *testing.T) {
				if !slices.Contains(firstPages, name) {
					testkit.SkipIfShort(t)
				}
				t.Parallel()
				if strings.Contains(text, "dcann coalition publish") {
					testkit.SleepIfMonthEndsWithin(e2e.Timeout) // a coalition publishes automatically at month end
				}
				typePage(t, run, withFixture(t, name, withExtraCommands(t, name, text)))
			})
		}
	}

	if typed < 8 {
		t.Errorf("%d pages have shell blocks, want at least 8", typed)
	}
}

// Backups do not include the root zone, so the guide's steps for changing the zone must leave a copy in the laptop's directory D.
func TestFederationGuideBacksUpRootZone(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	_, section, _ := strings.Cut(e2e.ReadFile(t, "docs/guides/federation.md"), "## Changing the zone")
	section, _, _ = strings.Cut(section, "\n## ")
	typePage(t, bash, withFixture(t, "federation", section+"\n```sh\ndiff -r /var/lib/dcann-zone-public D/zone\n```\n"))
}

// TestCommandsInDcannHelpTrialWork runs the indented lines of "dcann help trial". They must print the sample file {"shoes":38}.
func TestCommandsInDcannHelpTrialWork(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	page := e2e.Run(t, "", nil, proc.DcannBinaryPath(t), "help", "trial")
	lines := regexp.MustCompile(`(?m)^  .*\n`).FindAllString(page, -1)
	typePage(t, bash, "```sh\ncd \"$(mktemp -d)\"\n"+strings.Join(lines, "")+"```\n\n```text\n{\"shoes\":38}\n```\n")
}

// TestCommandsInDcannHelpOperatorsWork runs the indented lines of "dcann help operators", once as written and once for a real
// country. The test passes "--yes" instead of answering prompts.
func TestCommandsInDcannHelpOperatorsWork(t *testing.T) {
	t.Parallel()
	page := e2e.Run(t, "", nil, proc.DcannBinaryPath(t), "help", "operators")
	commands := strings.Join(regexp.MustCompile(`(?m)^  .*\n`).FindAllString(page, -1), "")

	const apply = `export DCANN_RETRY=60s
dcann key new --out shop.pem
org=$(dcann org create --rotation shop.pem --name "Corner Shop" --role company)
`
	for country, identity := range map[string]string{"xa": "", "fr": "--identity D/backup-key.txt"} {
		t.Run(country, func(t *testing.T) {
			t.Parallel()
			typed := strings.NewReplacer("--country xa", "--country "+country, "dcann org queue", apply+"dcann org queue",
				`"$org"`, `--yes "$org"`).Replace(commands)
			verify := "dcann org list --status suspended\n" +
				"dcann restore --rehearse scratch --trust D/trust.txt " + identity + " registry.backup\n" +
				"dcann cluster status --config D/n2/node.yaml\n"
			sample := "…Corner Shop…\nthe test restore passed…\nlast backup: … ago, by n1\n"
			typePage(t, bash, "```sh\ncd \"$(mktemp -d)\"\n"+typed+"```\n\n```sh\n"+verify+"```\n\n```text\n"+sample+"```\n")
		})
	}
}

// TestDemoBehavesAsReadmeDescribes follows the links at the end of the demo's output. The first link must show Alice's passport.
// Two other links must show a node's home page and its API reference. The curl command and its response must match the README. No
// secret may be printed.
func TestDemoBehavesAsReadmeDescribes(t *testing.T) {
	t.Parallel()
	shown := regexp.MustCompile("(?ms)^```text\n(\\$ curl .*?)^```$").FindStringSubmatch(e2e.ReadFile(t, "README.md"))
	if shown == nil {
		t.Fatal("README.md shows no curl command")
	}

	const commands = `cd "$(mktemp -d)"
touch printed
dcann demo --data demo --http 127.0.0.1:0 >> printed &
until grep -q /v1/records/ printed; do kill -0 $!; sleep 0.2; done
sed -n '/keeps running/,$p' printed | grep http > links
grep -q "^Start here: look up Alice's passport" printed
grep -q '^   shop .*needs a passkey' printed
test "$(grep -ciE '(start|begin) here' printed)" = 1
. demo/env
test "$(grep -cF -e "$CONNECTOR_SECRET" -e "$CONNECTOR_WEBHOOK_SECRET" printed)" = 0
grep -qF "$orders" printed
curl -sf $(awk '/^   node +http/ { print $2 }' printed) > home.html
grep -q 'DCANN registry for XZ' home.html
curl -sf $(awk '/^   API +http/ { print $2 }' printed) > reference.html
grep -q 'API reference' reference.html
curl -sf $(head -n 1 links) > explorer.html
grep -q "$alice" explorer.html
grep -q 'Vault Two' explorer.html
lookup=$(sed -n 2p links)
echo '$' $lookup
$lookup
echo
`

	// The README shows the response indented and trimmed, but the real response is one line. Replace the README's white space
	// with the wildcard "…", so that the real response may have more members there.
	command, response, _ := strings.Cut(shown[1], "\n")
	response = strings.NewReplacer(`": `, `":`, "}]", "} ]").Replace(response)
	sample := command + "\n" + strings.Join(strings.Fields(response), "…") + "\n"
	sample = strings.ReplaceAll(sample, "127.0.0.1:…", "127.0.0.1:1")
	sample = strings.ReplaceAll(sample, "localhost:…", "localhost:1")
	typePage(t, bash, "```sh\n"+commands+"```\n\n```text\n"+sample+"```\n")
}

// typePage runs a page's shell blocks in one shell, and compares each block's output with the sample below it.
func typePage(t *testing.T, run shell, text string) {
	t.Helper()
	// Write each source file to disk at the point where the page shows it, as a reader would.
	text = sourceBlock.ReplaceAllString(text, "```sh\ncat > $2 <<'END-OF-FILE'\n${1}END-OF-FILE\n```")
	blocks := e2e.ShellBlockPattern.FindAllStringSubmatch(text, -1)

	// Join the blocks into one script, which prints a separator after each block so that the output can be split again.
	var commands strings.Builder
	if npmInstall.MatchString(text) {
		commands.WriteString(enterProject)
	}

	for _, b := range blocks {
		commands.WriteString("export DCANN_REGISTRY=${DCANN_REGISTRY:-http://" + defaultAddress + "}\n")
		commands.WriteString(b[1] + "echo '" + endOfBlock + "'\n")
	}

	installed := t.TempDir() // "go install" must not replace the program that other tests are running
	printed := run(t, []string{
		"PATH=" + installed + ":" + filepath.Dir(proc.DcannBinaryPath(t)) + ":" + os.Getenv("PATH"),
		"GOBIN=" + installed,
		"TMPDIR=" + t.TempDir(),
		"XDG_DATA_HOME=" + t.TempDir(),
		"DCANN_PROOF_WAIT=2m",
		"DCANN_REGISTRY=",
	}, strings.ReplaceAll(withFreeAddresses(t, commands.String()), " ~/", " "+t.TempDir()+"/"))

	for i, output := range strings.SplitN(printed, endOfBlock+"\n", len(blocks)) {
		output = strings.Replace(output, endOfBlock, "", 1) // the last block still has its separator, possibly mid-line
		checkSample(t, blocks[i][2], output, printed)
	}
}

// withFreeAddresses replaces each loopback address with a free one, including the default address of "dcann serve --dev".
func withFreeAddresses(t *testing.T, commands string) string {
	t.Helper()
	commands = devNode.ReplaceAllStringFunc(commands, func(line string) string {
		if strings.Contains(line, "--http") {
			return line
		}
		return strings.Replace(line, "--dev", "--dev --http "+defaultAddress, 1)
	})

	free := map[string]string{}
	return pageAddress.ReplaceAllStringFunc(commands, func(address string) string {
		host, port, _ := strings.Cut(address, ":")
		named := strings.Contains(commands, "localhost:"+port) // the host name "localhost" must stay, so only the port can change
		if free[port] == "" && named {
			free[port] = testkit.FreeAddressOn(t, "127.0.0.1")
		} else if free[port] == "" {
			free[port] = testkit.FreeAddress(t)
		}
		if named {
			return strings.Replace(free[port], "127.0.0.1", host, 1)
		}
		return free[port]
	})
}

// masks replace the values that differ between runs. A sample may abbreviate a long random name to eight characters.
var masks = []struct {
	found *regexp.Regexp
	shown string
}{
	{regexp.MustCompile(`[A-Za-z0-9_-]{40,}|[A-Za-z0-9_-]{8}…`), "NAME"},
	{regexp.MustCompile(`[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z`), "TIME"},
	{regexp.MustCompile(`\b[0-9]{13}\.[0-9]+`), "CURSOR"}, // a cursor depends on the number of earlier seals, which varies with timing
	{regexp.MustCompile(`(127(\.[0-9]+){3}|localhost):[0-9]+`), "ADDRESS"},
}

func masked(text string) string {
	for _, m := range masks {
		text = m.found.ReplaceAllLiteralString(text, m.shown)
	}
	return text
}

// checkSample checks that a block's output contains the sample's lines in order. Other lines may come between them. A node's log
// lines may appear after the block has ended, so checkSample looks for log lines in the whole page's output ("printed"). In a
// sample, "…" matches any text.
func checkSample(t *testing.T, sample, output, printed string) {
	t.Helper()
	rest := masked(output)
	for line := range strings.Lines(sample) {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(masked(line))), "…", ".*")
		want := regexp.MustCompile(`(?m)^\s*` + pattern + `\s*$`)
		if strings.HasPrefix(line, "time=") {
			if !want.MatchString(masked(printed)) {
				t.Errorf("no node logs what the sample says:\n%s", line)
			}
			continue
		}

		at := want.FindStringIndex(rest)
		if at == nil {
			t.Errorf("the commands do not print this line of their sample, or not in this order:\n%sThey print:\n%s", line, output)
			return
		}
		rest = rest[at[1]:]
	}
}
