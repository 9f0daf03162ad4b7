package passportcmd

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/recordcmd"
	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry/wallet"
)

// NewPassportCommand returns dcann passport.
func NewPassportCommand(s *program.Session) *cobra.Command {
	c := cli.Group("passport", "create, update and recover a data passport",
		`A passport is an identifier that you own by its rotation keys, strongest first. Any of
them can change it. For 72 hours, a stronger key can undo what a weaker one did.

Each change is shown in words before it is signed. If it removes anything, the command prompts
at a terminal. Without a terminal, or with both --key and the identifier, it only warns.`,
		newListCommand(s), newShowCommand(s), newMoveCommand(s),
		recordcmd.OptionalDID(recordcmd.NewHistoryCommand(s, "passport")),
		recordcmd.OptionalDID(recordcmd.NewCheckCommand(s, "passport")))
	c.AddCommand(cli.Writing(newCreateCommand(s), newUpdateCommand(s), newRotateCommand(s), newRecoverCommand(s),
		newDeactivateCommand(s), newEraseCommand(s), recordcmd.NewRepairCommand(s, "passport"))...)
	return c
}

func newDeactivateCommand(s *program.Session) *cobra.Command {
	return recordcmd.NewEndCommand(s, &cobra.Command{
		Use:   "deactivate --key FILE DID",
		Short: "deactivate a passport; a stronger key can undo this for 72 hours",
		Long: `Ends a passport: it leads nowhere any more and is answered as deactivated. A stronger
rotation key can undo it for 72 hours; after them it is final and can be erased.

No vault lets a deactivated passport in, so its files and receipts would stay there out of your
reach. If you have any, type dcann passport close instead: it saves and deletes them first.`,
		Example: `  dcann passport deactivate --key alice.pem did:dcann:xz:b…`,
	}, true, wallet.Deactivate)
}

func newEraseCommand(s *program.Session) *cobra.Command {
	return recordcmd.NewEndCommand(s, &cobra.Command{
		Use:   "erase --key FILE DID",
		Short: "erase a deactivated passport from the registry permanently",
		Long: `Removes the operations and strands of a passport that was deactivated more than 72 hours
ago. That there was one, and its last operation's name, stay. Nothing brings it back.`,
		Example: `  dcann passport erase --key alice.pem did:dcann:xz:b…`,
	}, true, wallet.Erase)
}
