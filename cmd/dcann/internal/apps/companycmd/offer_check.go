package companycmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/offers"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

type offerCheckOptions struct {
	session       *program.Session
	company, file string
	private       bool
}

func newOfferCheckCommand(s *program.Session) *cobra.Command {
	opts := &offerCheckOptions{session: s}
	c := &cobra.Command{
		Use:   "check DID",
		Short: "verify the offers published on a company's domain",
		Long: `Fetches the offers from the accredited domain of the company DID, as a wallet host does, and
validates each line. If a wallet would skip an offer, the command says why, and the exit code is 1.
--file validates a local file instead.`,
		Example:     "  dcann offer check did:dcann:xz:b…",
		Args:        cli.ExactArgs("DID"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Reads},
	}

	c.Flags().StringVar(&opts.file, "file", "", "validate this `file` instead of the published one")
	c.Flags().BoolVar(&opts.private, "allow-private", false,
		"allow domains at private or loopback addresses, which wallet hosts never do")
	s.Zone.AddTo(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error {
		opts.company = args[0]
		return runOfferCheck(c.Context(), opts)
	}
	return c
}

func runOfferCheck(ctx context.Context, opts *offerCheckOptions) error {
	s := opts.session
	id, err := program.ParseID(opts.company)
	if err != nil {
		return err
	}
	party, file, err := servedOffers(ctx, s, id, opts.file, opts.private)
	if err != nil {
		return err
	}

	lines := grant.CheckOffers(file, id, party, s.Now())
	var refused error
	for _, l := range lines {
		if l.Err != nil {
			refused = errors.Join(refused, registry.Errorf(registry.Forbidden, "line %d was skipped: %v", l.Number, l.Err))
		}
	}
	if lines == nil {
		s.Say("the file has no offers")
	}
	return errors.Join(showOfferLines(s, lines), refused)
}

// servedOffers returns a company's verified record and its offers file. It reads the file at path or, if path is empty, downloads
// it from the company's domain.
func servedOffers(ctx context.Context, s *program.Session, id registry.ID, path string, private bool) (grant.Party, []byte, error) {
	party, err := provedCompany(ctx, s, id)
	if err != nil {
		return party, nil, err
	}
	if path != "" {
		// Read the file unmodified, because a wallet host would receive exactly these bytes.
		file, err := program.ReadRawFile(path, grant.MaxOfferFile)
		return party, file, err
	}

	if party.Record == nil || party.Record.Domain == "" {
		return party, nil, registry.Errorf(registry.NotFound, "%s has no domain in its record, so wallets cannot find its offers",
			id)
	}
	transport, err := s.Network().GateTransport(id, id, private)
	if err != nil {
		return party, nil, err
	}
	file, err := offers.FetchOffersFile(ctx, transport, party.Record.Domain)
	return party, file, err
}
