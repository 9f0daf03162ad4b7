package backups

import (
	"context"
	"io"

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
	Summary   string             // one line for the operator
	Series    string             // begins the dated name, and says whose backup this is; retention stays within one series
	History   lastbackup.History // of the store; retention stays within one history too
	Point     string             // optional: how far the history had come; it is part of the name
	Condition Condition
}

// Output has the flags that say where a backup goes.
type Output struct {
	to, dir                     string
	keep                        int
	minFree                     uint64
	recipients, recipientsFiles []string
	schedule
}

// defaultMinFree is twice the space below which a server on the same disk refuses writes.
const defaultMinFree = 512 << 20

const outputHelp = `

The backup is verified while it is written, and its file gets its name only when it is whole and
on disk. With --to -, the exit code says whether it is whole.

--dir chooses a dated name, and prints it. After a good backup, --keep removes older backups of
the same store from that directory, and never those from before a restore or a lost disk. With
--recipient, only encrypted bytes are written, and this machine needs no key that opens them. The
packages have a timer: see the manual's backups.md.

--every is for containers, which have no timer. The command then runs until it is stopped, and
retries a failed backup. After a start, the interval counts from the newest backup in --dir.`

// AddTo gives a command the flags and their help. The command must have its RunE, before which the flags are then checked.
func (o *Output) AddTo(c *cobra.Command) {
	c.Long += outputHelp
	o.minFree = defaultMinFree

	f := c.Flags()
	f.StringVar(&o.to, "to", "", "new file to write, or - for standard output")
	f.StringVar(&o.dir, "dir", "", "existing directory to write to, under a dated name")
	f.IntVar(&o.keep, "keep", 0, "with --dir: how many good backups to keep; 0 keeps all")
	f.Var(process.Size[uint64]{Bytes: &o.minFree}, "min-free", "with --dir: fail rather than leave less free disk than this")
	f.DurationVar(&o.every, "every", 0, "with --dir: keep running, and make a backup at this `interval`, such as 24h")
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
	return o.checkSchedule(c)
}

// Save makes one backup. If that fails, it leaves no new file, and removes no backup.
func (o *Output) Save(ctx context.Context, s *cli.Session, from Source) error {
	j, err := o.newJob(s, from)
	if err != nil {
		return err
	}

	switch o.to {
	case "":
		return j.saveInDir(ctx)
	case "-":
		return j.saveToStdout(ctx)
	default:
		return j.saveToFile(ctx)
	}
}
