package root

import (
	"fmt"
	"io"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// The constant release is the version number of the newest entry in CHANGELOG.md. A build between two releases carries the next
// release's number.
const release = "0.22.0"

// The variable version holds the version that a packager has set, or "".
var version string

// Version returns the version of this binary. That is the packager's version, or else the module version that the Go toolchain
// recorded. For a build in a checkout, the module version names the commit.
func Version() string {
	if version != "" {
		return version
	}

	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" && info.Main.Version != "(devel)" {
		return info.Main.Version
	}
	return "devel"
}

func newVersionCommand(s *program.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "print the version",
		Long: `Prints the build version, the release number and the Go version. The build version is a tag, or ends
with the commit's time and hash.

docs/reference/older-data.md says how to find each release's commit. A build between releases prints the next
release's number.`,
		Example: `  dcann version
  dcann version -o json`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
		RunE:        func(*cobra.Command, []string) error { return showVersion(s) },
	}
}

// addVersionFlag makes "dcann --version" the same as "dcann version". Cobra's own flag would ignore -o json.
func addVersionFlag(root *cobra.Command, s *program.Session) {
	asked := root.Flags().Bool("version", false, "print the version")
	run := root.RunE
	root.RunE = func(c *cobra.Command, args []string) error {
		if *asked {
			return showVersion(s)
		}
		return run(c, args)
	}
}

func showVersion(s *program.Session) error {
	v := struct {
		Version string `json:"version"`
		Release string `json:"release"`
		Go      string `json:"go"`
	}{Version(), release, runtime.Version()}
	return s.Show(v, func(w io.Writer) { fmt.Fprintf(w, "dcann %s (release %s, %s)\n", v.Version, v.Release, v.Go) })
}
