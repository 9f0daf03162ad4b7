package verifycmd

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry/wire"
)

type watchOptions struct {
	session  *program.Session
	args     []string               // identifiers and lists
	given    func(flag string) bool // whether the command line has a flag
	untilNow bool

	// For the journal.
	after string
	seals bool

	// For answers.
	resolveFlags
	answers bool
	state   string
	every   time.Duration
}

// NewWatchCommand returns dcann watch.
func NewWatchCommand(s *program.Session) *cobra.Command {
	opts := &watchOptions{session: s}
	c := &cobra.Command{
		Use:   "watch [DID… | FILE | -]",
		Short: "watch passports or a registry for changes",
		Long: watchAnswersHelp + `

Otherwise it prints the journal of one registry, unverified: every change as it happens,
in order. It takes up the stream again when it breaks. Passports appear by a key that takes
the identifier to compute: with identifiers, only their own entries are shown, by name.

To go on later, give --after the last cursor that was printed, the first column.

A registry can lose changes, in a restore from a backup or in a recovery. If you have seen a lost
change, a line on standard error names a cursor. Forget all changes after that cursor: the
changes that follow replace them. With -o json, the line {"forgetAfter":"CURSOR"} also stands
among the changes.

If the registry has none of the changes up to --after, the command fails. Check that the cursor
is from this registry. If it is, forget everything and begin with --after start.`,
		Example: `  dcann watch customers.csv
  dcann watch --answers did:dcann:xz:b… -o json
  dcann watch customers.csv --until-now        what has changed since the last run
  dcann watch
  dcann watch --after 1795000000000.1200 -o json
  dcann watch did:dcann:xz:b…`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{program.OnlyReads: "yes"},
	}
	f := c.Flags()
	f.StringVar(&opts.after, "after", wire.CursorStart, "cursor after which to begin, as printed; start is the beginning of the journal")
	f.BoolVar(&opts.untilNow, "until-now", false, "stop after one round of a list, or at the end of the journal")
	f.BoolVar(&opts.seals, "seals", false, "print the seals of the log, too: all changes before a seal are in its root")
	f.BoolVar(&opts.answers, "answers", false, "report what changes the answers for these identifiers, as for a list")
	f.StringVar(&opts.state, "state", "",
		"`file` that keeps the last answers (default: one for this list, in watch/ in your wallet directory)")
	f.DurationVar(&opts.every, "every", 0, "how often a round begins (default: a pause as long as the round took, and at least 5s)")
	opts.AddColumn(f)
	opts.addTrust(s, f)
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.args = args
		opts.given = f.Changed
		return runWatch(c.Context(), opts)
	}
	return c
}

func runWatch(ctx context.Context, opts *watchOptions) error {
	forAnswers := []string{"state", "every", "column", "unverified", "hint", "zone", "zone-root"}
	switch {
	case !opts.answers && !slices.ContainsFunc(opts.args, lists.IsList) && !slices.ContainsFunc(forAnswers, opts.given):
		return watchJournal(ctx, opts)
	case len(opts.args) == 0 || opts.given("after") || opts.seals:
		return program.Usagef("to watch lookup results, dcann watch expects identifiers or a file that lists them; " +
			"--after and --seals cannot be used in this mode")
	}
	return watchAnswers(ctx, opts)
}
