//go:build e2e

package interop

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// checkWitnessCosignsTessera has "dcann witness" cosign a log that tessera's appender writes. The witness and the appender are
// each restarted once.
func checkWitnessCosignsTessera(t *testing.T, tessera string) {
	dir := t.TempDir()
	private, public, err := note.GenerateKey(rand.Reader, "example.com/behind-the-sofa")
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "logs.txt"), []byte("log "+public+"\n"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}

	e2e.Run(t, dir, nil, proc.DcannBinaryPath(t), "key", "new", "--out", "w.pem")

	// Each round appends 300 entries to the same log.
	for _, size := range []string{"300", "600"} {
		t.Run(size, func(t *testing.T) {
			witness := proc.Start(t, e2e.Command(dir, nil, proc.DcannBinaryPath(t), "witness", "--http", "127.0.0.1:0",
				"--trust", "logs.txt", "--data", "w", "--key", "w.pem", "--name", "witness.example"))
			ready := e2e.AwaitLog(t, witness, `msg=ready http=(\S+) key="?([^"\s]+)`)
			url := ready[1]
			key := ready[2]
			last := e2e.Run(t, dir, nil, tessera, "append", "log", private, "witness ours "+key+" "+url+"\nquorum ours\n")
			if !strings.Contains(last, "\n"+size+"\n") || !strings.Contains(last, "— witness.example ") {
				t.Errorf("got the checkpoint %q, want size %s and the witness's cosignature", last, size)
			}
		})
	}
}
