package clitest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/jsonlog"
)

func TestStartupFailureIsLoggedAsJSON(t *testing.T) {
	for _, command := range []string{"serve --dev --country xz", "resolver --trust trust.txt"} {
		t.Run(strings.Fields(command)[0], func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				notDirectory := filepath.Join(t.TempDir(), "file")
				if err := os.WriteFile(notDirectory, nil, 0o600); err != nil {
					t.Fatal(err)
				}
				fail := func(flags string) (code int, log, last string) {
					var stdout, stderr strings.Builder
					args := append(strings.Fields(command+" "+flags), "--data", notDirectory)
					// Kubernetes sets variables like these, and each one causes a warning.
					env := []string{"DCANN_PORT=1", "DCANN_RESOLVER_PORT=1"}
					code = run(t.Context(), args, strings.NewReader(""), &stdout, &stderr, env)
					lines := strings.Split(strings.TrimSpace(stderr.String()), "\n")
					return code, stderr.String(), lines[len(lines)-1]
				}

				textCode, _, text := fail("")
				if textCode == program.ExitOK || !strings.HasPrefix(text, "dcann: ") {
					t.Fatalf("with a text log: got exit code %d after %s, want an error as text", textCode, text)
				}

				code, log, last := fail("--log-format json")
				if err := jsonlog.ValidateLines(log); err != nil || !strings.Contains(log, "PORT in the environment") {
					t.Errorf("got %v for the log\n%s\nwant JSON with a warning about the variable", err, log)
				}
				var exit struct{ Level, Msg, Kind, Error string }
				_ = json.Unmarshal([]byte(last), &exit) // checked above
				if code != textCode || exit.Level != "ERROR" || exit.Msg != "exiting" || "dcann: "+exit.Kind+": "+exit.Error != text {
					t.Errorf("got exit code %d after %s, want %d and the reason of %s", code, last, textCode, text)
				}

				code, _, last = fail("--log-format json -o json")
				var final struct{ Error struct{ Kind, Detail string } }
				if err := json.Unmarshal([]byte(last), &final); err != nil || code != textCode || final.Error.Detail != exit.Error {
					t.Errorf("with -o json: got exit code %d after %s, want %d and the usual error on one line", code, last, textCode)
				}
			})
		})
	}
}
