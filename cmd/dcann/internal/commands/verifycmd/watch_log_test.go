package verifycmd

import (
	"io"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/wire"
)

// A watch of one record skips seals and other records' changes. If a restore loses only such entries, there is nothing to
// retract.
func TestWatchReportsRestoreOnlyIfPrintedChangeWasLost(t *testing.T) {
	for kept, want := range map[uint64]bool{3: true, 4: false, 5: false} {
		var stdout strings.Builder
		out := logOutput{session: &program.Session{Stdout: &stdout, Stderr: io.Discard, Output: "json"}}
		if err := out.event(wire.Event{Cursor: wire.Cursor{Epoch: 1, Next: 4}}); err != nil {
			t.Fatal(err)
		}

		out.parted(wire.Cursor{Epoch: 1, Next: kept}, io.EOF)
		if got := strings.Contains(stdout.String(), "forgetAfter"); got != want {
			t.Errorf("the restore keeps %d entries: takes back: %t, want %t", kept, got, want)
		}
	}
}
