package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/backupflags"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/node/fsm"
	"github.com/dcann/dcann/node/restore"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

type restoreOptions struct {
	backupflags.Restore
	config     string
	changes    []string
	noChanges  bool
	unverified bool
	ignoreDir  bool
	trust      restore.TrustConfig
}

func NewRestoreCommand(a *program.Session) *cobra.Command {
	var o restoreOptions
	c := &cobra.Command{
		Use:   "restore --config FILE [--identity KEY] [--until TIME] [SOURCE]",
		Short: "restore a node or a cluster from a backup",
		Long: `Restores a registry after all its nodes have lost their data. Stop every node, run this command on
each voter, and start them again. The data directory must be empty: see dcann cluster reset. If any
node still has its data, see dcann cluster recover instead. disaster.md in the manual has all steps.

The command unpacks the full backup that leads to the latest recovery point, and replays all nodes'
change files, verifying the state hash after each. A failed restore leaves nothing behind. If you
name a single backup, the change files beside it are replayed too, or else those of --changes.

If the node's backup-dir has later writes than the files that you name, the command fails. Add
--changes to restore those writes too, or --ignore-backup-dir to lose them. Every voter must restore
the same files. A plan and a test restore only warn.

The last checkpoint in the files must be signed by a key that you trust: the node's checkpoint key,
or one from the policies that follow from its policy file, from its root zone, or from --trust. The
time of that checkpoint is the recovery point. Later writes are restored if their signatures are
valid, but some may be missing. Later writes from abroad, such as an arrival, cannot be verified. The
command leaves out these and the writes that depend on them, and lists each.

A test restore without any key runs all other checks, and then fails.

To add a node to a running cluster, you need no backup: joining copies all data.`,
		Example: `  dcann restore --config /etc/dcann/node.yaml --identity backup-key.txt
  dcann restore --config /etc/dcann/node.yaml --identity backup-key.txt --until 2026-07-01T14:30:00Z
  dcann restore --config /etc/dcann/node.yaml --identity backup-key.txt --trust trust.txt
  dcann restore --config /etc/dcann/node.yaml --plan
  dcann restore --config D/n1/node.yaml xa-2026-07-01.backup
  dcann restore --rehearse scratch --identity backup-key.txt --trust trust.txt copies
  dcann restore --config backups.yaml --identity key.txt --trust trust.txt --rehearse scratch --unattended`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	o.AddTo(c)
	f := c.Flags()
	f.StringVar(&o.config, "config", "", "the node's configuration file (as for dcann serve --config)")
	f.StringArrayVar(&o.changes, "changes", nil, "also use the files in this `directory` or bucket; can be repeated")
	f.BoolVar(&o.noChanges, "no-changes", false, "restore the named backup alone, without the change files beside it")
	f.BoolVar(&o.ignoreDir, "ignore-backup-dir", false, "restore SOURCE even if backup-dir has later writes, and lose those")
	f.StringVar(&a.TrustFile, "trust", "",
		"trust `file` that the registry had published, or the keys from its log lines, separated by commas")
	f.BoolVar(&o.unverified, "unverified", false, "restore files that no trusted checkpoint proves; they may be forged")

	c.RunE = func(c *cobra.Command, args []string) error {
		return o.CloseAndRecordOutcome(c.Context(), "registry", o.run(a, c, args))
	}
	return c
}

func (o *restoreOptions) run(a *program.Session, c *cobra.Command, args []string) error {
	config, err := o.complete(a, c, args)
	switch {
	case err != nil:
		return err
	case o.PlanOnly:
		a.Say("a plan checks no signature, and only estimates the recovery point. A test restore (--rehearse) proves it")
		r := restore.Restore{RestoreSelector: &o.RestoreSelector, Country: config.Country, Changes: o.changes}
		return r.PrintPlan(c.Context())
	case o.IsTestRestore:
		return runTestRestore(c.Context(), a, o, config)
	}
	return runRestore(c.Context(), a, o, config)
}

// The method complete validates the flags, and returns the node's settings. With --plan or --rehearse, the configuration file is
// optional. If there is no file, the settings are zero.
func (o *restoreOptions) complete(a *program.Session, c *cobra.Command, args []string) (config node.Config, err error) {
	if err := o.Configure(a); err != nil {
		return config, err
	}
	f := c.Flags()
	if err := a.SetFlagFromEnv(f.Lookup("config")); err != nil {
		return config, err
	}

	var backupSettings settings.BackupSettings
	onlyReads := o.IsTestRestore || o.PlanOnly
	switch {
	case onlyReads && (o.config == "" || settings.HasOnlyBackupSettings(o.config)):
		backupSettings, err = settings.ReadBackupSettings(a, o.config)
	case f.Changed("config"):
		config, backupSettings, err = nodeconfig.LoadConfigAndBackupSettings(a, o.config)
	default:
		err = errtag.Usagef("%s needs --config: see %[1]s --help", c.CommandPath())
	}
	if err != nil {
		return config, err
	}

	if err := o.LocateBackup(backupSettings, args); err != nil {
		return config, err
	}
	if o.ignoreDir && len(args) == 0 {
		return config, errtag.Usagef("--ignore-backup-dir needs another SOURCE: name the directory, the bucket or the backup to restore")
	}
	// A restore normally searches backup-dir for changes later than its source. A scheduled test restore skips that search, and
	// checks the age of the backups instead.
	if o.ignoreDir || o.TestRestore.Unattended {
		o.BackupDir = ""
	}
	if o.noChanges && (o.File == "" || len(o.changes) > 0 || !o.Until.IsZero()) {
		return config, errtag.Usagef("--no-changes restores one backup alone: name that backup, and leave out --changes and --until")
	}

	o.trust, err = o.trustOf(a, config)
	return config, err
}

func runRestore(ctx context.Context, a *program.Session, o *restoreOptions, config node.Config) error {
	done, err := o.restore(ctx, a, config)
	if err != nil {
		return err
	}

	a.Say("%s, was restored into %s", describeArchive(done.Backup), config.Data)
	o.printRecoveryPoint(a, done)
	warnOfLostSettings(a, config, done.State)
	if last, err := proof.ParseCheckpoint(done.State.Published); err == nil {
		a.Say("the restored data has %d published entries of the log %s. "+
			"The restore ends that log and starts one under a new origin (log name)", last.Size, last.Origin)
		a.Say(newLogAdvice)
	}
	a.Say("the registry will use this machine's clock, which says %s: if that is wrong, set the clock before you start the node",
		a.Now().UTC().Format(time.RFC3339))

	shown := map[string]any{"reached": done.RecoveryPoint, "proved": done.Proved, "lastWrite": done.LastWrite,
		"index": done.State.Index, "stateHash": done.State.StateHash, "files": done.Files,
		"leftOut": done.OmittedWrites, "leftOutRecords": done.OmittedRecords}
	return a.Show(shown, func(io.Writer) {})
}

// warnOfLostSettings warns if the restored registry would lose its witnesses, or would run at an outdated cluster version.
func warnOfLostSettings(a *program.Session, config node.Config, restored archive.Header) {
	// The first signature is the log's own, so any further signature is from a witness.
	const signatureLine = "\n— "
	if strings.Count(restored.Published, signatureLine) > 1 && !asksWitnesses(config) {
		a.Say("WARNING: witnesses have cosigned the last checkpoint, but the settings have neither 'witnesses' nor 'zone-root'. " +
			"If this node is to replace the registry, add the one that the registry had before you start the node")
	}
	if restored.ClusterVersion < state.MaxClusterVersion {
		a.Say("WARNING: the restored data has cluster version %d, and this release supports %d: "+
			"once all nodes run, raise it with dcann cluster upgrade", restored.ClusterVersion, state.MaxClusterVersion)
	}
}

// The method restore unpacks a backup into the data directory that config names, and replays the change files that follow the
// backup.
func (o *restoreOptions) restore(ctx context.Context, a *program.Session, config node.Config) (restore.Result, error) {
	unpacking := a.NewProgress("restore")
	replaying := a.NewProgress("change files")
	r := restore.Restore{RestoreSelector: &o.RestoreSelector, Country: config.Country, Changes: o.changes, NoChanges: o.noChanges, Trust: o.trust,
		Progress: replaying.SetItemsDone}
	r.Unpack = func(in *backups.Reader, prepare func(*fsm.RestoringState, archive.Header) error) (archive.Header, error) {
		defer unpacking.ClearLine()
		defer replaying.ClearLine()
		h, err := node.Restore(ctx, config, in, node.RestoreOptions{Progress: unpacking.SetBytesDone, Prepare: prepare})
		return h, program.ClassifyConfigError(in.UnderlyingReadError(err))
	}

	done, err := r.Run(ctx)
	if errors.Is(err, context.Canceled) {
		return done, registry.Errorf(registry.Unavailable, "interrupted: nothing was restored, and %s is still empty", config.Data)
	}
	return done, err
}

// printRecoveryPoint prints the recovery point of a restore, and any warnings about it.
func (o *restoreOptions) printRecoveryPoint(a *program.Session, done restore.Result) {
	if done.Files == 0 {
		warnOfStale(a, done.Backup)
	}
	for _, warning := range done.Warnings {
		a.Say("WARNING: %s", warning)
	}

	reach := fmt.Sprintf("reached the recovery point %s, index %d, state hash %s", done.RecoveryPoint, done.State.Index, done.State.StateHash)
	if len(o.changes) > 0 || o.File == "" || done.Files > 0 {
		reach = fmt.Sprintf("change files replayed: %d; %s", done.Files, reach)
	}
	a.Say("%s", reach)

	if done.LastWrite > done.RecoveryPoint {
		a.Say("that is the time of the last checkpoint. "+
			"Later entries, up to %s, are restored too, but nothing proves that they are complete",
			done.LastWrite)
	}
	if !done.Proved && o.unverified {
		a.Say("WARNING: no trusted checkpoint proves this recovery point, so the files may be forged")
	}
}
