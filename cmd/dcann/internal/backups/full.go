package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// This file makes a full backup.

// copyInto returns a newFile.copy that keeps the source's result.
func (j job) copyInto(result *Result) func(io.Writer) error {
	return func(w io.Writer) (err error) {
		*result, err = j.source.Copy(w)
		return err
	}
}

func (j job) saveToStdout(ctx context.Context) error {
	var result Result
	pipe := &disk{name: "standard output"}
	if _, err := j.write(pipe.writer(ctx, j.session.Stdout), j.copyInto(&result)); err != nil {
		return err
	}

	j.announce(result)
	return nil
}

func (j job) saveToFile(ctx context.Context) error {
	destination := &disk{name: j.to}
	freeName := func() (string, error) {
		return filepath.Base(j.to), destination.do(ctx, func() error {
			_, err := os.Lstat(j.to)
			switch {
			case err == nil:
				return cli.Usagef("--to: %s exists: choose a new file name, or give --dir for a dated one", j.to)
			case errors.Is(err, fs.ErrNotExist):
				return nil
			}
			return cli.Usagef("--to %s: %w", j.to, errors.Unwrap(err))
		})
	}
	name, err := freeName()
	if err != nil {
		return err
	}

	var result Result
	if _, err := j.put(ctx, newFile{kind: name, copy: j.copyInto(&result), name: freeName}); err != nil {
		return err
	}

	j.announce(result)
	return nil
}

func (j job) saveInDir(ctx context.Context) error {
	saved, err := j.putDated(ctx, Good)
	if err != nil {
		return err
	}
	j.stored = true
	j.announce(saved.result)

	if j.source.SaveJournal != nil {
		if err := j.source.SaveJournal(); err != nil {
			return fmt.Errorf("the backup %s is stored, but the journal is not: %w", saved.Path(), err)
		}
	}

	removed, err := j.expire(ctx, saved)
	if err != nil {
		return fmt.Errorf("the backup %s is good, but an older file cannot be removed: %w", saved.Path(), err)
	}

	return j.session.Show(map[string]any{"file": saved.Path(), "removed": removed}, func(w io.Writer) {
		fmt.Fprintln(w, saved.Path())
	})
}

// savedBackup is a backup that this job has stored.
type savedBackup struct {
	Backup
	result Result

	// earlier was listed before the backup had its name. So two backups that run at once never remove each other.
	earlier series
}

// putDated stores a backup under a dated name. It gets the condition ifGood, unless the source gives it another.
func (j job) putDated(ctx context.Context, ifGood Condition) (saved savedBackup, _ error) {
	began := j.session.Now()

	name := func() (_ string, err error) {
		result := saved.result
		if result.Series == "" && j.source.Expected != nil {
			result = j.source.Expected()
		}
		if result.Series == "" {
			return "", errors.New("the server did not say whose backup this is: if it still runs an earlier release, restart it")
		}
		result.Condition = cmp.Or(result.Condition, ifGood)

		saved.earlier, err = readSeries(ctx, j.store, result.Series)
		saved.Backup = saved.earlier.next(began, result, j.encrypted())
		return saved.Name, err
	}

	prepare := func(name string, size int64) error {
		j.record(name, size)

		condition := cmp.Or(saved.result.Condition, ifGood)
		if condition == saved.Condition {
			return nil
		}
		saved.Condition = condition
		return j.putCompanion(ctx, name+string(condition))
	}

	_, err := j.put(ctx, newFile{kind: "backup", copy: j.copyInto(&saved.result), name: name, prepare: prepare})
	if err != nil {
		return saved, err
	}

	// The next free second may lie ahead. A backup that began before it could take an earlier second that retention has freed.
	WaitUntil(ctx, j.session, saved.Time)
	return saved, nil
}

// putCompanion stores the file whose name marks a backup that got its own name too early.
func (j job) putCompanion(ctx context.Context, name string) error {
	_, err := j.put(ctx, newFile{
		kind: "companion",
		copy: func(io.Writer) error { return nil },
		name: func() (string, error) { return name, nil },
	})
	return err
}

// announce describes a stored backup to the operator, and reports it to the server unless it lacks data.
func (j job) announce(result Result) {
	j.session.Say("%s", result.Summary)
	if !result.Condition.complete() {
		return
	}

	if err := j.source.Report(); err != nil {
		j.session.Say("the backup is stored, but the server's metric %s may not show it (older releases have none): %v",
			lastbackup.Metric, err)
	}
}
