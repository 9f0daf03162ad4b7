package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/bytesize"
	"github.com/dcann/dcann/internal/hostfs"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/internal/vfsutil"
)

// TestRestore restores a backup into a scratch directory (--rehearse), only to check it.
type TestRestore struct {
	Env
	Dir    string // the scratch directory
	Report func(found TestRestoreResult, dir string, took time.Duration) error

	// If Unattended is set, Run checks the age of the data, and removes the copy afterwards. The next four fields apply only in
	// that case.
	Unattended  bool
	MaxAge      time.Duration // overrides each RecoveryPoint.MaxAge
	Began       time.Time     // ages are measured from this time; set it before listing the files
	MetricsFile string
	Log         *slog.Logger // the logger used when locking Dir

	registry *RegistryTestRestoreMetrics // the last result's registry metrics, for WriteMetrics

	free func(dir string) (bytes uint64, _ error) // nil means vfsutil.FreeBytes
}

// TestRestoreResult describes the copy that a test restore has restored and checked.
type TestRestoreResult struct {
	Summary        string // for the operator
	Details        any    // for -o json
	Problem        error  // set if the copy lacks data; the command then fails
	RecoveryPoints []RecoveryPoint

	Registry *RegistryTestRestoreMetrics // nil for other servers
}

// RegistryTestRestoreMetrics holds the metrics that only a registry's test restore reports.
type RegistryTestRestoreMetrics struct {
	KeyChecked    bool // the last checkpoint is signed by a trusted key
	RecoveryPoint time.Time
	OmittedWrites int // writes in the backup files that the restore has left out
}

// Run prepares the scratch directory, passes its path to the "restore" callback, and reports the result. If the callback fails,
// Run empties the directory. productionDataDir may be empty.
func (r *TestRestore) Run(ctx context.Context, productionDataDir string, restore restoreFunc) error {
	if r.free == nil {
		r.free = vfsutil.FreeBytes
	}
	if r.Unattended {
		return r.runUnattended(ctx, productionDataDir, restore)
	}

	dir, err := r.scratchPath(productionDataDir)
	if err == nil {
		err = makeEmptyDir(dir)
	}
	if err != nil {
		return Usagef("--rehearse: %w", err)
	}
	return r.runIn(ctx, dir, restore)
}

// restoreFunc restores a copy into an empty directory, and checks it.
type restoreFunc func(ctx context.Context, dir string) (TestRestoreResult, error)

func (r *TestRestore) runIn(ctx context.Context, dir string, restore restoreFunc) error {
	if err := r.checkSpace(dir); err != nil {
		return err
	}

	began := time.Now()
	ctx, stop := r.watchSpace(ctx, dir)
	found, err := restore(ctx, dir)
	if full := stop(); full != nil {
		err = full
	}
	if err != nil {
		if cleanErr := emptyDir(dir); cleanErr != nil {
			r.Say("WARNING: remove the unfinished copy in %s yourself: %v", dir, cleanErr)
		}
		return err
	}
	took := time.Since(began).Round(time.Millisecond)
	r.registry = found.Registry

	if r.Unattended {
		found.Problem = errors.Join(found.Problem, r.checkAges(found.RecoveryPoints))
	}

	if err := r.Report(found, dir, took); err != nil {
		return err
	}

	if !r.Unattended {
		r.Say("the copy in %s is not encrypted: start no server on it, and remove it when you are done", dir)
	}
	return found.Problem
}

// checkSpace fails if the disk is nearly full. The production server may share the disk, and would stop accepting writes if the
// disk filled up.
func (r *TestRestore) checkSpace(dir string) error {
	if free, err := r.free(dir); err == nil && free < DefaultMinFreeBytes {
		return fmt.Errorf("the disk of %s is too full for the test restore, which leaves %s free for running servers: use another disk",
			dir, bytesize.Format(DefaultMinFreeBytes))
	}
	return nil
}

// watchSpace polls checkSpace, and returns a context that is cancelled when a check fails. The returned function ends the
// polling, and returns that check's error.
func (r *TestRestore) watchSpace(parent context.Context, dir string) (_ context.Context, stop func() error) {
	ctx, cancel := context.WithCancel(parent)
	var full error
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer cancel()
		for full == nil && timeutil.Sleep(ctx, 50*time.Millisecond) {
			full = r.checkSpace(dir)
		}
	})

	return ctx, func() error {
		cancel()
		watcher.Wait()
		return full
	}
}

// scratchPath returns the absolute path of r.Dir. It fails if that path overlaps the server's data directory.
func (r *TestRestore) scratchPath(data string) (string, error) {
	if r.Dir == "" {
		return "", errors.New("the value is empty: expected a scratch directory")
	}
	dir, err := filepath.Abs(r.Dir)
	if err != nil {
		return "", err
	}
	if data != "" && (isWithin(dir, data) || isWithin(data, dir)) {
		return "", fmt.Errorf("%s overlaps the server's data directory %s: choose a directory elsewhere", r.Dir, data)
	}
	return dir, nil
}

func makeEmptyDir(dir string) error {
	if err := os.Mkdir(dir, 0o700); !errors.Is(err, fs.ErrExist) {
		return err
	}
	entries, err := contentOf(dir)
	if len(entries) > 0 {
		return fmt.Errorf("%s is not empty: choose a new directory", dir)
	}
	return err
}

// isWithin reports whether path is dir or lies below it. Neither has to exist.
func isWithin(path, dir string) bool {
	relative, err := filepath.Rel(hostfs.RealPath(dir), hostfs.RealPath(path))
	return err == nil && filepath.IsLocal(relative)
}

// contentOf returns the paths in dir, except lost+found.
func contentOf(dir string) (paths []string, _ error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if entry.Name() != "lost+found" {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	return paths, err
}

func emptyDir(dir string) error {
	paths, err := contentOf(dir)
	for _, path := range paths {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}
