package verifycmd

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

func NewWatchCommand(s *cli.Session) *cobra.Command {
	var after string
	var until, seals bool
	c := &cobra.Command{
		Use:   "watch [DID… | FILE | -]",
		Short: "follow what changes for your customers, or in a registry",
		Long: watchAnswersHelp + `

Otherwise it prints the journal of one registry, unverified: every change as it happens,
in order. It takes up the stream again when it breaks. Passports appear by a key that takes
the identifier to compute: with identifiers, only their own entries are shown, by name.

To go on later, give --after the last cursor that was printed, the first column.

A registry that was restored from a backup, or recovered by a node that lacked
entries, has other changes in place of those that it lost. If some of these were
printed or are before --after, a line on standard error says after which cursor to
forget what was printed; what follows is in its place. With -o json a line
{"forgetAfter":"CURSOR"} stands among the changes, too, at the place where it holds.

If the registry has none of the changes up to --after, the command ends with an error: the
cursor may be of another registry. If not, forget everything and begin with --after start.`,
		Example: `  dcann watch customers.csv
  dcann watch --answers did:dcann:xz:b… -o json
  dcann watch customers.csv --until-now        what has changed since the last run
  dcann watch
  dcann watch --after 1795000000000.1200 -o json
  dcann watch did:dcann:xz:b…`,
		Args: cobra.ArbitraryArgs,
	}
	c.Flags().StringVar(&after, "after", wire.CursorStart, "cursor after which to begin, as printed; start is the beginning of the journal")
	c.Flags().BoolVar(&until, "until-now", false, "stop after one round of a list, or at the end of the journal")
	c.Flags().BoolVar(&seals, "seals", false, "print the seals of the log, too: all changes before a seal are in its root")
	var answers watchFlags
	answers.add(s, c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error {
		if answers.wanted(c.Flags(), args) {
			if len(args) == 0 || c.Flags().Changed("after") || seals {
				return cli.Usagef("to watch answers, dcann watch expects identifiers or a list, and neither --after nor --seals")
			}
			return watchAnswers(c.Context(), s, args, answers, until)
		}
		known := map[wire.Subject]registry.ID{}
		for _, arg := range args {
			id, err := cli.ParseID(arg)
			if err != nil {
				return err
			}
			known[wire.Subject(id.Subject())] = id
		}
		from, err := wire.ParseCursor(after)
		if err != nil {
			return cli.Usagef("--after %v", err)
		}
		reg, err := s.Network().Client()
		if err != nil {
			return err
		}
		defer reg.Close()
		if len(known) > 0 && s.Output == "text" {
			s.Say("these are only the record's own entries in one registry: " +
				"add --answers to hear of vaults, providers and other countries")
		}
		follow := client.Follow{
			After: from, Live: !until, Seals: seals,
			Disconnected: func(err error) { s.Say("connection lost, trying again: %v", err) },
			Parted:       func(last wire.Cursor, why error) { parted(s, last, why) },
		}
		err = reg.Events(c.Context(), follow, func(e wire.Event) error {
			id, wanted := known[e.Subject]
			if len(known) > 0 && !wanted && e.Root == "" {
				return nil
			}
			if wanted {
				e.ID = id
			}
			return event(s, e)
		})
		if c.Context().Err() != nil {
			return nil // interrupted: the usual end of dcann watch
		}
		return err
	}
	return c
}

// parted reports that the changes printed after last are no longer in the journal.
func parted(s *cli.Session, last wire.Cursor, why error) {
	s.Say("forget the changes after %s: the registry has lost them, and what follows is in their place (%v)", last, why)
	if s.Output == "json" {
		_ = cli.PrintLine(s.Stdout, `{"forgetAfter":"%s"}`, last) // if this write fails, so does the next
	}
}

// event prints one change as one line.
func event(s *cli.Session, e wire.Event) error {
	if s.Output == "json" {
		line, err := wire.Encode(e)
		if err != nil {
			return err
		}
		_, err = s.Stdout.Write(append(line, '\n'))
		return err
	}
	return cli.PrintLine(s.Stdout, "%s  %s  %-10s  %s", e.Cursor, e.Time, e.Type, cli.About(e))
}
