package scripts_test

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// tesseraIsCosigned has dcann witness cosign a log that tessera's appender keeps. Both are restarted once.
func tesseraIsCosigned(t *testing.T, tessera string) {
	dir := t.TempDir()
	private, public, err := note.GenerateKey(rand.Reader, "example.com/behind-the-sofa")
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "logs.txt"), []byte("log "+public+"\n"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	script(t, dir, nil, proc.Binary(t), "key", "new", "--out", "w.pem")
	for _, size := range []string{"300", "600"} {
		t.Run(size, func(t *testing.T) {
			witness := exec.CommandContext(t.Context(), proc.Binary(t), "witness", "-o", "json", "--http", "127.0.0.1:0",
				"--trust", "logs.txt", "--data", "w", "--key", "w.pem", "--name", "witness.example")
			witness.Dir = dir
			log, err := witness.StderrPipe()
			if err = cmp.Or(err, witness.Start()); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = witness.Wait() })
			var ready struct{ HTTP, Key string }
			for lines := json.NewDecoder(log); ready.HTTP == ""; {
				if err := lines.Decode(&ready); err != nil {
					t.Fatal(err)
				}
			}
			last := script(t, dir, nil, tessera, "append", "log", private, "witness ours "+ready.Key+" "+ready.HTTP+"\nquorum ours\n")
			if !strings.Contains(last, "\n"+size+"\n") || !strings.Contains(last, "— witness.example ") {
				t.Errorf("tessera has published:\n%s", last)
			}
		})
	}
}
