//go:build e2e

package recipes

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
	"github.com/dcann/dcann/scripts/e2e/released"
)

// releasedLibraries returns a directory with the company libraries of a release. A Node.js program in that directory imports that
// release's client.
func (s *fixture) releasedLibraries(t *testing.T, release released.Release) string {
	t.Helper()
	dir := t.TempDir()
	const extract = `git archive "$2" LICENSE registry/client/js registry/client/python | tar -C "$1" -xf -
		mkdir -p "$1/node_modules/@dcann"
		ln -s "$1/registry/client/js" "$1/node_modules/@dcann/client"`
	proc.Output(t, exec.Command("bash", "-eo", "pipefail", "-c", extract, "bash", dir, string(release)))
	return dir
}

// The manual's commands must replace the installed library. They must do so even if the old package file still exists, and even
// if the old and new packages have the same version.
func TestDocumentedUpgradeReplacesInstalledLibraries(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := newProject(t)
	older := s.releasedLibraries(t, "df07847e") // release 0.18.0, which the test recognises by its missing "status" method
	release := proc.Output(t, exec.Command("node", "-p", `require("./registry/client/js/package.json").version`))
	version := "v" + strings.TrimSpace(release)
	checkout, err := filepath.Abs(".")
	check(t, err)

	t.Run("Python", func(t *testing.T) {
		builder := build(t, "scripts/release/wheel")
		s.shell(t, `/usr/bin/python3 -m venv --system-site-packages venv`)
		install := `. venv/bin/activate; export PIP_NO_INDEX=1; {` + "\n" + firstBlock(t, e2e.InstallingPage, "## The Python library\n") + `} >&2
			python -c 'import dcann; print(hasattr(dcann.Company, "status"))'`

		for _, step := range []struct{ source, version, hasStatus string }{
			{older, "v0.0.0", "False"},
			{checkout, version, "True"},
			{older, version, "False"}, // simulates an earlier build of this release
			{checkout, version, "True"},
		} {
			proc.Output(t, exec.Command(builder, step.source, step.version, s.dir))
			if got := s.shell(t, install); got != step.hasStatus {
				t.Fatalf("after the wheel %s from %s: has status is %s, want %s", step.version, step.source, got, step.hasStatus)
			}
		}
	})

	t.Run("JavaScript", func(t *testing.T) {
		install := `export npm_config_audit=false npm_config_update_notifier=false; {` + "\n" +
			firstBlock(t, e2e.InstallingPage, "## The JavaScript client\n") + `} >&2
			node --input-type=module -e 'import { Company } from "@dcann/client/company"; console.log("status" in Company.prototype)'`
		s.shell(t, `echo '{}' > package.json`)

		for _, step := range []struct{ source, hasStatus string }{{older, "false"}, {checkout, "true"}} {
			npm(t, filepath.Join(step.source, "registry", "client", "js"), "pack", "--ignore-scripts", "--pack-destination", s.dir)
			if got := s.shell(t, install); got != step.hasStatus {
				t.Fatalf("after the tarball from %s: has status is %s, want %s", step.source, got, step.hasStatus)
			}
		}
	})
}
