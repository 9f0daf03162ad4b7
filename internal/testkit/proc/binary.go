package proc

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Build builds dcann from this tree and puts it at path. tags and flags are as for go build, and GOFLAGS applies.
// The working directory must be inside the module.
//
// Go caches the linked program of go run, but not that of go build. So Build uses go run: it links each variant
// once for all processes, and copies it for every caller.
func Build(ctx context.Context, path, tags string, flags ...string) error {
	const dcann = "github.com/dcann/dcann/cmd/dcann"
	args := slices.Concat([]string{"run", "-ldflags=-w", "-tags", tags}, flags, []string{"-exec", "cp", dcann, path})
	_, err := Check(ctx, exec.Command("go", args...))
	return err
}

// binaries has a *binary for each list of build tags.
var binaries sync.Map

type binary struct {
	once sync.Once
	dir  string
	err  error
}

// Binary returns the path of this tree's dcann with the given build tags. The file is named dcann and is alone in
// its directory. All tests of the process share it, and their TestMain defers RemoveBinaries.
func Binary(t testing.TB, tags ...string) string {
	t.Helper()
	list := strings.Join(tags, ",")
	entry, _ := binaries.LoadOrStore(list, new(binary))
	b := entry.(*binary)
	b.once.Do(func() {
		b.dir, b.err = os.MkdirTemp("", "dcann-binary-")
		if b.err == nil {
			b.err = Build(context.Background(), filepath.Join(b.dir, "dcann"), list)
		}
	})
	if b.err != nil {
		t.Fatal(b.err)
	}
	return filepath.Join(b.dir, "dcann")
}

// RemoveBinaries removes the files of Binary. No test may be running.
func RemoveBinaries() {
	for _, entry := range binaries.Range {
		os.RemoveAll(entry.(*binary).dir)
	}
	binaries.Clear()
}
