// Package serving builds the commands for a kind of server (settings.Kind): the command that runs it, its systemd-unit
// subcommand, and its admin commands.
package serving

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
)

// ConfigureServerCommand turns c into the command that runs a server of the given kind, and adds its systemd-unit subcommand.
func ConfigureServerCommand(kind settings.Kind, session *program.Session, c *cobra.Command) *cobra.Command {
	s := kind.NewSettings(session)
	c.Flags().AddFlagSet(s.Flags)
	c.Long += s.SettingsHelp()
	c.Annotations[cli.SIGHUPReloadAnnotation] = "true"
	if c.Args == nil {
		c.Args = noArguments
	}
	c.RunE = func(c *cobra.Command, args []string) error { return s.Serve(c.Context(), args) }
	c.AddCommand(NewSystemdUnitCommand(kind, session))
	return c
}

func noArguments(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return cli.ShowHelpOrRejectSubcommand(c, args)
	}
	return nil
}

// ConfigureAdminCommand turns c into a command that calls a running server's admin socket.
func ConfigureAdminCommand(kind settings.Kind, session *program.Session, c *cobra.Command,
	run func(context.Context, *settings.AdminClient, []string) error) *cobra.Command {
	s := kind.AddFlagsToSubcommand(session, c, "config", "data", "admin")
	c.RunE = func(c *cobra.Command, args []string) error {
		operator, err := s.AdminClient()
		if err != nil {
			return err
		}
		return run(c.Context(), operator, args)
	}
	return c
}
