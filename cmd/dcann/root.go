package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/companycmd"
	"github.com/dcann/dcann/cmd/dcann/internal/holdercmd"
	"github.com/dcann/dcann/cmd/dcann/internal/keycmd"
	"github.com/dcann/dcann/cmd/dcann/internal/orgcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/passportcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/verifycmd"
)

// newRootCommand builds the command tree for one run. To add a family of commands, write a file with
// newXCommand(*cli.Session) *cobra.Command and add it to the list below, or to serverCommands. A command returns its errors.
// It writes its result to a.Stdout with a.Show, and everything else to a.Stderr with a.Say.
func newRootCommand(s *cli.Session) *cobra.Command {
	root := cli.Group("dcann", "data passports: a registry that people own their entries in",
		`dcann runs a registry of data passports, and is also the tool of its users.

A data passport is an identifier that a person owns. It says in which vaults the
person's data lives and which keys sign the person's permissions.

Start with "dcann demo": it runs all parties on this machine, and shows what a permission does.`)
	root.Example = `  dcann demo                                   see a shop ask, read, and be refused
  dcann serve --dev --country xz --data ./d    run a registry to try things on
  dcann wallet init                            own a passport
  dcann grant approve LINK                     answer a company's request
  dcann resolve did:dcann:xz:b…                look one up`
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetOut(s.Stdout)
	root.SetErr(s.Stderr)
	root.SetIn(s.Stdin)
	root.SetFlagErrorFunc(cli.FlagError)
	cli.AddSharedFlags(s, root.PersistentFlags())
	root.PersistentPreRunE = func(c *cobra.Command, args []string) error {
		if err := cli.Begin(s, c); err != nil {
			return err
		}
		return cli.CheckTyped(s, c, args)
	}
	walletGroup, offerGroup, strandGroup := holdercmd.NewWalletCommand(s), companycmd.NewOfferCommand(s), passportcmd.NewStrandCommand(s)
	walletGroup.AddCommand(walletHostCommands(s)...)
	offerGroup.AddCommand(holdercmd.NewOfferFindCommand(s), holdercmd.NewOfferShowCommand(s), holdercmd.NewOfferAcceptCommand(s))
	strandGroup.AddCommand(holdercmd.NewStrandEditCommand(s), holdercmd.NewStrandMoveCommand(s))
	strandGroup.AddCommand(cli.Writing(orgcmd.NewStrandAcceptCommand(s), orgcmd.NewStrandWithdrawCommand(s))...)
	root.AddCommand(
		walletGroup,
		holdercmd.NewVaultCommand(s),
		holdercmd.NewGrantCommand(s),
		holdercmd.NewReceiptsCommand(s),
		holdercmd.NewLinkCommand(s),
		holdercmd.NewOwedCommand(s),
		offerGroup,
		holdercmd.NewWishCommand(s),
		holdercmd.NewCompareCommand(s),
		keycmd.NewCommand(s),
		companycmd.NewVocabularyCommand(s),
		passportcmd.NewPassportCommand(s),
		strandGroup,
		passportcmd.NewSignCommand(s),
		passportcmd.NewSubmitCommand(s),
		orgcmd.NewOrgCommand(s),
		companycmd.NewRequestCommand(s),
		companycmd.NewFetchCommand(s),
		companycmd.NewTokenCommand(s),
		orgcmd.NewAttestCommand(s),
		verifycmd.NewResolveCommand(s),
		verifycmd.NewProveCommand(s),
		verifycmd.NewVerifyCommand(s),
		verifycmd.NewTrustCommand(s),
		verifycmd.NewWatchCommand(s),
		verifycmd.NewHealthCommand(s),
		newVersionCommand(s),
	)
	root.AddCommand(serverCommands(s)...)
	addVersionFlag(root, s)
	cli.Choices(root, "output", "text", "json", "csv")
	root.SetHelpCommand(newHelpCommand(root))
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		if c.Name() == "completion" {
			c.Args, c.RunE = cobra.ArbitraryArgs, cli.OnlyHolds
		}
	}
	return root
}

// newHelpCommand replaces cobra's help command, which reports no error for an unknown command.
func newHelpCommand(root *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use: "help [command]", Short: "explain a command",
		Args: cobra.ArbitraryArgs,
		RunE: func(_ *cobra.Command, args []string) error {
			c, rest, err := root.Find(args)
			if err != nil || len(rest) > 0 {
				return cli.Usagef("there is no command %q: see dcann --help%s", strings.Join(args, " "),
					cli.NearCommand(c, strings.Join(rest[:min(len(rest), 1)], "")))
			}
			c.InitDefaultHelpFlag()
			return c.Help()
		},
	}
}
