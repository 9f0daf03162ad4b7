package verifycmd

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/wire"
)

type watchOptions struct {
	session  *program.Session
	args     []string               // identifiers and lists
	given    func(flag string) bool // reports whether the named flag is on the command line
	untilNow bool

	// Flags for streaming a registry's log.
	after string
	seals bool

	// Flags for watching lookup results.
	resolveFlags
	answers bool
	table   bool
	state   string
	every   time.Duration
}

func NewWatchCommand(s *program.Session) *cobra.Command {
	opts := &watchOptions{session: s}
	c := &cobra.Command{
		Use:   "watch [DID… | FILE | -]",
		Short: "watch passports or a registry for changes",
		Long: watchAnswersHelp + `

In all other cases, it streams one registry's log, unverified and in order, and reconnects
automatically. Passports appear under a key derived from their identifier. If you pass identifiers,
only their entries are shown, by name. To resume later, pass the last cursor (the first column) to
--after.

With up to 10 identifiers and a log of over 50,000 entries, the command sends the identifiers to
the registry, so that it can skip to their entries. To keep them private, pass --after 0.

A restore or a recovery can lose changes. If you have seen a lost change, a line on standard error
gives a cursor. Discard all changes after that cursor; the changes that follow replace them. With
-o json, the stream also contains {"forgetAfter":"CURSOR"}.

The command fails if the registry has none of the changes up to --after. Check that the cursor is
from this registry. If it is, discard everything and restart with --after start.`,
		Example: `  dcann watch customers.csv
  dcann watch customers.csv --table | python3 table.py
  dcann watch --answers did:dcann:xz:b… -o json
  dcann watch customers.csv --until-now        what has changed since the last run
  dcann watch
  dcann watch --after 1795000000000.1200 -o json
  dcann watch did:dcann:xz:b…`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}
	f := c.Flags()
	f.StringVar(&opts.after, "after", wire.CursorStart, "resume after this cursor; start is the beginning of the log")
	f.BoolVar(&opts.untilNow, "until-now", false, "stop after one round of a list, or at the end of the log")
	f.BoolVar(&opts.seals, "seals", false, "also print the log's seals; a seal's root covers all earlier changes")
	f.BoolVar(&opts.answers, "answers", false, "report changes to these identifiers' results, as for a list")
	f.BoolVar(&opts.table, "table", false, "print JSON events that keep a table: every result, its changes, and whether it is fresh")
	f.StringVar(&opts.state, "state", "",
		"`file` that stores the last results (default: one per list, under watch/ in your wallet directory)")
	program.EditedFile.MarkFlagAsOutput(f, "state")
	f.DurationVar(&opts.every, "every", 0, "interval between rounds (default: pause as long as the last round took, and at least 5s)")
	opts.AddColumnFlag(f)
	opts.addTrust(s, f)
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.args = args
		opts.given = f.Changed
		return runWatch(c.Context(), opts)
	}
	return c
}

func runWatch(ctx context.Context, opts *watchOptions) error {
	forAnswers := []string{"table", "state", "every", "column", "unverified", "hint", "zone", "zone-root"}
	switch {
	case !opts.answers && !slices.ContainsFunc(opts.args, lists.IsListArg) && !slices.ContainsFunc(forAnswers, opts.given):
		if err := opts.session.RejectFlagsIfSet("on the event stream, which is not verified (identifiers with --answers are)", "trust"); err != nil {
			return err
		}
		return watchLog(ctx, opts)
	case len(opts.args) == 0 || opts.given("after") || opts.seals:
		return errtag.Usagef("to watch lookup results, dcann watch expects identifiers or a file that lists them; " +
			"--after and --seals cannot be used in this mode")
	}
	return watchAnswers(ctx, opts)
}
