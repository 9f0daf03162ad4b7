package state

import (
	"bytes"
	"errors"
	"log/slog"
	"path"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// The error for a corrupt table file is one line, even when it is logged. Pebble's own error adds a stack trace and a line about
// an internal "carrier" error. Those additions would hide the cause.
func TestCorruptionErrorHasNoStackTrace(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	fx := fixtureOn(t, openMem(t, fs))
	p := fx.createPassport()
	must(t, fx.store.Close())
	tables, err := fs.List("state")
	must(t, err)

	for _, name := range tables {
		if path.Ext(name) == ".sst" {
			corruptFile(t, fs, path.Join("state", name))
		}
	}

	// The damage may be noticed when the store opens, or only at the first read.
	s, err := Open("state", Options{FS: fs})
	if err == nil {
		defer s.Close()
		_, err = s.Record(p.id)
	}

	var log bytes.Buffer
	slog.New(slog.NewTextHandler(&log, nil)).Error("read", "error", err)
	if !pebble.IsCorruptionError(err) {
		t.Fatalf("got %v, want a corruption error", err)
	}

	for _, text := range []string{err.Error(), log.String()} {
		if strings.Contains(text, "carrier") || strings.Contains(text, ".go:") || strings.Count(strings.TrimSpace(text), "\n") > 0 {
			t.Errorf("got %q, want one line without a stack trace or Pebble's carrier", text)
		}
	}
}

// corruptFile overwrites the first half of a file.
func corruptFile(t *testing.T, fs vfs.FS, name string) {
	t.Helper()
	f, err := fs.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	must(t, err)
	info, err := f.Stat()
	must(t, err)
	_, err = f.WriteAt(make([]byte, info.Size()/2), 0)
	must(t, errors.Join(err, f.Close()))
}
