package orgcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
)

type createOptions struct {
	session *program.Session
	orgFlags
	rotation []string
	keyFile  string
}

func newCreateCommand(s *program.Session) *cobra.Command {
	opts := &createOptions{session: s}
	c := &cobra.Command{
		Use:   "create --rotation KEY[,KEY…] --name NAME --role ROLE …",
		Short: "register an organisation; prints its identifier",
		Long: `Registers an organisation, and prints only its identifier on standard output. The organisation is
pending until the registry operator accredits it. With --domain, you must serve a text file at
https://DOMAIN` + accreditation.DomainFilePath + ` with the identifier on its own line. Add a line such as
"contact: anna@shop.example" so that the operator can reach you. The command prints this file, and
where to apply.

Set the domain now: adding or changing it later is an identity change that the operator must
approve. Repeating the command prints the same identifier, and does not register a second
organisation.`,
		Example: `  dcann org create --rotation vault.pem --sign-key vault-sign.pem --name "Vault One" \
      --role provider --domain vault.example --endpoint https://vault.example/
  dcann org create --rotation shop.pem --name Shop --role company --domain shop.example \
      --use ServicePersonalisation:PurchasesAndSpendingHabit,life=P90D,frequency=4/P30D`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	f := c.Flags()
	f.StringSliceVar(&opts.rotation, "rotation", nil, signing.RotationKeysFlagHelp)
	f.StringVar(&opts.keyFile, "key", "", "rotation key to sign with (default: the first key file of --rotation)")
	opts.add(f)
	c.RunE = func(c *cobra.Command, _ []string) error { return runCreate(c.Context(), opts) }
	cli.RequireFlags(c, "rotation", "name", "role")
	return c
}

func runCreate(ctx context.Context, opts *createOptions) error {
	s := opts.session
	record := &registry.Record{Kind: registry.Organisation}
	if err := opts.apply(record); err != nil {
		return err
	}
	if err := signing.AddKeys(s, record, registry.UseSign, opts.signKeys); err != nil {
		return err
	}

	prompt := signing.NewPrompt(s)
	result, err := signing.CreateRecord(ctx, &prompt, record, opts.rotation, opts.keyFile, "", nil)
	if err != nil {
		return err
	}
	// Omit this message if an earlier run registered the organisation, because it may be accredited by now.
	if !result.Known || result.Tries > 1 {
		s.Say("registered; your status is pending until the registry operator accredits you")
	}
	sayHowToConfirm(s, result.ID, record.Domain)
	sayWhereToApply(ctx, s, result.ID)
	return s.PrintIdentifier(result, "organisation", string(result.ID))
}

// sayHowToConfirm prints instructions for proving ownership of the domain.
func sayHowToConfirm(s *program.Session, id registry.ID, domain string) {
	if domain != "" {
		s.Say("to show that the domain is yours, serve a text file at %s, without a redirect, that has these lines:",
			accreditation.DomainFileURL(domain))
		s.Say("  %s", id)
		s.Say("  contact: YOUR-EMAIL-ADDRESS")
	}
}

// sayWhereToApply prints the registry's contact for applications. The organisation is already registered, so a failed request is
// not an error.
func sayWhereToApply(ctx context.Context, s *program.Session, id registry.ID) {
	about, err := s.Network().FetchRegistryInfo(ctx)
	switch {
	case err != nil:
		s.Say("the registry's home page says where to apply for accreditation")
	case about.Contact == "":
		s.Say("this registry publishes no contact for applications, but its operator sees yours in dcann org queue")
	default:
		s.Say("to apply for accreditation, send your identifier to %s", about.Contact)
	}
	s.Say("to see the decision: dcann org show %s", id)
}
