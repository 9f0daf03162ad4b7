//go:build e2e

package recipes

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

const (
	suite           = "internal/e2e/recipes"
	resolverAddress = "127.0.0.1:7506" // on the page
)

// programBlock finds a program whose first line is its name.
var programBlock = regexp.MustCompile("(?ms)^```(?:js|python|go)\n((?://|#) ([\\w.-]+)\n.*?)^```$")

func TestMain(m *testing.M) { e2e.Main(m) }

// scene is a company's project outside the checkout, and the servers that the page starts.
type scene struct {
	dir       string            // has the page's programs, those of testdata, and the installed client
	compilers map[string]string // the paths of tsc, by a name for its version
	variables map[string]string // of the shell in which the page was typed
}

func newScene(t *testing.T) *scene {
	t.Helper()
	page := e2e.ReadFile(t, "docs/resolving.md")

	s := &scene{dir: filepath.Join(t.TempDir(), "project")}
	check(t, os.CopyFS(s.dir, os.DirFS(suite+"/testdata")))
	for _, block := range programBlock.FindAllStringSubmatch(page, -1) {
		check(t, os.WriteFile(filepath.Join(s.dir, block[2]), []byte(block[1]), 0o600))
	}

	s.install(t)
	s.typeCommands(t, page)
	return s
}

// install gives the project the client's tarball. The other packages are linked into the directory above it, where npm leaves
// them alone and Node.js finds them.
func (s *scene) install(t *testing.T) {
	t.Helper()
	libraries, err := filepath.Abs(suite + "/node_modules")
	check(t, err)
	if _, err := os.Stat(filepath.Join(libraries, ".package-lock.json")); err != nil {
		npm(t, suite, "ci", "--ignore-scripts")
	}
	check(t, os.Symlink(libraries, filepath.Join(s.dir, "..", "node_modules")))

	// Packing writes into the package's directory, so it gets a copy.
	source := t.TempDir()
	const copyClient = `tar -cf - --exclude node_modules LICENSE registry/client/js | tar -C "$1" -xf -`
	proc.Output(t, exec.Command("bash", "-o", "pipefail", "-c", copyClient, "bash", source))
	client := filepath.Join(source, "registry", "client", "js")
	npm(t, client, "ci", "--ignore-scripts")
	npm(t, client, "pack", "--pack-destination", s.dir)

	check(t, os.WriteFile(filepath.Join(s.dir, "package.json"), []byte(`{"type": "module"}`), 0o600))
	tarballs, err := filepath.Glob(filepath.Join(s.dir, "dcann-client-*.tgz"))
	check(t, err)
	npm(t, s.dir, append([]string{"install"}, tarballs...)...)

	s.compilers = map[string]string{
		"TypeScript 5": filepath.Join(libraries, ".bin", "tsc"),
		"TypeScript 7": filepath.Join(client, "node_modules", ".bin", "tsc"),
	}
}

// typeCommands runs the page's shell blocks up to the command that stops the servers.
func (s *scene) typeCommands(t *testing.T, page string) {
	t.Helper()
	var typed strings.Builder
	for _, block := range e2e.ShellBlock.FindAllStringSubmatch(page, -1) {
		typed.WriteString(block[1])
	}
	commands, _, _ := strings.Cut(typed.String(), "kill $(jobs")
	commands = strings.ReplaceAll(commands, resolverAddress, testkit.Address(t))

	saved := filepath.Join(s.dir, "variables.json")
	const save = `node -p 'JSON.stringify(process.env)' > "$1"; wait`
	shell := exec.Command("bash", "-aeuo", "pipefail", "-c", commands+save, "bash", saved)
	shell.Env = append(os.Environ(),
		"PATH="+filepath.Dir(proc.Binary(t))+":"+os.Getenv("PATH"),
		"TMPDIR="+t.TempDir(),
		"XDG_DATA_HOME="+t.TempDir(),
		"DCANN_PROOF_WAIT=2m",
	)

	check(t, proc.Start(t, shell).Await(t.Context(), func() error {
		text, err := os.ReadFile(saved)
		if err != nil {
			return err
		}
		return json.Unmarshal(text, &s.variables)
	}))
}

// command returns a command that runs in the project, and knows the address of the resolver.
func (s *scene) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "RESOLVER="+s.variables["RESOLVER"])
	return cmd
}

func npm(t *testing.T, dir string, args ...string) {
	t.Helper()
	quiet := []string{"--prefer-offline", "--no-audit", "--no-fund", "--no-update-notifier", "--loglevel=error"}
	cmd := exec.Command(testkit.Tool(t, "npm"), append(args, quiet...)...)
	cmd.Dir = dir
	proc.Output(t, cmd)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
