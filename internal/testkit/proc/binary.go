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

// BuildDcann builds dcann from this tree and puts it at outputPath. The tags and flags are those of "go build", and GOFLAGS
// applies. The working directory must be inside the module.
//
// BuildDcann uses "go run", because Go caches the linked binary for "go run" but not for "go build". Each variant is thus linked
// only once for all processes, and each caller gets a copy of the cached binary.
func BuildDcann(ctx context.Context, outputPath, buildTags string, buildFlags ...string) error {
	const dcann = "github.com/dcann/dcann/cmd/dcann"
	args := slices.Concat([]string{"run", "-ldflags=-w", "-tags", buildTags}, buildFlags, []string{"-exec", "cp", dcann, outputPath})
	_, err := ExecOutput(ctx, exec.Command("go", args...))
	return err
}

// binaries maps each list of build tags to its *binary.
var binaries sync.Map

type binary struct {
	once sync.Once
	dir  string
	err  error
}

// DcannBinaryPath returns the path of a dcann binary that is built from this tree with the given build tags. The file is named
// "dcann" and is alone in its directory. All tests in the process share the binary, so TestMain must defer RemoveBinaries.
func DcannBinaryPath(t testing.TB, buildTags ...string) string {
	t.Helper()
	list := strings.Join(buildTags, ",")
	entry, _ := binaries.LoadOrStore(list, new(binary))
	b := entry.(*binary)
	b.once.Do(func() {
		b.dir, b.err = os.MkdirTemp("", "dcann-binary-")
		if b.err == nil {
			b.err = BuildDcann(context.Background(), filepath.Join(b.dir, "dcann"), list)
		}
	})
	if b.err != nil {
		t.Fatal(b.err)
	}
	return filepath.Join(b.dir, "dcann")
}

// RemoveBinaries removes the files that DcannBinaryPath has built. No test may be running.
func RemoveBinaries() {
	for _, entry := range binaries.Range {
		os.RemoveAll(entry.(*binary).dir)
	}
	binaries.Clear()
}
