package backups

import (
	"cmp"
	"context"
	"io"

	"github.com/dcann/dcann/internal/plumbing/lastbackup"
	"github.com/dcann/dcann/internal/plumbing/s3"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/server/process"
)

// Source is a running server.
type Source struct {
	// Open asks for a backup, and returns once the server has begun to send it.
	Open func() (Stream, error)

	// Report tells the server that a good backup is stored.
	Report func() error

	// Only a gate has this. It stores the journal beside a dated backup, before anything expires.
	SaveJournal func() error

	// Only a registry's node has these. Record adds a file to its lastbackup.Manifest, and is safe for concurrent use. Members
	// returns the series of all nodes of its cluster.
	Record  func(name string, size int64) error
	Members func() ([]string, error)
}

// Stream is a backup that a server is sending. Its receiver calls Close.
type Stream struct {
	io.Closer

	// Expected is what the server has announced. The result may have another summary and condition. An older server may
	// announce no series.
	Expected Result

	// Copy writes the backup to w, and verifies it on the way. It returns no error only if the backup is whole.
	Copy func(w io.Writer) (Result, error)
}

// Result describes a whole backup.
type Result struct {
	Summary   string              // one line for the operator
	Series    string              // begins the dated name, and says whose backup this is; retention stays within one series
	Timeline  lastbackup.Timeline // of the store; retention stays within one timeline too
	Index     uint64              // optional: a registry's last Raft entry; it is part of the name
	Condition Condition
}

// Output has the flags that say where a backup goes.
type Output struct {
	command                     program.Command
	settings                    process.BackupSettings
	to, dir, defaultDir         string
	keep                        int
	minFree                     uint64
	recipients, recipientsFiles []string
	schedule
}

// defaultMinFree is twice the space below which a server on the same disk refuses writes.
const defaultMinFree = 512 << 20

// OutputHelp ends the help of a command with these flags.
const OutputHelp = `

The backup goes to the setting backup-dir, which is a directory or s3://BUCKET/PREFIX; --dir names
another. It gets a dated name, which the command prints. It is verified while it is written, and
appears only when it is whole and stored. With --to -, the exit code says whether it is whole.

Before and after the backup, --keep removes what is older than so many good backups of the same
timeline, and never backups from before a restore or a lost disk. The backup is encrypted to all
keys of the setting backup-recipients and of --recipient, so this machine needs no key that opens
it. A bucket takes only encrypted backups. The command waits up to 5 minutes for a bucket, or as
long as --retry says. The packages have a timer: see the manual's backups.md.

--every is for containers, which have no timer. The command then runs until it is stopped, and
retries a failed backup. After a start, the interval counts from the newest backup.`

// AddTo gives a command the flags. The command calls Configure before all other methods.
func (o *Output) AddTo(c program.Command) {
	o.command = c
	o.minFree = defaultMinFree

	f := c.Flags()
	f.StringVar(&o.to, "to", "", "new file to write, or - for standard output")
	f.StringVar(&o.dir, "dir", "", "existing directory or s3://BUCKET/PREFIX to write to, in place of the setting backup-dir")
	f.StringVar(&o.defaultDir, "default-dir", "", "`directory` to write to if neither --dir nor the setting backup-dir names one")
	f.IntVar(&o.keep, "keep", 0, "how many good backups to keep; 0 keeps all")
	f.Var(process.Size[uint64]{Bytes: &o.minFree}, "min-free", "in a directory: fail rather than leave less free disk than this")
	f.DurationVar(&o.every, "every", 0, "keep running, and make a backup at this `interval`, such as 24h")
	f.StringArrayVar(&o.recipients, "recipient", nil, "encrypt to this age public `key` (age1…); can be repeated")
	f.StringArrayVar(&o.recipientsFiles, "recipients-file", nil, "encrypt to the age public keys in this `file`; can be repeated")
}

// Configure completes the flags with the server's settings, and checks them.
func (o *Output) Configure(settings process.BackupSettings) error {
	c := o.command
	o.settings = settings
	if !c.Flags().Changed("to") && !c.Flags().Changed("dir") {
		o.dir = cmp.Or(settings.Dir, o.defaultDir)
	}
	if _, _, err := s3.ParseLocation(o.dir); err != nil && s3.IsURL(o.dir) { // no message may repeat it: it can have a key
		return program.Usagef("the place of the backups is neither a directory nor a bucket: %w", err)
	}

	needsDir := c.Flags().Changed("keep") || c.Flags().Changed("min-free")

	switch {
	case o.to == "" && o.dir == "":
		return program.Usagef("%s needs --to or --dir, or the setting backup-dir: see %[1]s --help", c.CommandPath())
	case o.to != "" && o.dir != "":
		return program.Usagef("--to and --dir both say where the backup goes: give one of them")
	case s3.IsURL(o.to):
		return program.Usagef("--to names a local file: give a bucket as --dir, or in the setting backup-dir")
	case needsDir && o.dir == "":
		return program.Usagef("--keep and --min-free work only with --dir: give it in place of --to")
	case o.keep < 0:
		return program.Usagef("--keep is %d: expected a number of backups, or 0 to keep all", o.keep)
	}
	return o.checkSchedule(c)
}

// Save makes one backup. If that fails, it leaves no new file, and the last --keep good backups stay.
func (o *Output) Save(ctx context.Context, s *program.Session, from Source) error {
	j, err := o.newJob(s, from, longRetry)
	if err != nil {
		return err
	}
	defer j.store.close()

	switch o.to {
	case "":
		return j.saveInDir(ctx)
	case "-":
		return j.saveToStdout(ctx)
	default:
		return j.saveToFile(ctx)
	}
}
