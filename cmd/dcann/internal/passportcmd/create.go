package passportcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/strands"
	"github.com/dcann/dcann/registry"
)

type createOptions struct {
	session          *cli.Session
	rotation         []string
	keys             listedKeys
	keyFile, country string
	strand           strands.Flags
}

func newCreateCommand(s *cli.Session) *cobra.Command {
	opts := &createOptions{session: s}
	c := &cobra.Command{
		Use:   "create --rotation KEY[,KEY…]",
		Short: "make a passport; prints its identifier",
		Long: `Makes a passport and prints its identifier, alone, on standard output.

The first rotation key is the strongest. Keep it apart, in a safe: it takes the passport
back from whoever steals the key you use every day. Listed keys (--grant-key, --auth-key)
sign permissions and log-ins; they cannot change the passport. A first strand can be
given with it (--id, --provider, …: see dcann strand add).`,
		Example: `  dcann passport create --rotation safe.pem,daily.pem --grant-key phone.pem
  dcann passport create --rotation z6Mk…,daily.pem --key daily.pem
  id=$(dcann passport create --rotation alice.pem)`,
		Args: cli.Exactly(),
		RunE: func(c *cobra.Command, _ []string) error { return runCreate(c.Context(), opts) },
	}
	f := c.Flags()
	f.StringSliceVar(&opts.rotation, "rotation", nil, signing.RotationHelp)
	opts.keys.addFlags(f)
	f.StringVar(&opts.keyFile, "key", "", "rotation key to sign with (default: the first key file of --rotation)")
	f.StringVar(&opts.country, "country", "", "country of birth (default: that of the registry)")
	opts.strand.Add(c)
	cli.Required(c, "rotation")
	return c
}

func runCreate(ctx context.Context, opts *createOptions) error {
	s, record := opts.session, &registry.Record{Kind: registry.Passport}
	if err := signing.EditKeys(s, record, opts.keys.edit()); err != nil {
		return err
	}
	var disclosures []registry.Disclosure
	if opts.strand.Given() {
		d, err := opts.strand.Disclosure()
		if err != nil {
			return err
		}
		disclosures = append(disclosures, d)
	}
	result, err := signing.Create(ctx, s, record, opts.rotation, opts.keyFile, opts.country, disclosures)
	if err != nil {
		return err
	}
	s.Say("the passport exists; whoever holds its keys owns it")
	return signing.ShowResult(s, result, string(result.ID))
}
