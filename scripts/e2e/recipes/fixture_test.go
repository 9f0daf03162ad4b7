//go:build e2e

package recipes

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

const (
	suite           = "scripts/e2e/recipes"
	resolverAddress = "127.0.0.1:7506" // as written in jwtPage
	appAddress      = "localhost:3000" // as written in companyPage

	companyPage = "docs/resolving.md"
	jwtPage     = "docs/reference/jwt.md"
)

func TestMain(m *testing.M) { e2e.Main(m) }

// fixture is a company's project outside the checkout, and the servers that the manual starts.
type fixture struct {
	dir       string            // holds docs/recipes, testdata and the installed client
	recipes   string            // the checkout that docs/recipes is copied from
	libraries string            // the checkout that the libraries are installed from
	compilers map[string]string // paths of tsc, keyed by TypeScript version
	variables map[string]string // the shell variables that the manual's commands have set
	prefix    []string          // a command prefix that enters the fixture's namespaces, if any
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	s := newProject(t)
	s.install(t)
	s.startServers(t)
	return s
}

// newProject returns a project without our client, and starts no server. Third-party packages are linked into the parent
// directory, where Node.js finds them and npm does not prune them.
func newProject(t *testing.T) *fixture {
	t.Helper()
	return newProjectFrom(t, e2e.RepoRoot(), e2e.RepoRoot())
}

// newProjectFrom is like newProject, but takes the recipes and the libraries from the given checkouts.
func newProjectFrom(t *testing.T, recipes, libraries string) *fixture {
	t.Helper()
	s := &fixture{dir: filepath.Join(t.TempDir(), "project"), recipes: recipes, libraries: libraries}
	check(t, os.CopyFS(s.dir, os.DirFS(suite+"/testdata")))
	check(t, os.CopyFS(s.dir, os.DirFS(recipes+"/docs/recipes")))

	modules, err := filepath.Abs(suite + "/node_modules")
	check(t, err)
	if _, err := os.Stat(filepath.Join(modules, ".package-lock.json")); err != nil {
		npm(t, suite, "ci", "--ignore-scripts")
	}
	check(t, os.Symlink(modules, filepath.Join(s.dir, "..", "node_modules")))
	return s
}

// The method install packs our JavaScript client, and installs the tarball in the project.
func (s *fixture) install(t *testing.T) {
	t.Helper()

	// "npm pack" writes into the package's directory, so pack a copy.
	source := t.TempDir()
	const copyClient = `tar -C "$2" -cf - --exclude node_modules LICENSE registry/client/js | tar -C "$1" -xf -`
	proc.Output(t, exec.Command("bash", "-o", "pipefail", "-c", copyClient, "bash", source, s.libraries))
	client := filepath.Join(source, "registry", "client", "js")
	npm(t, client, "ci", "--ignore-scripts")
	npm(t, client, "pack", "--pack-destination", s.dir)

	check(t, os.WriteFile(filepath.Join(s.dir, "package.json"), []byte(`{"type": "module"}`), 0o600))
	tarballs, err := filepath.Glob(filepath.Join(s.dir, "dcann-client-*.tgz"))
	check(t, err)
	npm(t, s.dir, append([]string{"install"}, tarballs...)...)

	s.compilers = map[string]string{
		"TypeScript 5": filepath.Join(s.dir, "..", "node_modules", ".bin", "tsc"),
		"TypeScript 7": filepath.Join(client, "node_modules", ".bin", "tsc"),
	}
}

// startServers starts the demo and a resolver, with the manual's commands.
func (s *fixture) startServers(t *testing.T) {
	t.Helper()
	commands := firstBlock(t, companyPage, "") + firstBlock(t, companyPage, "## Resolve\n") + firstBlock(t, jwtPage, "## How long")
	app := strings.Replace(testkit.FreeAddressOn(t, "127.0.0.1"), "127.0.0.1", "localhost", 1)
	s.startShell(t, strings.NewReplacer(resolverAddress, testkit.FreeAddress(t), appAddress, app).Replace(commands))
}

// firstBlock returns the first shell block after a heading.
func firstBlock(t *testing.T, page, heading string) string {
	t.Helper()
	_, section, _ := strings.Cut(e2e.ReadFile(t, page), heading)
	block := e2e.ShellBlockPattern.FindStringSubmatch(section)
	if block == nil {
		t.Fatalf("%s has no commands after %q", page, heading)
	}
	return block[1]
}

// startShell runs commands in a shell, and saves its variables in s.variables. Servers that the commands start run until the test
// ends.
func (s *fixture) startShell(t *testing.T, commands string) {
	t.Helper()

	// "bash -a" exports every variable. The shell saves them to a file, and then waits, which keeps its servers running.
	saved := filepath.Join(s.dir, "variables.json")
	const save = `node -p 'JSON.stringify(process.env)' > "$1"; wait`
	shell := s.command("bash", "-aeuo", "pipefail", "-c", commands+save, "bash", saved)
	shell.Env = append(os.Environ(),
		"project="+s.dir,
		"PATH="+filepath.Dir(proc.DcannBinaryPath(t))+":"+os.Getenv("PATH"),
		"TMPDIR="+t.TempDir(),
		"XDG_DATA_HOME="+t.TempDir(),
		"DCANN_PROOF_WAIT=2m",
	)

	check(t, proc.Start(t, shell).AwaitCondition(t.Context(), func() error {
		text, err := os.ReadFile(saved)
		if err != nil {
			return err
		}
		return json.Unmarshal(text, &s.variables)
	}))
}

// command returns a command that runs in the project directory, with RESOLVER set to the resolver's URL.
func (s *fixture) command(name string, args ...string) *exec.Cmd {
	words := slices.Concat(s.prefix, []string{name}, args)
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "RESOLVER="+s.variables["RESOLVER"])
	return cmd
}

// The method shell runs commands with s.variables in the environment, and returns their output. The remaining arguments become
// $1, $2 and so on.
func (s *fixture) shell(t *testing.T, commands string, args ...string) string {
	t.Helper()
	return strings.TrimSpace(proc.Output(t, s.shellCommand(commands, args...)))
}

func (s *fixture) shellCommand(commands string, args ...string) *exec.Cmd {
	cmd := s.command("bash", append([]string{"-euc", commands, "bash"}, args...)...)
	for name, value := range s.variables {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	cmd.Env = append(cmd.Env, "DCANN_RETRY=2m", "DCANN_TIMEOUT=2m")
	return cmd
}

// build compiles the Go program in dir, which may belong to a separate module, and returns the binary's path.
func build(t *testing.T, dir string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "program")
	proc.Output(t, exec.Command("go", "build", "-C", dir, "-o", program, "."))
	return program
}

func npm(t *testing.T, dir string, args ...string) {
	t.Helper()
	quiet := []string{"--prefer-offline", "--no-audit", "--no-fund", "--no-update-notifier", "--loglevel=error"}
	cmd := exec.Command(testkit.ToolPath(t, "npm"), append(args, quiet...)...)
	cmd.Dir = dir
	proc.Output(t, cmd)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
