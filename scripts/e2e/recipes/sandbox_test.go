//go:build e2e

package recipes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// "dcann demo" writes its settings to the shell file "env". After the demo is killed, that file must be gone, and sourcing a copy
// of it must fail. The second round checks that a new demo can reuse the directory.
func TestKilledDemoLeavesNoUsableEnvFile(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	data := filepath.Join(t.TempDir(), "demo")
	env := filepath.Join(data, "env")
	copied := filepath.Join(t.TempDir(), "env") // the copy simulates other platforms, where the file "env" is a plain file

	for range 2 {
		demo := proc.Start(t, exec.Command(proc.DcannBinaryPath(t), "demo", "--no-story", "--data", data, "--http", "127.0.0.1:0"))
		check(t, demo.AwaitCondition(t.Context(), func() error {
			_, err := os.Stat(env)
			return err
		}))
		proc.Output(t, exec.Command("sh", "-ec", `. "$1"; cp "$1" "$2"; curl -sf "$RESOLVER/v1/records/$customer"`, "sh", env, copied))
		demo.SignalAndWait(os.Kill)

		for _, file := range []string{env, env + ".json"} {
			if _, err := os.Stat(file); err == nil {
				t.Fatalf("%s of a killed demo still exists", file)
			}
		}
		got := proc.Run(t, exec.Command("sh", "-c", `. "$1"`, "sh", copied))
		if got.Code == 0 || !strings.Contains(got.Stderr, "has ended") {
			t.Errorf("reading a copy of env: exit code %d, %q: want a failure that says the demo has ended", got.Code, got.Stderr)
		}
	}
}
