package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/node/files"
)

// Rehearsal has --rehearse and the flags that go with it.
type Rehearsal struct {
	command program.Command
	dir     string
	free    func(dir string) (bytes uint64, _ error)

	unattended  bool
	maxAge      time.Duration
	metricsFile string
	began       time.Time // before the files were listed
}

// Findings describe a copy that a rehearsal has restored and checked.
type Findings struct {
	Summary string // for the operator
	Details any    // for -o json
	Problem error  // the copy lacks something, and the command fails
	Points  []RecoveryPoint
}

const rehearsalHelp = `

--rehearse DIR tests a backup, and is safe beside the running server. It restores into DIR alone,
checks the copy, and says what it has found and how long that took. It only reads the backups, and
writes to nothing that the settings name. The copy is not encrypted: remove it afterwards.

--unattended is for a timer. The rehearsal then removes its copy, and fails if the recovery point is
older than --max-age. Run it on a machine without a server, with the key of a second recipient.`

// AddTo gives a command the flags. The command calls Check first, and Record last.
func (r *Rehearsal) AddTo(c program.Command) {
	r.command = c
	r.free = files.Free

	f := c.Flags()
	f.StringVar(&r.dir, "rehearse", "", "only test the backup, in this scratch `directory`, which must be empty if it exists")
	f.BoolVar(&r.unattended, "unattended", false, "with --rehearse: leave nothing behind, and fail if the recovery point is too old")
	f.DurationVar(&r.maxAge, "max-age", 0,
		"with --unattended: the oldest good recovery point (default 1h; 30h for a gate's or a connector's full backup)")
	f.StringVar(&r.metricsFile, "metrics-file", "", "with --unattended: write the result to this `file`, for Prometheus's node exporter")
}

// Wanted reports whether the flag was given. An empty value counts, so that an unset variable never starts a real restore.
func (r *Rehearsal) Wanted() bool { return r.command.Flags().Changed("rehearse") }

// Run prepares the scratch directory, calls restore with its path, and prints the findings. If restore fails, Run empties the
// directory. data is the data directory of the real server, or empty.
func (r *Rehearsal) Run(ctx context.Context, s *program.Session, data string, restore restoreFunc) error {
	if r.unattended {
		return r.runUnattended(ctx, s, data, restore)
	}

	dir, err := r.scratchPath(data)
	if err == nil {
		err = makeEmptyDir(dir)
	}
	if err != nil {
		return program.Usagef("--rehearse: %w", err)
	}
	return r.runIn(ctx, s, dir, restore)
}

// restoreFunc restores a copy into an empty directory, and checks it.
type restoreFunc func(ctx context.Context, dir string) (Findings, error)

func (r *Rehearsal) runIn(ctx context.Context, s *program.Session, dir string, restore restoreFunc) error {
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
			s.Say("WARNING: remove the unfinished copy in %s yourself: %v", dir, cleanErr)
		}
		return err
	}
	took := time.Since(began).Round(time.Millisecond)

	if r.unattended && found.Problem == nil {
		found.Problem = r.checkAges(found.Points)
	}

	verdict := "passed"
	if found.Problem != nil {
		verdict = "found problems"
	}
	shown := map[string]any{"passed": found.Problem == nil, "directory": dir, "seconds": took.Seconds(), "found": found.Details}
	err = s.Show(shown, func(w io.Writer) {
		_ = program.PrintLine(w, "%s", found.Summary)
		_ = program.PrintLine(w, "the rehearsal %s, and took %s", verdict, took)
	})
	if err != nil {
		return err
	}

	if !r.unattended {
		s.Say("the copy in %s is not encrypted: start no server on it, and remove it when you are done", dir)
	}
	return found.Problem
}

// checkSpace fails if the disk is nearly full. The real server may share it, and would stop taking writes.
func (r *Rehearsal) checkSpace(dir string) error {
	if free, err := r.free(dir); err == nil && free < defaultMinFree {
		return fmt.Errorf("the disk of %s is too full for the rehearsal, which leaves %s free for running servers: use another disk",
			dir, program.ByteCount(defaultMinFree))
	}
	return nil
}

// watchSpace returns a context that ends once checkSpace fails. stop returns that error.
func (r *Rehearsal) watchSpace(parent context.Context, dir string) (_ context.Context, stop func() error) {
	ctx, cancel := context.WithCancel(parent)
	var full error
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer cancel()
		for full == nil && sleep.For(ctx, 50*time.Millisecond) {
			full = r.checkSpace(dir)
		}
	})

	return ctx, func() error {
		cancel()
		watcher.Wait()
		return full
	}
}

// scratchPath returns the absolute path of --rehearse, if that is outside data.
func (r *Rehearsal) scratchPath(data string) (string, error) {
	if r.dir == "" {
		return "", errors.New("the value is empty: expected a scratch directory")
	}
	dir, err := filepath.Abs(r.dir)
	if err != nil {
		return "", err
	}
	if data != "" && (isWithin(dir, data) || isWithin(data, dir)) {
		return "", fmt.Errorf("%s overlaps the server's data directory %s: choose a directory elsewhere", r.dir, data)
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
	relative, err := filepath.Rel(resolve(dir), resolve(path))
	return err == nil && filepath.IsLocal(relative)
}

// resolve returns the absolute path, and follows the links in the part of it that exists.
func resolve(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}

	parent := filepath.Dir(path)
	if parent == path {
		return path
	}
	return filepath.Join(resolve(parent), filepath.Base(path))
}

// contentOf returns the paths in dir, except the one that a new file system has.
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
