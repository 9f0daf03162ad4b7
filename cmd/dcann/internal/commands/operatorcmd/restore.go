package operatorcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/backups/replay"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/server/nodeconfig"
	"github.com/dcann/dcann/internal/server/process"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/state"
)

type restoreOptions struct {
	config    string
	input     backups.Input
	choice    backups.Choice
	rehearsal backups.Rehearsal
	changes   []string
}

// NewRestoreCommand returns dcann restore.
func NewRestoreCommand(a *program.Session) *cobra.Command {
	var o restoreOptions
	c := &cobra.Command{
		Use:   "restore --config FILE [--identity KEY] [--until TIME] [SOURCE]",
		Short: "restore a node or a cluster from a backup",
		Long: `Restores a registry that has lost all its nodes' data. Stop every node, run this command on each
voter, and start them. The data directory must be empty: dcann cluster reset empties it. If any
node still has its data, see dcann cluster recover. The manual's disaster.md has all steps.

The command unpacks the best full backup, replays the change files of all nodes, and checks the
state's hash after each. It then prints the recovery point: later writes are lost. A failed
restore leaves nothing behind. If you name a single backup, only the change files of --changes are
replayed.

A node that is added to a running cluster needs no backup: it gets everything when it is joined.`,
		Example: `  dcann restore --config /etc/dcann/node.yaml --identity backup-key.txt
  dcann restore --config /etc/dcann/node.yaml --identity backup-key.txt --until 2026-07-01T14:30:00Z
  dcann restore --config /etc/dcann/node.yaml --plan
  dcann restore --config D/n1/node.yaml xa-2026-07-01.backup
  dcann restore --rehearse scratch --identity backup-key.txt copies
  dcann restore --config backups.yaml --identity key.txt --rehearse scratch --unattended --metrics-file rehearsal.prom`,
	}

	c.Long += backups.RestoreHelp
	c.Args = cli.AtMost("SOURCE")
	o.input.AddTo(c)
	o.choice.AddTo(c)
	o.rehearsal.AddTo(c)
	f := c.Flags()
	f.StringVar(&o.config, "config", "", "file that the node will be started with (dcann serve --config)")
	f.StringArrayVar(&o.changes, "changes", nil, "also take the files in this `directory` or bucket; can be repeated")

	c.RunE = func(c *cobra.Command, args []string) error {
		return o.rehearsal.Record(c.Context(), a, "registry", o.run(a, c, args))
	}
	return c
}

func (o *restoreOptions) run(a *program.Session, c *cobra.Command, args []string) error {
	config, err := o.complete(a, c, args)
	switch {
	case err != nil:
		return err
	case o.choice.PlanOnly:
		return o.showPlan(c.Context(), a, config.Country)
	case o.rehearsal.Wanted():
		return rehearse(c.Context(), a, o, config)
	}
	return runRestore(c.Context(), a, o, config)
}

// complete checks the flags, and returns the node's settings. They are zero for a plan or a rehearsal without a node's file.
func (o *restoreOptions) complete(a *program.Session, c *cobra.Command, args []string) (config node.Config, err error) {
	if err := o.rehearsal.Check(a); err != nil {
		return config, err
	}
	f := c.Flags()
	if err := a.FromEnv(f.Lookup("config")); err != nil {
		return config, err
	}

	onlyReads := o.rehearsal.Wanted() || o.choice.PlanOnly
	switch {
	case onlyReads && (o.config == "" || process.HasOnlyBackupSettings(o.config)):
		o.input.Settings, err = process.ReadBackupSettings(a, o.config)
	case f.Changed("config"):
		config, o.input.Settings, err = nodeconfig.SettingsOf(a, o.config)
	default:
		err = program.Usagef("%s needs --config: see %[1]s --help", c.CommandPath())
	}
	if err != nil {
		return config, err
	}

	if err := o.choice.Locate(&o.input, args); err != nil {
		return config, err
	}
	if !o.choice.Until.IsZero() && o.choice.File != "" && len(o.changes) == 0 {
		return config, program.Usagef("for a single backup, --until works only with --changes: name the directory in place of the backup")
	}
	return config, nil
}

func runRestore(ctx context.Context, a *program.Session, o *restoreOptions, config node.Config) error {
	done, err := o.restore(ctx, a, config)
	if err != nil {
		return err
	}

	a.Say("%s, was restored into %s", describeArchive(done.backup), config.Data)
	o.sayReach(a, done)
	if last, err := proof.ParseCheckpoint(done.state.Published); err == nil {
		a.Say("the restored data has %d published entries of the log %s. "+
			"The restore ends that log and starts one under a new origin (log name). Run dcann trust, "+
			"and send the line that begins with 'log' to the registry's witnesses, its users and the board of its root zone",
			last.Size, last.Origin)
	}
	a.Say("the registry will use this machine's clock, which says %s: if that is wrong, set the clock before you start the node",
		a.Now().UTC().Format(time.RFC3339))

	shown := map[string]any{"reached": done.Reached, "index": done.state.Index, "stateHash": done.state.StateHash, "files": done.Files}
	return a.Show(shown, func(io.Writer) {})
}

// restored describes a finished restore.
type restored struct {
	replay.Result
	backup archive.Header
	state  archive.Header // after the replay
}

// restore puts a backup, and the changes that follow it, into the data directory of config.
func (o *restoreOptions) restore(ctx context.Context, a *program.Session, config node.Config) (done restored, err error) {
	if o.choice.File != "" {
		done, err = o.restoreNamed(ctx, a, config)
	} else {
		done, err = o.restoreChosen(ctx, a, config)
	}

	if errors.Is(err, context.Canceled) {
		return done, registry.Errorf(registry.Unavailable, "interrupted: nothing was restored, and %s is still empty", config.Data)
	}
	return done, err
}

// install unpacks a backup, and replays the files that changesFor returns for its state.
func (o *restoreOptions) install(ctx context.Context, a *program.Session, config node.Config, in *backups.Reader,
	changesFor func(*state.Store, archive.Header) ([]backups.ChangeFile, error)) (done restored, err error) {
	prepare := func(st *state.Store, h archive.Header) error {
		done.backup = h
		files, err := changesFor(st, h)
		if err != nil {
			return err
		}
		done.Result, err = o.replay(ctx, a, st, h, files)
		return err
	}

	p := a.Progress("restore")
	done.state, err = node.RestoreWith(ctx, config, in, node.RestoreOptions{Progress: p.At, Prepare: prepare})
	p.End()
	return done, program.ConfigError(in.Cause(err))
}

func (o *restoreOptions) replay(ctx context.Context, a *program.Session, st *state.Store, h archive.Header,
	files []backups.ChangeFile) (replay.Result, error) {
	p := a.Progress("change files")
	defer p.End()
	read := func(f backups.File, use func(io.Reader) error) error { return o.input.Read(ctx, f, use) }
	return replay.Run(ctx, st, h, replay.Plan{Files: files, Until: o.choice.Until, Read: read, Progress: p.Count})
}

// sayReach says up to when the restored state has the registry's writes.
func (o *restoreOptions) sayReach(a *program.Session, done restored) {
	if done.Files == 0 {
		warnOfStale(a, done.backup)
	}
	for _, warning := range done.Warnings {
		a.Say("WARNING: %s", warning)
	}

	reach := fmt.Sprintf("reached the recovery point %s, index %d, state hash %s", done.Reached, done.state.Index, done.state.StateHash)
	if len(o.changes) > 0 || o.choice.File == "" {
		reach = fmt.Sprintf("change files replayed: %d; %s", done.Files, reach)
	}
	a.Say("%s", reach)
}
