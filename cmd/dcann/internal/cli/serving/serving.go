// Package serving makes the commands of a settings.Kind: the one that runs it, systemd-unit, and those that call it.
package serving

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
)

// Command completes the command that runs a server, and gives it the command systemd-unit.
func Command(k settings.Kind, a *program.Session, c *cobra.Command) *cobra.Command {
	s := k.NewSettings(a)
	c.Flags().AddFlagSet(s.Flags)
	c.Long += s.SettingsHelp()
	c.Annotations[cli.Reloads] = "true"
	if c.Args == nil {
		c.Args = noArguments
	}
	c.RunE = func(c *cobra.Command, args []string) error { return s.Serve(c.Context(), args) }
	c.AddCommand(NewUnitCommand(k, a))
	return c
}

func noArguments(c *cobra.Command, args []string) error {
	if len(args) > 0 {
		return cli.OnlyHolds(c, args)
	}
	return nil
}

// Operating completes a command that calls a running server.
func Operating(k settings.Kind, a *program.Session, c *cobra.Command, run func(context.Context, *settings.Operator, []string) error) *cobra.Command {
	s := k.Share(a, c, "config", "data", "admin")
	c.RunE = func(c *cobra.Command, args []string) error {
		operator, err := s.Operator()
		if err != nil {
			return err
		}
		return run(c.Context(), operator, args)
	}
	return c
}
