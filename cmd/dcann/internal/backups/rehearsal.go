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

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/node/files"
)

// Rehearsal has the flag --rehearse of a restore command.
type Rehearsal struct {
	command *cobra.Command
	dir     string
	free    func(dir string) (bytes uint64, _ error)
}

// Findings describe a copy that a rehearsal has restored and checked.
type Findings struct {
	Summary string // for the operator
	Details any    // for -o json
	Problem error  // the copy lacks something: it stays, and the command fails
}

const rehearsalHelp = `

--rehearse DIR tests a backup, and is safe beside the running server. It restores into DIR alone,
checks the copy, and says what it has found and how long that took. It only reads the backups, and
writes to nothing that the settings name. The copy is not encrypted: remove it afterwards.`

// AddTo gives a command the flag and its help.
func (r *Rehearsal) AddTo(c *cobra.Command) {
	r.command = c
	r.free = files.Free
	c.Long += rehearsalHelp
	c.Flags().StringVar(&r.dir, "rehearse", "", "only test the backup, in this scratch `directory`, which must be empty if it exists")
}

// Wanted reports whether the flag was given. An empty value counts, so that an unset variable never starts a real restore.
func (r *Rehearsal) Wanted() bool { return r.command.Flags().Changed("rehearse") }

// Run prepares the scratch directory, calls restore with its path, and prints the findings. If restore fails, Run empties the
// directory. data is the data directory of the real server, or empty.
func (r *Rehearsal) Run(ctx context.Context, s *cli.Session, data string,
	restore func(ctx context.Context, dir string) (Findings, error)) error {
	dir, err := r.prepare(data)
	if err != nil {
		return cli.Usagef("--rehearse: %w", err)
	}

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

	verdict := "passed"
	if found.Problem != nil {
		verdict = "found problems"
	}
	shown := map[string]any{"passed": found.Problem == nil, "directory": dir, "seconds": took.Seconds(), "found": found.Details}
	err = s.Show(shown, func(w io.Writer) {
		_ = cli.PrintLine(w, "%s", found.Summary)
		_ = cli.PrintLine(w, "the rehearsal %s, and took %s", verdict, took)
	})
	if err != nil {
		return err
	}

	s.Say("the copy in %s is not encrypted: start no server on it, and remove it when you are done", dir)
	return found.Problem
}

// checkSpace fails if the disk is nearly full. The real server may share it, and would stop taking writes.
func (r *Rehearsal) checkSpace(dir string) error {
	if free, err := r.free(dir); err == nil && free < defaultMinFree {
		return fmt.Errorf("the disk of %s is too full for the rehearsal, which leaves %s free for running servers: use another disk",
			dir, cli.ByteCount(defaultMinFree))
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
		for full == nil {
			select {
			case <-ctx.Done():
				return
			case <-time.After(50 * time.Millisecond):
				full = r.checkSpace(dir)
			}
		}
	})

	return ctx, func() error {
		cancel()
		watcher.Wait()
		return full
	}
}

// prepare returns the absolute path of an empty directory outside data.
func (r *Rehearsal) prepare(data string) (string, error) {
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

	if err := os.Mkdir(dir, 0o700); !errors.Is(err, fs.ErrExist) {
		return dir, err
	}
	entries, err := contentOf(dir)
	if len(entries) > 0 {
		return "", fmt.Errorf("%s is not empty: choose a new directory", r.dir)
	}
	return dir, err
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
