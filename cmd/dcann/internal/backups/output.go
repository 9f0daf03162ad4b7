package backups

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/internal/plumbing/lastbackup"
)

// Source is a running server.
type Source struct {
	// Copy writes a backup to w, and verifies it on the way. It returns no error only if the backup is whole.
	Copy func(w io.Writer) (Result, error)

	// Report tells the server that a good backup is stored.
	Report func() error
}

// Result describes a whole backup.
type Result struct {
	Summary   string // one line for the operator
	Series    string // begins the dated name, and says whose backup this is; retention stays within one series
	Condition Condition
}

// Output has the flags that say where a backup goes.
type Output struct {
	to, dir                     string
	keep                        int
	minFree                     uint64
	recipients, recipientsFiles []string
}

// defaultMinFree is twice the space below which a server on the same disk refuses writes.
const defaultMinFree = 512 << 20

const outputHelp = `

The backup is verified while it is written, and its file gets its name only when it is whole and
on disk. With --to -, the exit code says whether it is whole.

--dir chooses a dated name, and prints it. After a good backup, --keep removes older backups of
the same server from that directory. With --recipient, only encrypted bytes are written, and this
machine needs no key that opens them. The packages have a timer: see the manual's backups.md.`

// AddTo gives a command the flags and their help. The command must have its RunE, before which the flags are then checked.
func (o *Output) AddTo(c *cobra.Command) {
	c.Long += outputHelp
	o.minFree = defaultMinFree

	f := c.Flags()
	f.StringVar(&o.to, "to", "", "new file to write, or - for standard output")
	f.StringVar(&o.dir, "dir", "", "existing directory to write to, under a dated name")
	f.IntVar(&o.keep, "keep", 0, "with --dir: how many good backups to keep; 0 keeps all")
	f.Var(process.Size[uint64]{Bytes: &o.minFree}, "min-free", "with --dir: fail rather than leave less free disk than this")
	f.StringArrayVar(&o.recipients, "recipient", nil, "encrypt to this age public `key` (age1…); can be repeated")
	f.StringArrayVar(&o.recipientsFiles, "recipients-file", nil, "encrypt to the age public keys in this `file`; can be repeated")

	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := o.check(c); err != nil {
			return err
		}
		return run(c, args)
	}
}

func (o *Output) check(c *cobra.Command) error {
	needsDir := c.Flags().Changed("keep") || c.Flags().Changed("min-free")

	switch {
	case o.to == "" && o.dir == "":
		return cli.Usagef("%s needs --to or --dir: see %[1]s --help", c.CommandPath())
	case o.to != "" && o.dir != "":
		return cli.Usagef("--to and --dir both say where the backup goes: give one of them")
	case needsDir && o.dir == "":
		return cli.Usagef("--keep and --min-free work only with --dir: give it in place of --to")
	case o.keep < 0:
		return cli.Usagef("--keep is %d: expected a number of backups, or 0 to keep all", o.keep)
	}
	return nil
}

// Save makes one backup. If that fails, it leaves no new file, and removes no backup.
func (o *Output) Save(s *cli.Session, from Source) error {
	recipients, err := readRecipients(o.recipients, o.recipientsFiles)
	if err != nil {
		return cli.Usage(err)
	}

	j := job{Output: o, session: s, source: from, encryptTo: recipients}
	switch o.to {
	case "":
		return j.saveInDir()
	case "-":
		return j.saveToStdout()
	default:
		return j.saveToFile()
	}
}

// job is one run of a backup command.
type job struct {
	*Output
	session   *cli.Session
	source    Source
	encryptTo []age.Recipient
}

func (j job) encrypted() bool { return len(j.encryptTo) > 0 }

func (j job) saveToStdout() error {
	result, err := j.write(j.session.Stdout)
	if err != nil {
		return err
	}

	j.announce(result)
	return nil
}

func (j job) saveToFile() error {
	if _, err := os.Lstat(j.to); !errors.Is(err, fs.ErrNotExist) {
		return cli.Usagef("--to: %s exists: choose a new file name, or give --dir for a dated one", j.to)
	}

	file, err := createPartial(j.session, filepath.Dir(j.to), filepath.Base(j.to))
	if err != nil {
		return cli.Usagef("--to: %w", err)
	}
	defer file.discard()

	result, err := j.write(file)
	if err != nil {
		return err
	}
	if err := file.commit(j.to); err != nil {
		return err
	}

	j.announce(result)
	return nil
}

func (j job) saveInDir() error {
	began := j.session.Now()

	// The directory is not created: it may be missing because its disk is not mounted.
	file, err := createPartial(j.session, j.dir, "backup")
	if err != nil {
		return cli.Usagef("--dir: %w: expected a directory that exists, and that this user can write to", err)
	}
	defer file.discard()

	result, err := j.write(&spaceGuard{next: file, dir: j.dir, minFree: j.minFree})
	if err != nil {
		return err
	}

	all, err := readSeries(j.dir, result.Series)
	if err != nil {
		return err
	}
	newest := all.next(began, result.Condition, j.encrypted())
	if err := file.commit(newest.path); err != nil {
		return err
	}
	j.announce(result)

	removed := []string{}
	for _, path := range all.expired(newest, j.keep) {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("the backup %s is good, but an older one cannot be removed: %w", newest.path, err)
		}
		j.session.Say("removed the older backup %s", path)
		removed = append(removed, path)
	}

	return j.session.Show(map[string]any{"file": newest.path, "removed": removed}, func(w io.Writer) {
		fmt.Fprintln(w, newest.path)
	})
}

// write copies the backup to w. An error of w comes first, because the source mistakes it for a backup that was cut off.
func (j job) write(w io.Writer) (Result, error) {
	out := &errorWriter{next: w}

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
