package benchcmd

import (
	"io"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/node/state"
)

func TestBenchStoreReportsCompactionTime(t *testing.T) {
	t.Parallel()
	data := dataOfStoppedNode(t)

	out, err := benchStore(t, "--data", data)
	if err != nil || !strings.Contains(out, "snapshot in") || strings.Contains(out, "compacted") {
		t.Errorf("without --compact: got %q and %v, want a report without a compaction", out, err)
	}

	out, err = benchStore(t, "--data", data, "--compact")
	if err != nil || !strings.Contains(out, "compacted in") {
		t.Errorf("with --compact: got %q and %v, want the compaction's time", out, err)
	}
}

func TestBenchStoreRejectsLockedDataDirectory(t *testing.T) {
	t.Parallel()
	data := dataOfStoppedNode(t)
	lock, err := httpservice.LockDir(data, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Release()

	_, err = benchStore(t, "--data", data)
	if err == nil || !strings.Contains(err.Error(), "is in use by process") {
		t.Errorf("got %v, want an error that names the process", err)
	}
}

func dataOfStoppedNode(t *testing.T) string {
	t.Helper()
	data := t.TempDir()
	store, err := state.Open(filepath.Join(data, "state"), state.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	return data
}

func benchStore(t *testing.T, args ...string) (string, error) {
	var out strings.Builder
	command := newStoreCommand(&program.Session{Stdout: &out, Stderr: io.Discard})
	command.SetArgs(args)
	command.SetOut(io.Discard)
	command.SetErr(io.Discard)

	err := command.ExecuteContext(t.Context())
	return out.String(), err
}
