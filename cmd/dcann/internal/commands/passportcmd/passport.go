package passportcmd

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/commands/recordcmd"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/wallet"
)

func NewPassportCommand(s *program.Session) *cobra.Command {
	c := cli.NewGroupCommand("passport", "create, update and recover a data passport",
		`A passport is an identifier that you control with a list of rotation keys, strongest first. Any of
them can change it. For 72 hours, a stronger key can undo a weaker key's changes.

Each change is described before it is signed. In a terminal, the command prompts before it removes
anything. Without a terminal, such a change needs --yes.`,
		newListCommand(s), newShowCommand(s), newMoveCommand(s),
		recordcmd.MakeDIDArgumentOptional(recordcmd.NewHistoryCommand(s, "passport")),
		recordcmd.MakeDIDArgumentOptional(recordcmd.NewCheckCommand(s, "passport")))
	c.AddCommand(cli.AddSafeToRerunHelp(newCreateCommand(s), newUpdateCommand(s), newRotateCommand(s), newRecoverCommand(s),
		newDeactivateCommand(s), newEraseCommand(s), recordcmd.NewRepairCommand(s, "passport"))...)
	return c
}

func newDeactivateCommand(s *program.Session) *cobra.Command {
	return recordcmd.ConfigureDeactivateOrEraseCommand(s, &cobra.Command{
		Use:   "deactivate --key FILE DID",
		Short: "deactivate a passport; a stronger key can undo this for 72 hours",
		Long: `Deactivates a passport, so that it resolves only as deactivated. A stronger rotation key can undo
this for 72 hours. After that, it is permanent, and the passport can be erased.

Vaults reject a deactivated passport, so you would lose access to any files and receipts that remain
there. If you have any, use dcann passport close instead, which exports and deletes them first.`,
		Example:     `  dcann passport deactivate --key alice.pem did:dcann:xz:b…`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}, true, wallet.Deactivate)
}

func newEraseCommand(s *program.Session) *cobra.Command {
	return recordcmd.ConfigureDeactivateOrEraseCommand(s, &cobra.Command{
		Use:   "erase --key FILE DID",
		Short: "erase a deactivated passport from the registry permanently",
		Long: `Permanently removes the operations and strands of a passport that was deactivated more than 72 hours
ago. This cannot be undone. The registry keeps only the identifier, the times of the first and last
operations, their number, and the last one's ID.`,
		Example:     `  dcann passport erase --key alice.pem did:dcann:xz:b…`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}, true, wallet.Erase)
}
