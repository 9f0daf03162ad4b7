package verifycmd

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/lists"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/program/render"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

// resolveFlags are the flags that "dcann resolve" and "dcann watch" share.
type resolveFlags struct {
	lists.Flags
	unverified bool
	hint       string
}

func (r *resolveFlags) addTrust(s *program.Session, f *pflag.FlagSet) {
	f.BoolVar(&r.unverified, "unverified", false, "skip verification, even if there is a trust file")
	f.StringVar(&r.hint, "hint", "", "with --zone: `country` to query first for a passport whose old country has left the zone")
	s.Zone.AddTo(f)
}

// The method prover creates a VerifyingResolver with the "open" callback, and applies --hint to it. With --unverified it returns
// cli.ErrNoTrustFile instead, so that the caller behaves as if there were no trust file.
func (r *resolveFlags) prover(s *program.Session, open func() (*proving.VerifyingResolver, error)) (*proving.VerifyingResolver, error) {
	var hint registry.Country
	if r.hint != "" {
		var err error
		if hint, err = input.ParseCountry(r.hint); err != nil {
			return nil, errtag.Usagef("--hint %q: expected the two letters of a country", r.hint)
		}
	}
	if r.unverified {
		return nil, cmp.Or(s.RejectFlagsIfSet("with --unverified", "trust", "zone", "zone-root", "hint"), cli.ErrNoTrustFile)
	}

	p, err := open()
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

func NewResolveCommand(s *program.Session) *cobra.Command {
	opts := &resolveOptions{session: s}
	c := &cobra.Command{
		Use:   "resolve (DID… | FILE | -)",
		Short: "look up passports and organisations, singly or in bulk",
		Long: `Resolves passports and organisations. With several identifiers or a list, the results are printed in
input order; -o json prints one per line, with its input line number. If an identifier fails, its
line gives the reason, and the others continue.

An argument may also be the kid in a grant's header, DID#KEY. The command then prints the whole
record of DID, where you can check that KEY is listed and not retired.

` + lists.InputHelpText + `

-o csv prints the input rows with extra columns for status, endpoints and grant keys. Cells that a
spreadsheet would treat as formulas get a leading apostrophe. With --out, rerunning the command
resumes after an interruption or a registry outage. It starts over if the earlier run stopped more
than 6 hours ago, or the rows that it completed have changed.

With a trust file (--trust, DCANN_TRUST, or trust.txt in your wallet directory), every result is
verified against the registry's log. The nodes come from --registry, or else from the trust file.
With --zone and --zone-root, the root zone supplies every country's nodes and trust file. Otherwise
nothing is verified: the command trusts the node, and the other countries that it refers to.

The record and each foreign provider have their own proof time; JSON and CSV show the oldest.
Checkpoints, counts and evidence of misbehaviour are saved under resolver/ in your wallet directory,
to detect rollbacks.

An organisation's status is its accreditation: pending, active, suspended or revoked. In JSON, that
is organisation.status; status only says whether the record has ended.

A list waits up to --retry for an unreachable country, once per country and outage. After a 429 from
a resolver, the time restarts for every 1,000 identifiers.

The exit code is 0 if all identifiers were found, 1 if some were not, and 3 if a retry may find
more.`,
		Example: `  dcann resolve did:dcann:xz:b…
  dcann resolve --trust trust.txt did:dcann:xz:b…
  dcann resolve 'did:dcann:xz:b…#grant-1'      the passport that a grant's kid names
  dcann resolve --document did:dcann:xz:b…     the W3C DID Resolution result
  dcann resolve - < identifiers.txt
  dcann resolve customers.csv -o csv --out resolved.csv`,
		Args:        cobra.ArbitraryArgs,
		Annotations: map[string]string{cli.CSVOutputAnnotation: "yes", cli.SideEffectAnnotation: cli.Reads},
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		for _, arg := range args {
			opts.args = append(opts.args, withoutKeyID(arg))
		}
		return runResolve(c.Context(), opts)
	}
	c.Flags().BoolVar(&opts.document, "document", false, "print the DID document with its metadata")
	c.Flags().BoolVar(&opts.keepGoing, "keep-going", false,
		"report \"unavailable\" for an unreachable country, and continue with the list")
	opts.AddColumnAndOutFlags(c.Flags())
	opts.addTrust(s, c.Flags())
	return c
}

// withoutKeyID turns the kid of a JWS, <identifier>#<key ID>, into the identifier. It returns any other argument unchanged.
func withoutKeyID(arg string) string {
	did, _, _ := strings.Cut(arg, "#")
	id, err := input.ParseID(did)
	if err != nil || did == arg {
		return arg
	}
	return string(id)
}

func runResolve(ctx context.Context, opts *resolveOptions) error {
	s := opts.session
	args := opts.args
	if len(args) == 0 {
		return errtag.Usagef("dcann resolve expects identifiers, a file that lists them, or - to read them from standard input")
	}
	one := lists.IsSingleRecordRequest(s, args, opts.Flags)
	switch {
	case opts.document && !one:
		return errtag.Usagef("--document resolves one identifier only, and prints JSON to standard output: " +
			"it cannot be used with a list, --out or CSV output")
	case opts.document && !strings.HasPrefix(strings.ToLower(input.CleanToken(args[0])), "did:"):
		return errtag.Usagef("--document %q: expected an identifier, did:…", args[0])
	}

	if err := opts.CheckColumnFlags(s, args); err != nil {
		return err
	}

	var first []registry.ID
	if id, err := input.ParseID(args[0]); err == nil {
		first = append(first, id)
	}

	p, err := opts.prover(s, func() (*proving.VerifyingResolver, error) {
		if one {
			return proving.New(ctx, s, first...)
		}
		return proving.NewBulkResolver(ctx, s, opts.keepGoing, first...)
	})
	switch {
	case err == nil:
		defer p.Resolver.Close()
		if one {
			return p.PrintRecord(ctx, args[0], opts.document)
		}
		return resolveMany(ctx, s, args, opts.Flags, p.NewListResolveFunc(opts.keepGoing), true)
	case !errors.Is(err, cli.ErrNoTrustFile):
		return err
	}

	err = resolveUnverified(ctx, opts, one)
	if err == nil && !opts.unverified && s.StdoutIsTerminal() {
		s.Say("nothing was verified: to check the node's answer, name the registry's trust file with --trust")
	}
	return err
}

// resolveUnverified prints the node's responses without verifying them.
func resolveUnverified(ctx context.Context, opts *resolveOptions, one bool) error {
	s := opts.session
	args := opts.args
	switch {
	case opts.document:
		return resolveDocument(ctx, s, args[0])
	case one:
		return render.FetchAndPrintRecord(ctx, s, args[0], (*client.Client).Record)
	}

	node, err := s.Network().RegistryClient()
	if err != nil {
		return err
	}
	defer node.Close()
	return resolveMany(ctx, s, args, opts.Flags, unverifiedResolver(node), false)
}

func resolveDocument(ctx context.Context, s *program.Session, did string) error {
	if id, err := input.ParseID(did); err == nil { // pass anything else, such as a DID URL, to the node unchanged
		did = string(id)
	}
	c, err := s.Network().RegistryClient()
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
