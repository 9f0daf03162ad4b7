//go:build e2e && linux

package fleet

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
)

// The socket that a killed process leaves behind must not break SaveDataForRollback or RollBackData.
func TestRollBackRestoresSavedData(t *testing.T) {
	t.Parallel()
	dir := testkit.SocketDir(t)

	n := &Node{fleet: &Fleet{}, Name: "n1", dir: dir}
	write := func(name, text string) {
		t.Helper()
		path := filepath.Join(n.DataDir(), name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	write("raft/log", "old")
	socket, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(n.DataDir(), adminSocket), Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	socket.SetUnlinkOnClose(false) // as if the process had been killed
	if err := socket.Close(); err != nil {
		t.Fatal(err)
	}

	if err := n.SaveDataForRollback(); err != nil {
		t.Fatal(err)
	}
	write("raft/log", "new")
	write("raft/more", "new")
	if err := n.RollBackData(); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(n.DataDir(), "raft/log")); err != nil || string(text) != "old" {
		t.Errorf("the data hold %q, %v, want what was kept", text, err)
	}

	// The rollback has removed the newer file. It has also used up the saved copy, so a second rollback must fail.
	files, err := filepath.Glob(filepath.Join(dir, "*", "*", "*"))
	if want := []string{filepath.Join(n.DataDir(), "raft/log")}; err != nil || !slices.Equal(files, want) {
		t.Errorf("got %v, %v, want %v alone", files, err, want)
	}
	if err := n.RollBackData(); err == nil {
		t.Error("the same copy was put back twice")
	}
}

// ExitMessage returns the last error that the process printed, or "" if the process was killed.
func TestLastErrorIsExtractedFromProcessOutput(t *testing.T) {
	t.Parallel()
	const output = "dcann: DCANN_X in the environment matches no setting\ntime=1 msg=\"node n9\"\ndcann: usage: the data of node n1\nsecond line\n"
	if got, want := (ExitResult{UsageExitCode, output}).ExitMessage(), "dcann: usage: the data of node n1\nsecond line"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := (ExitResult{-1, output}).ExitMessage(); got != "" {
		t.Errorf("killed process: got the verdict %q, want none", got)
	}
}
