package passportcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/strands"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
)

type createOptions struct {
	prompt           signing.Prompt
	rotation         []string
	keys             listedKeys
	keyFile, country string
	strand           strands.Flags
}

func newCreateCommand(s *program.Session) *cobra.Command {
	opts := &createOptions{prompt: signing.NewPrompt(s)}
	c := &cobra.Command{
		Use:   "create --rotation KEY[,KEY…]",
		Short: "create a passport; prints its identifier",
		Long: `Creates a passport from key files, and prints its identifier on standard output.
The usual command is dcann wallet init, which also generates the keys and a recovery sheet.

The first rotation key is the strongest. Keep it in a safe: it recovers the passport if your
everyday key is stolen. Listed keys (--grant-key, --auth-key) sign grants and logins, but cannot
change the passport. You can also add a first strand with --id, --provider and related flags: see
dcann strand add.`,
		Example: `  dcann passport create --rotation safe.pem,daily.pem --grant-key phone.pem
  dcann passport create --rotation z6Mk…,daily.pem --key daily.pem
  id=$(dcann passport create --rotation alice.pem)`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Commits},
		RunE:        func(c *cobra.Command, _ []string) error { return runCreate(c.Context(), opts) },
	}
	f := c.Flags()
	f.StringSliceVar(&opts.rotation, "rotation", nil, signing.RotationKeysFlagHelp)
	opts.keys.addFlags(f)
	f.StringVar(&opts.keyFile, "key", "", "rotation key to sign with (default: the first key file of --rotation)")
	f.StringVar(&opts.country, "country", "", "country to create the passport in (default: the registry's)")
	opts.strand.AddTo(c)
	c.Annotations[cli.YesFlagHelpAnnotation] = signing.YesFlagHelpForNewStrand
	cli.RequireFlags(c, "rotation")
	return c
}

func runCreate(ctx context.Context, opts *createOptions) error {
	s := opts.prompt.Session
	record := &registry.Record{Kind: registry.Passport}
	if err := signing.EditKeys(s, record, nil, signing.KeyEdit{Add: opts.keys.additions()}); err != nil {
		return err
	}
	var disclosures []registry.Disclosure
	if opts.strand.IsAnyLocationFlagSet() {
		d, err := opts.strand.NewDisclosure()
		if err != nil {
			return err
		}
		disclosures = append(disclosures, d)
	}

	result, err := signing.CreateRecord(ctx, &opts.prompt, record, opts.rotation, opts.keyFile, opts.country, disclosures)
	if err != nil {
		return err
	}
	s.Say("the passport was created; whoever holds its keys owns it")
	return s.PrintIdentifier(result, "passport", string(result.ID))
}
