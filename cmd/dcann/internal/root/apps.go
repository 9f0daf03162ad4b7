//go:build !registry

package root

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/apps/companycmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/holdercmd"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/shapecmd"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/passportcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// addApplications adds the application commands to the root command. Unless the "whole" argument is true, it adds only the
// commands that s.Args may need. The commands' names are also listed in registry.go.
func addApplications(s *program.Session, root *cobra.Command, whole bool) {
	applicationClients.addTo(root, s, whole)
	addApplicationServers(s, root, whole)

	for _, group := range root.Commands() {
		switch group.Name() {
		case "passport":
			group.AddCommand(holdercmd.NewPassportCloseCommand(s))
		case "strand":
			group.AddCommand(holdercmd.NewStrandEditCommand(s), holdercmd.NewStrandMoveCommand(s))
		}
	}
}

// applicationClients are the constructors of the top-level application commands that exist on every operating system.
var applicationClients = commands{
	"wallet":     newWalletGroup,
	"vault":      holdercmd.NewVaultCommand,
	"grant":      holdercmd.NewGrantCommand,
	"receipts":   holdercmd.NewReceiptsCommand,
	"link":       holdercmd.NewLinkCommand,
	"owed":       holdercmd.NewOwedCommand,
	"offer":      newOfferGroup,
	"wish":       holdercmd.NewWishCommand,
	"compare":    holdercmd.NewCompareCommand,
	"vocabulary": companycmd.NewVocabularyCommand,
	"shape":      shapecmd.NewCommand,
	"request":    companycmd.NewRequestCommand,
	"fetch":      companycmd.NewFetchCommand,
	"token":      companycmd.NewTokenCommand,
	"attest":     companycmd.NewAttestCommand,
}

func newWalletGroup(s *program.Session) *cobra.Command {
	c := holdercmd.NewWalletCommand(s)
	c.AddCommand(walletHostCommands(s)...)
	return c
}

func newOfferGroup(s *program.Session) *cobra.Command {
	c := companycmd.NewOfferCommand(s)
	c.AddCommand(holdercmd.NewOfferFindCommand(s), holdercmd.NewOfferShowCommand(s), holdercmd.NewOfferAcceptCommand(s))
	return c
}

func newVaults() passportcmd.GrantRevoker { return new(holdercmd.WalletOptions) }
