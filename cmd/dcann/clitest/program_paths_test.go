package clitest

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
)

// Every path setting of every server rejects an unexpanded "~" or "$". Otherwise "data: ~/registry" would create a directory
// named "~", and the node would bootstrap a second registry in it.
func TestServersRejectPathsWithUnexpandedTildeOrVariable(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "settings.yaml")
	forms := []string{"~/d", "$HOME/d", "/srv/x${USER}/d", "~dcann/d", "/srv/$USER"}
	tried := 0

	// The function try checks that the flag f rejects a path with "~" or "$". Successive calls cycle through the forms of path
	// above, and through three ways to set the value: flag, environment variable and config file.
	try := func(words []string, f *pflag.Flag, prefix string) {
		tried++
		value := prefix + forms[tried%len(forms)]
		var text string
		var env []string
		args := slices.Concat(words, []string{"--config", file})
		switch tried % 3 {
		case 0:
			args = append(args, "--"+f.Name+"="+value)
		case 1:
			env = []string{program.EnvNamesOf(f)[0] + "=" + value}
		default:
			text = fmt.Sprintf("%s: %q\n", f.Name, value)
		}

		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var output strings.Builder
		code := run(t.Context(), args, strings.NewReader(""), io.Discard, &output, env)
		if code != program.ExitUsage || !strings.Contains(output.String(), "is not expanded") {
			t.Errorf("%v with %s %s: exit code %d, %s: expected a usage error about the unexpanded path",
				words, f.Name, value, code, &output)
		}
	}

	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		for _, below := range c.Commands() {
			visit(below)
		}
		if c.Flags().Lookup("shutdown-grace") == nil { // not a server
			return
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			// Annotations identify the flags that hold a path. Key and socket flags need a prefix before the path.
			for annotation, prefix := range map[string]string{settings.IsPath: "", settings.IsKey: "sign-1=", settings.IsSocket: "unix:"} {
				if _, ok := f.Annotations[annotation]; ok {
					try(strings.Fields(c.CommandPath())[1:], f, prefix)
				}
			}
		})
	}

	visit(root.NewCommand(&program.Session{}))
	if tried < 70 {
		t.Errorf("found %d settings with paths: expected those of ten servers", tried)
	}
}
