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

// Former bug: after a file was damaged, a node's log was full of stack traces, and had the line about an error
// "carrier" that Pebble adds for its own use.
func TestCorruptionErrorHasNoStackTrace(t *testing.T) {
	t.Parallel()
	fs := vfs.NewMem()
	w := bareWorld(t, openMem(t, fs))
	p := w.create()
	must(t, w.s.Close())
	tables, err := fs.List("state")
	must(t, err)
	for _, name := range tables {
		if path.Ext(name) == ".sst" {
			spoil(t, fs, path.Join("state", name))
		}
	}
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

// spoil overwrites the first half of a file.
func spoil(t *testing.T, fs vfs.FS, name string) {
	t.Helper()
	f, err := fs.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	must(t, err)
	info, err := f.Stat()
	must(t, err)
	_, err = f.WriteAt(make([]byte, info.Size()/2), 0)
	must(t, errors.Join(err, f.Close()))
}
