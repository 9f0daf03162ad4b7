package verifycmd

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
)

// resolveFlags are the flags that dcann resolve and dcann watch share.
type resolveFlags struct {
	lists.Flags
	unverified bool
	hint       string
}

func (r *resolveFlags) addTrust(s *cli.Session, f *pflag.FlagSet) {
	f.BoolVar(&r.unverified, "unverified", false, "believe the node, although there is a trust file")
	f.StringVar(&r.hint, "hint", "", "with --zone: `country` to ask first for a passport whose old country has left the zone")
	s.Zone.Add(f)
}

// proving returns errNoTrust if the node is to be believed.
func (r *resolveFlags) proving(ctx context.Context, s *cli.Session, backoff bool) (*proving.Prover, error) {
	var hint registry.Country
	if r.hint != "" {
		var err error
		if hint, err = input.Country(r.hint); err != nil {
			return nil, cli.Usagef("--hint %q: expected the two letters of a country", r.hint)
		}
	}
	if r.unverified {
		return nil, proving.ErrNoTrust
	}
	p, err := proving.NewWithBackoff(ctx, s, backoff)
	if err == nil {
		p.Hint = hint
	}
	return p, err
}

func NewResolveCommand(s *cli.Session) *cobra.Command {
	var flags resolveFlags
	var document, keepGoing bool
	c := &cobra.Command{
		Use:   "resolve (DID… | FILE | -)",
		Short: "find out where passports lead, one or a million",
		Long: `Resolves passports and organisations. Several, or those of a list, are answered in the order
asked; with -o json one answer a line, with the number of the line that it is for. What cannot
be resolved is answered too, with the reason, and the others go on.

` + lists.Help + `

With -o csv, the rows come back with status, endpoints and grant keys in further columns. A cell
that a spreadsheet would take for a formula gets an apostrophe before it. With --out, a run that
was interrupted, or has met a registry that does not answer, goes on when it is typed again.

With a trust file (--trust, DCANN_TRUST, or trust.txt in your wallet directory), every answer
is verified against the registry's log, and says what was proved. The nodes are those of
--registry, or else those in the trust file. Checkpoints, counts and evidence of lies are kept
in resolver/ in your wallet directory, so that a registry cannot take anything back. Without
a trust file, the node is believed, and so are the other countries that it refers to.

With --zone and --zone-root, the root zone has the nodes and the trust file of every country.

The exit code is 0 when every one was found, 1 when some were not, and 3 when asking again
may find more.`,
		Example: `  dcann resolve did:dcann:xz:b…
  dcann resolve --trust trust.txt did:dcann:xz:b…
  dcann resolve --document did:dcann:xz:b…     the W3C DID Resolution result
  dcann resolve - < identifiers.txt
  dcann resolve customers.csv -o csv --out resolved.csv`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.PrintsCSV: "yes"},
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			return cli.Usagef("dcann resolve expects identifiers, a file that lists them, or - to read them from standard input")
		}
		one := lists.IsOne(s, args, flags.Flags)
		switch {
		case document && !one:
			return cli.Usagef("--document resolves one identifier, and prints JSON to standard output")
		case document && !strings.HasPrefix(strings.ToLower(input.Token(args[0])), "did:"):
			return cli.Usagef("--document %q: expected an identifier, did:…", args[0])
		}
		p, err := flags.proving(c.Context(), s, keepGoing)
		switch {
		case err == nil:
			defer p.Resolver.Close()
			if one {
				return p.Show(c.Context(), args[0], document)
			}
			return resolveMany(c.Context(), s, args, flags.Flags, p.Each(keepGoing), true)
		case !errors.Is(err, proving.ErrNoTrust):
			return err
		case document:
			return resolveDocument(c.Context(), s, args[0])
		case one:
			return render.ShowRecord(c.Context(), s, args[0])
		}
		node, err := s.Network().Client()
		if err != nil {
			return err
		}
		defer node.Close()
		return resolveMany(c.Context(), s, args, flags.Flags, believing(node), false)
	}
	c.Flags().BoolVar(&document, "document", false, "the DID document with its metadata")
	c.Flags().BoolVar(&keepGoing, "keep-going", false, "answer unavailable for a country that cannot be reached, and go on with the list")
	flags.Add(c.Flags())
	flags.addTrust(s, c.Flags())
	return c
}

func resolveDocument(ctx context.Context, s *cli.Session, did string) error {
	if id, err := input.ID(did); err == nil { // the node judges all others, such as DID URLs
		did = string(id)
	}
	c, err := s.Network().Client()
	if err != nil {
		return err
	}
	defer c.Close()
	result, err := c.ResolveDID(ctx, did)
	if result.Document == nil {
		return err
	}
	if showErr := cli.WriteJSON(s.Stdout, result); err == nil {
		err = showErr
	}
	return err
}
