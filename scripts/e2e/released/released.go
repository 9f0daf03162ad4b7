// Package released lists the project's releases for tests, and builds each release's source tree and binary from the git history.
//
// scripts/released/commits lists the releases. Trees and binaries are cached in the user's cache directory, under dcann/released,
// and may be deleted whenever no test is running. All functions may be called by several goroutines and processes at once, from
// any directory inside a clone that has the whole history.
package released

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e"
)

// A Release is the full hash of a released commit.
type Release string

// All returns the releases, oldest first. It panics outside a checkout.
func All() []Release {
	commits, err := os.ReadFile(filepath.Join(e2e.RepoRoot(), "scripts", "released", "commits"))
	if err != nil {
		panic(err)
	}

	var all []Release
	for line := range strings.Lines(string(commits)) {
		line, _, _ = strings.Cut(line, "#")
		if line = strings.TrimSpace(line); line != "" {
			all = append(all, Release(line))
		}
	}
	return all
}

// Latest returns the newest release.
func Latest() Release {
	all := All()
	return all[len(all)-1]
}

// String returns the short hash, which the documentation uses to name a release.
func (r Release) String() string { return string(r[:min(7, len(r))]) }

// SourceDir returns a directory with the files of the release. Callers share it and must not change it.
func (r Release) SourceDir(ctx context.Context) (string, error) {
	return r.cached("tree", func(dir string) error {
		// In a subdirectory, "git archive" would pack only that directory.
		top, err := run(ctx, "", "git", "rev-parse", "--show-toplevel")
		if err != nil {
			return fmt.Errorf("release %s is made from the git history, so run this in a clone: %w", r, err)
		}

		archive := dir + ".tar"
		defer os.Remove(archive)
		if _, err := run(ctx, top, "git", "archive", "--output", archive, string(r)); err != nil {
			return fmt.Errorf("unpack release %s (a shallow clone needs `git fetch --unshallow`): %w", r, err)
		}
		if err := os.Mkdir(dir, 0o755); err != nil {
			return err
		}
		_, err = run(ctx, dir, "tar", "-xf", archive)
		return err
	})
}

// BinaryPath returns the path of the release's dcann. The first call builds it, which can take minutes.
func (r Release) BinaryPath(ctx context.Context) (string, error) {
	tree, err := r.SourceDir(ctx)
	if err != nil {
		return "", err
	}
	dir, err := r.cached(runtime.GOOS+"-"+runtime.GOARCH, func(dir string) error {
		_, err := run(ctx, tree, "go", "build", "-buildvcs=false", "-o", filepath.Join(dir, "dcann"), "./cmd/dcann")
		return err
	})
	if err != nil {
		return "", fmt.Errorf("build release %s: %w", r, err)
	}
	return filepath.Join(dir, "dcann"), nil
}

// cached returns the path of the named file in the release's cache. If the file is missing, the callback creates it under a
// temporary path. An interrupted run therefore cannot leave a partial file under the final name.
func (r Release) cached(name string, create func(path string) error) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(cache, "dcann", "released", string(r), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}

	unlock, err := lockedfile.MutexAt(path + ".lock").Lock()
	if err != nil {
		return "", err
	}
	defer unlock()
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}

	partial := path + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return "", err
	}
	if err := create(partial); err != nil {
		return "", err
	}
	return path, os.Rename(partial, path)
}

// run returns a command's output, without the final newline. On failure, the error includes the command's own message.
func run(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "GOWORK=off")
	out, err := proc.ExecOutput(ctx, cmd)
	return strings.TrimSuffix(out, "\n"), err
}
