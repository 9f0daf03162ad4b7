//go:build e2e && linux

package runbook

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// registryBuild returns the path of the registry-only build of dcann, which lacks the applications.
func registryBuild(t *testing.T, tags ...string) string {
	return proc.DcannBinaryPath(t, append(tags, "registry")...)
}

// bothBuilds returns the path of a script that runs the applications' commands with the full build, and all others with the
// registry-only build.
func bothBuilds(t *testing.T) string {
	dir := t.TempDir()
	for name, program := range map[string]string{"whole": proc.DcannBinaryPath(t), "registry": registryBuild(t)} {
		if err := os.Symlink(filepath.Dir(program), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}

	script := filepath.Join(dir, "dcann")
	proc.Output(t, exec.Command("install", testdata("both.sh"), script))
	return script
}

func newSite(t *testing.T) *sitetest.Site {
	s := sitetest.New(t)
	s.Program = bothBuilds(t)
	return s
}

const wholeProgram = "install the whole program"

func TestRegistryOnlyBuildRecommendsFullBuildForAppCommands(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "gate.yaml"), "data: vault\nrevocations: journal\n")
	write(t, filepath.Join(dir, "gate.backup"), "dcann-gate-backup 1\n")

	for line, want := range map[string]int{
		"gate": 2, "gate backup --config gate.yaml": 2, "gate --help": 2, "-o json wallet init": 2, "strand move --to x y": 2,
		"bench members": 2, "help gate": 0, "help gate backup": 0, "help passport close": 0,
		"config check gate.yaml": 2, "backup show gate.backup": 2,
		"passport list --wallet .": 0, "passport show --wallet . --registry http://127.0.0.1:1": 2, // these suggest "dcann wallet"
	} {
		cmd := exec.Command(registryBuild(t), strings.Fields(line)...)
		cmd.Dir = dir
		if r := proc.Run(t, cmd); r.Code != want || !strings.Contains(r.Stdout+r.Stderr, wholeProgram) {
			t.Errorf("dcann %s: exit code %d, %s%s: want %d and %q", line, r.Code, r.Stdout, r.Stderr, want, wholeProgram)
		}
	}
}

// In the registry-only build, a help page points to the full build if and only if it mentions an application. No help page lists
// a command that the build lacks.
func TestRegistryOnlyBuildOmitsAppsFromHelp(t *testing.T) {
	t.Parallel()
	for topic, lacks := range map[string]bool{
		"": false, "verification": false, "serve": false, "providers": true, "holders": true, "trial": true, "passport create": true,
	} {
		help := proc.Output(t, exec.Command(registryBuild(t), strings.Fields("help "+topic)...))
		if strings.Contains(help, wholeProgram) != lacks {
			t.Errorf("dcann help %s names the whole program: %t, want %t:\n%s", topic, !lacks, lacks, help)
		}
		if row := regexp.MustCompile(`(?m)^  (gate|demo|wallet) `).FindString(help); row != "" {
			t.Errorf("dcann help %s lists %s", topic, row)
		}
	}
}
