package main

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func newResolveCommand(a *app) *cobra.Command {
	var document, unverified bool
	c := &cobra.Command{
		Use:   "resolve DID…",
		Short: "find out where passports lead, one or a million",
		Long: `Resolves passports and organisations. Several, or those on standard input (-), one a line,
are asked in batches, and the answers come as they are found, in the order asked; with
-o json one answer a line, with the number of the line that it is for. What cannot be
resolved is answered too, with the reason, and the others go on.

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
  dcann resolve - < identifiers.txt`,
		Args: cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case len(args) == 0:
				return cli.Usagef("dcann resolve expects identifiers, or - to read them from standard input")
			case document && (len(args) != 1 || args[0] == "-"):
				return cli.Usagef("--document resolves one identifier")
			case document && !strings.HasPrefix(args[0], "did:"):
				return cli.Usagef("--document %q: expected an identifier, did:…", args[0])
			}
			return a.resolve(c.Context(), args, document, unverified)
		},
	}
	c.Flags().BoolVar(&document, "document", false, "the DID document with its metadata")
	c.Flags().BoolVar(&unverified, "unverified", false, "believe the node, although there is a trust file")
	a.zone.Add(c.Flags())
	return c
}

func (a *app) resolve(ctx context.Context, args []string, document, unverified bool) error {
	one := len(args) == 1 && args[0] != "-"
	if !unverified {
		p, err := a.newProving(ctx)
		if err == nil {
			defer p.resolver.Close()
			if one {
				return p.show(ctx, args[0], document)
			}
			return a.resolveMany(ctx, args, p.each)
		}
		if !errors.Is(err, errNoTrust) {
			return err
		}
	}
	switch {
	case document:
		return a.resolveDocument(ctx, args[0])
	case one:
		return a.showRecord(ctx, args[0])
	}
	c, err := a.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	return a.resolveMany(ctx, args, func(ctx context.Context, ids []registry.ID, report func(answer) error) error {
		return c.Resolve(ctx, ids, func(l wire.ResolveLine) error {
			return report(answer{ID: l.ID, Status: l.Status, Record: l.Record, Problem: l.Problem, shown: l.Record})
		})
	})
}

func (a *app) resolveDocument(ctx context.Context, did string) error {
	c, err := a.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	result, err := c.ResolveDID(ctx, did)
	if result.Document == nil {
		return err
	}
	if showErr := cli.WriteJSON(a.Stdout, result); err == nil {
		err = showErr
	}
	return err
}
