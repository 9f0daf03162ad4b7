package verifycmd

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/program/render"
	"github.com/dcann/dcann/registry"
)

// resolveFlags are the flags that dcann resolve and dcann watch share.
type resolveFlags struct {
	lists.Flags
	unverified bool
	hint       string
}

func (r *resolveFlags) addTrust(s *program.Session, f *pflag.FlagSet) {
	f.BoolVar(&r.unverified, "unverified", false, "do not verify the answers, although there is a trust file")
	f.StringVar(&r.hint, "hint", "", "with --zone: `country` to ask first for a passport whose old country has left the zone")
	s.Zone.Add(f)
}

// prover returns cli.ErrNoTrust if answers are not to be verified. first is as for proving.New.
func (r *resolveFlags) prover(ctx context.Context, s *program.Session, backoff bool, first ...registry.ID) (*proving.Prover, error) {
	var hint registry.Country
	if r.hint != "" {
		var err error
		if hint, err = input.Country(r.hint); err != nil {
			return nil, program.Usagef("--hint %q: expected the two letters of a country", r.hint)
		}
	}
	if r.unverified {
		return nil, cli.ErrNoTrust
	}

	p, err := proving.NewWithBackoff(ctx, s, backoff, first...)
	if err == nil {
		p.Hint = hint
	}
	return p, err
}

type resolveOptions struct {
	session *program.Session
	resolveFlags
	args                []string // identifiers and lists
	document, keepGoing bool
}

// NewResolveCommand returns dcann resolve.
func NewResolveCommand(s *program.Session) *cobra.Command {
	opts := &resolveOptions{session: s}
	c := &cobra.Command{
		Use:   "resolve (DID… | FILE | -)",
		Short: "look up passports and organisations, singly or in bulk",
		Long: `Resolves passports and organisations. Several identifiers, or those of a list, are answered in
order; -o json prints one answer a line, with the number of its input line. An identifier that
cannot be resolved gets a line with the reason, and the others go on.

` + lists.Help + `

-o csv returns the rows with further columns for status, endpoints and grant keys. A cell that a
spreadsheet would take for a formula gets a leading apostrophe. With --out, the same command
resumes a run that was interrupted, or that met a registry that does not answer. It starts again
if that run stopped more than 6 hours ago, or if the rows that it answered have changed.

With a trust file (--trust, DCANN_TRUST, or trust.txt in your wallet directory), every answer is
verified against the registry's log. The record and each provider in another country have their
own time of proof; JSON and CSV have the oldest. The nodes are those of --registry, or else those
in the trust file. Checkpoints, counts and evidence of misbehaviour are kept in resolver/ in your
wallet directory, to detect a rollback. Without a trust file, nothing is verified: the command
trusts the node, and the other countries that it refers to.

With --zone and --zone-root, the root zone has the nodes and the trust file of every country.

An organisation's status is its accreditation: pending, active, suspended or revoked. In JSON,
that is organisation.status, and status says only whether the record has ended.

If a country is unreachable, a list waits for as long as --retry says. That time counts once for
each country and outage. After a resolver's 429, it starts anew for each 1,000 identifiers.

The exit code is 0 when every one was found, 1 when some were not, and 3 when asking again
may find more.`,
		Example: `  dcann resolve did:dcann:xz:b…
  dcann resolve --trust trust.txt did:dcann:xz:b…
  dcann resolve --document did:dcann:xz:b…     the W3C DID Resolution result
  dcann resolve - < identifiers.txt
  dcann resolve customers.csv -o csv --out resolved.csv`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.PrintsCSV: "yes", program.OnlyReads: "yes"},
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.args = args
		return runResolve(c.Context(), opts)
	}
	c.Flags().BoolVar(&opts.document, "document", false, "the DID document with its metadata")
	c.Flags().BoolVar(&opts.keepGoing, "keep-going", false,
		"answer unavailable for a country that cannot be reached, and go on with the list")
	opts.Add(c.Flags())
	opts.addTrust(s, c.Flags())
	return c
}

func runResolve(ctx context.Context, opts *resolveOptions) error {
	s := opts.session
	args := opts.args
	if len(args) == 0 {
		return program.Usagef("dcann resolve expects identifiers, a file that lists them, or - to read them from standard input")
	}
	one := lists.IsOne(s, args, opts.Flags)
	switch {
	case opts.document && !one:
		return program.Usagef("--document resolves one identifier only, and prints JSON to standard output: " +
			"it cannot be used with a list, --out or CSV output")
	case opts.document && !strings.HasPrefix(strings.ToLower(input.Token(args[0])), "did:"):
		return program.Usagef("--document %q: expected an identifier, did:…", args[0])
	}

	var first []registry.ID
	if id, err := input.ID(args[0]); err == nil {
		first = append(first, id)
	}

	p, err := opts.prover(ctx, s, opts.keepGoing, first...)
	switch {
	case err == nil:
		defer p.Resolver.Close()
		if one {
			return p.Show(ctx, args[0], opts.document)
		}
		return resolveMany(ctx, s, args, opts.Flags, p.Each(opts.keepGoing), true)
	case !errors.Is(err, cli.ErrNoTrust):
		return err
	}

	err = resolveUnverified(ctx, opts, one)
	if err == nil && !opts.unverified && s.PrintsToTerminal() {
		s.Say("nothing was verified: to check the node's answer, name the registry's trust file with --trust")
	}
	return err
}

// resolveUnverified prints what the node says.
func resolveUnverified(ctx context.Context, opts *resolveOptions, one bool) error {
	s := opts.session
	args := opts.args
	switch {
	case opts.document:
		return resolveDocument(ctx, s, args[0])
	case one:
		return render.ShowRecord(ctx, s, args[0])
	}

	node, err := s.Network().Client()
	if err != nil {
		return err
	}
	defer node.Close()
	return resolveMany(ctx, s, args, opts.Flags, believing(node), false)
}

func resolveDocument(ctx context.Context, s *program.Session, did string) error {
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
	if showErr := program.WriteJSON(s.Stdout, result); err == nil {
		err = showErr
	}
	return err
}
