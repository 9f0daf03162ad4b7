package operator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/backups"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/replay"
	"github.com/dcann/dcann/cmd/dcann/internal/serve"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/node/archive"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

type restoreOptions struct {
	config    string
	input     backups.Input
	rehearsal backups.Rehearsal
	changes   []string
	until     time.Time
}

// NewRestoreCommand returns dcann restore.
func NewRestoreCommand(a *cli.Session) *cobra.Command {
	var o restoreOptions
	c := &cobra.Command{
		Use:   "restore --config FILE [--changes DIR [--until TIME]] ARCHIVE",
		Short: "restore a node or a cluster from a backup",
		Long: `Puts what dcann backup wrote into the empty data directory of a node that does not run. The
archive is verified as it is read; one that is cut off or altered is refused whole, and leaves
nothing behind. ARCHIVE - reads standard input. An encrypted backup needs --identity.

--changes then replays the files of dcann backup --changes, and checks the state's hash after
each. Files of several nodes fill each other's gaps. A gap, or a cut or foreign file, fails the
restore; the message names the last time that --until can reach. Without --changes, all that was
acknowledged after the backup is lost.

For a new cluster, after the old one was lost: dcann cluster init --policy, with the policy of
the old one (or the old cluster's own node.yaml files, and new data directories), then restore
the same files on each founding node, then start them. The manual's disaster.md has all steps.

A node that is to be added to a running cluster needs no backup: it gets everything when it is
joined.`,
		Example: `  dcann restore --config D/n1/node.yaml xa-2026-07-01.backup
  dcann restore --config D/n1/node.yaml --changes copies xa-2026-07-01.backup
  dcann restore --config D/n1/node.yaml --changes copies --until 2026-07-01T14:30:00Z xa-2026-07-01.backup
  dcann restore --rehearse scratch xa-2026-07-01.backup`,
		Args: cli.Exactly("ARCHIVE"),
	}

	o.input.AddTo(c)
	o.rehearsal.AddTo(c)
	f := c.Flags()
	f.StringVar(&o.config, "config", "", "file that the node will be started with (dcann serve --config)")
	f.StringArrayVar(&o.changes, "changes", nil, "replay the change files in this `directory`; can be repeated")
	until := f.String("until", "", "with --changes: stop at this `time`, such as 2026-07-01T14:30:00Z")

	c.RunE = func(c *cobra.Command, args []string) error {
		if f.Changed("until") {
			if err := o.setUntil(*until); err != nil {
				return err
			}
		}

		if err := a.FromEnv(f.Lookup("config")); err != nil {
			return err
		}
		if o.rehearsal.Wanted() {
			return rehearse(c.Context(), a, &o, args[0])
		}
		if !f.Changed("config") {
			return cli.Usagef("%s needs --config: see %[1]s --help", c.CommandPath())
		}
		return runRestore(c.Context(), a, &o, args[0])
	}
	return c
}

// setUntil requires a time zone: a guess could lose hours of changes.
func (o *restoreOptions) setUntil(typed string) error {
	if len(o.changes) == 0 {
		return cli.Usagef("--until works only with --changes")
	}

	text := strings.ToUpper(input.Token(typed))
	text = strings.NewReplacer("UTC", "Z", "T", "").Replace(text)
	for _, clock := range []string{"15:04:05Z07:00", "15:04:05Z0700", "15:04Z07:00", "15:04Z0700"} {
		if t, err := time.Parse(time.DateOnly+clock, text); err == nil && !t.IsZero() {
			o.until = t
			return nil
		}
	}
	return cli.Usagef("--until is %q: expected a date, a time and its zone, such as 2026-07-01T14:30:00Z or 2026-07-01T16:30+02:00", typed)
}

func runRestore(ctx context.Context, a *cli.Session, o *restoreOptions, path string) error {
	config, err := serve.ConfigOf(a, o.config)
	if err != nil {
		return err
	}
	done, err := o.restore(ctx, a, config, path)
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

// restore puts the backup at path, and the changes that follow it, into the data directory of config.
func (o *restoreOptions) restore(ctx context.Context, a *cli.Session, config node.Config, path string) (done restored, _ error) {
	files, err := backups.ListChanges(o.changes...)
	if err != nil {
		return done, cli.Usagef("--changes: %w", err)
	}
	if len(o.changes) > 0 && len(files) == 0 {
		return done, cli.Usagef("--changes: there is no change file in %s: name the directory that has them, "+
			"or leave the flag out to restore only the backup", strings.Join(o.changes, " or "))
	}

	in, err := o.input.Open(ctx, a, path)
	if err != nil {
		return done, err
	}
	defer in.Close()

	prepare := func(st *state.Store, h archive.Header) (err error) {
		done.backup = h
		if len(files) == 0 && path != "-" {
			warnOfLaterChanges(a, st, filepath.Dir(path))
		}
		done.Result, err = o.replay(ctx, a, st, h, files)
		return err
	}

	p := a.Progress("restore")
	done.state, err = node.RestoreWith(ctx, config, in, node.RestoreOptions{Progress: p.At, Prepare: prepare})
	p.End()
	if errors.Is(err, context.Canceled) {
		return done, registry.Errorf(registry.Unavailable, "interrupted: nothing was restored, and %s is still empty", config.Data)
	}
	return done, cli.ConfigError(in.Cause(err))
}

func (o *restoreOptions) replay(ctx context.Context, a *cli.Session, st *state.Store, h archive.Header,
	files []backups.ChangeFile) (replay.Result, error) {
	if len(files) == 0 {
		return replay.Result{Reached: wire.Time(st.LastTime())}, nil
	}

	p := a.Progress("change files")
	defer p.End()
	read := func(path string, use func(io.Reader) error) error { return o.input.ReadMore(ctx, path, use) }
	return replay.Run(ctx, st, h, replay.Plan{Files: files, Until: o.until, Read: read, Progress: p.Count})
}

// warnOfLaterChanges warns if a restore without --changes passes over change files beside its backup.
func warnOfLaterChanges(a *cli.Session, st *state.Store, dir string) {
	files, _ := backups.ListChanges(dir) // the restore needs no right to list the directory
	history := replay.HistoryOf(fmt.Sprintf("%x", st.Incarnations().Present().Name))
	index, _ := st.Applied()

	if slices.ContainsFunc(files, func(f backups.ChangeFile) bool { return f.History == history && f.Last > index }) {
		a.Say("WARNING: %s has changes from after this backup, which this restore leaves out. "+
			"To keep them, do not start the node, and restore again with --changes", dir)
	}
}

// sayReach says up to when the restored state has the registry's writes.
func (o *restoreOptions) sayReach(a *cli.Session, done restored) {
	if done.Files == 0 {
		warnOfStale(a, done.backup)
	}
	for _, warning := range done.Warnings {
		a.Say("WARNING: %s", warning)
	}

	reach := fmt.Sprintf("reached %s, index %d, state hash %s", done.Reached, done.state.Index, done.state.StateHash)
	if len(o.changes) > 0 {
		reach = fmt.Sprintf("change files replayed: %d; %s", done.Files, reach)
	}
	a.Say("%s", reach)
}
