// Package backupflags provides the flags and output shared by all servers' backup and restore commands. It converts the flags to
// the options of internal/backups.
package backupflags

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/s3"
)

// NewBackupEnv returns the backups.Env for a backup or restore command: its clock, messages, bucket options and timeouts.
func NewBackupEnv(s *program.Session, backupSettings settings.BackupSettings) backups.Env {
	env := backups.Env{Now: s.Now, Say: s.Say, Bucket: backupSettings.S3Options()}
	if s.IsRetryFlagSet() {
		env.Retry = &s.Retry
	}
	if s.IsFlagOnCommandLine("timeout") {
		env.Timeout = s.Timeout
	}
	return env
}

// Output holds the flags of a backup command.
type Output struct {
	backups.Output
	defaultDir                  string
	recipients, recipientsFiles []string
	incrementalFlag             string
}

const outputHelp = `

The destination is --dir, or else the backup-dir setting: a directory or s3://BUCKET/PREFIX. The
command prints the file's timestamped name. The file is verified as it is written, and appears only
once it is complete and stored. If you write to standard output (--to -), check the exit code:
nothing else shows that the backup is complete.

--keep N deletes backups older than the last N good ones in the same timeline. A restore or a disk
loss starts a new timeline, so backups from before it are never deleted. Pruning runs before and
after each backup.

The backup is encrypted to all keys in backup-recipients and --recipient, so this machine needs no
decryption key. Outside test countries, a key is required unless the recipient is "none". Buckets
always require one. An unavailable bucket is retried for 5 minutes; --retry changes that limit.

To schedule backups, use the packaged systemd timer: see backups.md in the manual. In containers,
use --every, which keeps running and retries failed backups. After a restart, the interval counts
from the newest backup.`

// AddTo registers the flags and their help on c. The command must call Configure before it uses o.
func (o *Output) AddTo(c *cobra.Command) {
	c.Long += outputHelp
	o.MinFree = backups.DefaultMinFreeBytes

	f := c.Flags()
	f.StringVar(&o.To, "to", "", "new file to write, or - for standard output")
	program.BackupFile.MarkFlagAsOutput(f, "to")
	cli.AnnotateUnencryptedSecrets(c, "give --recipient, or set backup-recipients")
	f.StringVar(&o.Dir, "dir", "", "existing directory or s3://BUCKET/PREFIX to write to; overrides backup-dir")
	f.StringVar(&o.defaultDir, "default-dir", "", "fallback `directory` if neither --dir nor backup-dir is set")
	f.IntVar(&o.Keep, "keep", 0, "number of good backups to keep; 0 keeps all")
	f.Var(settings.ByteSizeFlag[uint64]{Bytes: &o.MinFree}, "min-free", "fail rather than leave less than this much free space in the directory")
	f.DurationVar(&o.Every, "every", 0, "keep running, and back up at this `interval`, such as 24h")
	f.StringArrayVar(&o.recipients, "recipient", nil, "encrypt to this age public `key` (age1…), or none; can be repeated")
	f.StringArrayVar(&o.recipientsFiles, "recipients-file", nil, "encrypt to the age public keys in this `file`; can be repeated")
}

// Configure fills in defaults from the server's settings, and validates the flags.
func (o *Output) Configure(s *program.Session, backupSettings settings.BackupSettings) error {
	o.Env = NewBackupEnv(s, backupSettings)
	o.Stdout = s.Stdout
	o.Recipients = func() ([]age.Recipient, error) { return o.readRecipients(backupSettings) }
	o.AllowUnencrypted = slices.ContainsFunc(slices.Concat(backupSettings.Recipients, o.recipients), settings.IsNoEncryptionValue)

	c := s.Command
	if !c.Flags().Changed("to") && !c.Flags().Changed("dir") {
		o.Dir = cmp.Or(backupSettings.Dir, o.defaultDir)
	}
	// The error must not include the URL, because the URL may contain credentials.
	if _, _, err := s3.ParseLocation(o.Dir); err != nil && s3.IsURL(o.Dir) {
		return errtag.Usagef("the backup location is neither a directory nor a bucket: %w", err)
	}

	needsDir := c.Flags().Changed("keep") || c.Flags().Changed("min-free")
	scheduled := c.Flags().Changed("every")
	incremental := c.Flags().Changed(o.incrementalFlag)

	switch {
	case o.To == "" && o.Dir == "":
		return errtag.Usagef("%s needs --to or --dir, or the setting backup-dir: see %[1]s --help", c.CommandPath())
	case o.To != "" && o.Dir != "":
		return errtag.Usagef("--to and --dir both say where the backup goes: give one of them")
	case s3.IsURL(o.To):
		return errtag.Usagef("--to names a local file: give a bucket as --dir, or in the setting backup-dir")
	case needsDir && o.Dir == "":
		return errtag.Usagef("--keep and --min-free work only with --dir: give it in place of --to")
	case o.Keep < 0:
		return errtag.Usagef("--keep is %d: expected a number of backups, or 0 to keep all", o.Keep)
	case scheduled && o.Dir == "":
		return errtag.Usagef("--every works only with --dir: give it in place of --to")
	case scheduled && o.Every < time.Second:
		return errtag.Usagef("--every is %s: expected at least 1s", o.Every)
	case incremental && !scheduled:
		return errtag.Usagef("--%s works only with --every, such as --every 24h", o.incrementalFlag)
	case incremental && o.IncrementalEvery < time.Second:
		return errtag.Usagef("--%s is %s: expected at least 1s", o.incrementalFlag, o.IncrementalEvery)
	}
	return nil
}

// AddIncrementalFlag registers the flag that sets the interval of the command's incremental backups. See Run.
func (o *Output) AddIncrementalFlag(c *cobra.Command, flagName, usage string) {
	o.incrementalFlag = flagName
	c.Flags().DurationVar(&o.IncrementalEvery, flagName, 0, usage)
}

// SaveAndPrintPath takes one backup, and prints its path if the file name was generated (--dir).
func (o *Output) SaveAndPrintPath(ctx context.Context, s *program.Session, source backups.BackupSource) error {
	saved, err := o.Save(ctx, source)
	if err != nil || o.To == "-" {
		return err
	}
	return s.Show(saved, func(w io.Writer) {
		if o.Dir != "" {
			fmt.Fprintln(w, saved.File)
		}
	})
}

// readRecipients returns the age public keys from both the settings and the flags. The flags do not override the settings,
// because the operator may want to restore with any of the keys.
func (o *Output) readRecipients(where settings.BackupSettings) ([]age.Recipient, error) {
	all, err := where.ParsePublicKeys()
	if err != nil {
		return nil, err
	}

	for _, value := range o.recipients {
		recipients, err := settings.ParseAgePublicKeys(value)
		if err != nil {
			return nil, fmt.Errorf("--recipient: %w", err)
		}
		all = append(all, recipients...)
	}

	for _, path := range o.recipientsFiles {
		text, err := input.ReadFile(path, maxKeyFile)
		if err != nil {
			return nil, fmt.Errorf("--recipients-file: %w", err)
		}

		recipients, err := settings.ParseAgePublicKeys(string(text))
		if err != nil {
			return nil, fmt.Errorf("--recipients-file %s: %w", path, err)
		}
		all = append(all, recipients...)
	}
	return all, backups.CheckAgeKeysCompatible(all)
}
