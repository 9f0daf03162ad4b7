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

	"filippo.io/age"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// job is one run of a backup command.
type job struct {
	*Output
	session   *cli.Session
	source    Source
	encryptTo []age.Recipient
	disk      *disk // runs all I/O at the destination
}

func (o *Output) newJob(s *cli.Session, from Source) (job, error) {
	recipients, err := readRecipients(o.recipients, o.recipientsFiles)
	if err != nil {
		return job{}, cli.Usage(err)
	}

	destination := cmp.Or(o.dir, o.to)
	if o.to == "-" {
		destination = "standard output"
	}
	return job{Output: o, session: s, source: from, encryptTo: recipients, disk: &disk{name: destination}}, nil
}

func (j job) encrypted() bool { return len(j.encryptTo) > 0 }

func (j job) saveToStdout(ctx context.Context) error {
	result, err := j.write(ctx, j.session.Stdout)
	if err != nil {
		return err
	}

	j.announce(result)
	return nil
}

func (j job) saveToFile(ctx context.Context) error {
	free := func(Result) (string, error) {
		if _, err := os.Lstat(j.to); !errors.Is(err, fs.ErrNotExist) {
			return "", cli.Usagef("--to: %s exists: choose a new file name, or give --dir for a dated one", j.to)
		}
		return j.to, nil
	}
	err := j.disk.do(ctx, func() error {
		_, err := free(Result{})
		return err
	})
	if err != nil {
		return err
	}

	result, err := j.store(ctx, filepath.Dir(j.to), filepath.Base(j.to), free)
	if err != nil {
		return err
	}

	j.announce(result)
	return nil
}

func (j job) saveInDir(ctx context.Context) error {
	began := j.session.Now()

	// The directory is listed before the new file has its name. So two backups that run at once never remove each other.
	var earlier series
	var newest datedFile
	result, err := j.store(ctx, j.dir, "backup", func(result Result) (_ string, err error) {
		earlier, err = readSeries(j.dir, result.Series)
		newest = earlier.next(began, result, j.encrypted())
		return newest.path, err
	})
	if err != nil {
		return err
	}
	j.stored = true
	j.announce(result)

	own, others := earlier.split(result.History)
	warnings := earlier.clockWarnings(j.session.Now())
	if j.keep > 0 {
		warnings = append(warnings, earlier.historyWarnings(result, others)...)
	}
	for _, warning := range warnings {
		j.session.Say("WARNING: %s", warning)
	}

	removed := []string{}
	for _, path := range expired(own, newest, j.keep) {
		err := j.disk.do(ctx, func() error { return os.Remove(path) })
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("the backup %s is good, but an older one cannot be removed: %w", newest.path, err)
		}
		j.session.Say("removed the older backup %s", path)
		removed = append(removed, path)
	}

	if err := j.expireChanges(ctx, result); err != nil {
		return fmt.Errorf("the backup %s is good, but older change files cannot be removed: %w", newest.path, err)
	}

	return j.session.Show(map[string]any{"file": newest.path, "removed": removed}, func(w io.Writer) {
		fmt.Fprintln(w, newest.path)
	})
}

// store writes the source to a partial file in dir, and then gives it the path that name returns. name may do I/O. It is called
// again if another backup takes the path first.
func (j job) store(ctx context.Context, dir, prefix string, name func(Result) (string, error)) (Result, error) {
	file, err := j.begin(ctx, dir, prefix)
	if err != nil {
		return Result{}, err
	}
	defer func() { _ = j.disk.do(ctx, file.discard) }() // a later backup removes what is left

	var w io.Writer = file
	if j.dir != "" {
		w = &spaceGuard{next: file, dir: dir, minFree: j.minFree}
	}
	result, err := j.write(ctx, w)
	if err != nil {
		return result, err
	}

	return result, j.disk.doWithin(ctx, syncLimit(file.size), func() error {
		return file.commit(func() (string, error) { return name(result) })
	})
}

// begin creates a partial file, and clears dir of killed backups. It does not create dir, whose disk may not be mounted.
func (j job) begin(ctx context.Context, dir, prefix string) (*partialFile, error) {
	var file *partialFile
	var removed []string
	err := j.disk.do(ctx, func() (err error) {
		file, err = createPartial(dir, prefix)
		switch {
		case err != nil && j.dir == "":
			return cli.Usagef("--to: %w", err)
		case err != nil:
			return cli.Usagef("--dir: %w: expected a directory that exists, and that this user can write to", err)
		}

		removed = file.removeAbandoned()
		return nil
	})
	if err != nil {
		return nil, err
	}

	for _, path := range removed {
		j.session.Say("removed %s: it was left over from a killed backup", path)
	}
	return file, nil
}

// write copies the backup to w. An error of w comes first, because the source mistakes it for a backup that was cut off.
func (j job) write(ctx context.Context, w io.Writer) (Result, error) {
	out := &errorWriter{next: j.disk.writer(ctx, w)}

	var result Result
	var err error
	if j.encrypted() {
		result, err = j.writeEncrypted(out)
	} else {
		result, err = j.source.Copy(out)
	}

	if out.err != nil {
		return result, fmt.Errorf("cannot write the backup: %w. Earlier backups are unchanged", out.err)
	}
	return result, err
}

// writeEncrypted writes age's last chunk only after the backup has passed its check. So age refuses the output of a
// failed backup, also if that went into a pipe.
func (j job) writeEncrypted(w io.Writer) (Result, error) {
	plain, err := age.Encrypt(w, j.encryptTo...)
	if err != nil {
		return Result{}, cli.Usagef("cannot encrypt to these recipients: %w", err)
	}

	result, err := j.source.Copy(plain)
	if err != nil {
		return result, err
	}
	return result, plain.Close()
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

// errorWriter keeps the first error of a writer.
type errorWriter struct {
	next io.Writer
	err  error
}

func (w *errorWriter) Write(p []byte) (int, error) {
	n, err := w.next.Write(p)
	w.err = cmp.Or(w.err, err)
	return n, err
}
