package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// Effect is the annotation in which each command declares the most that it can do. The reference prints it.
const Effect = "effect"

// The values of Effect.
const (
	Reads   = "reads, and changes nothing at another party" // its errors go through program.LookupError
	Adds    = "adds something, or makes a change that is easily redone"
	Commits = "gives access or makes a commitment, and can ask first"
	Loses   = "can lose something, and asks before it does"
	Quick   = "is an emergency step, and never asks"
	Serves  = "runs until it is stopped"
)

// Reloads is the annotation of a server, which SIGHUP does not end.
const Reloads = "reloads"

// YesAlso is the annotation of a command whose --yes does more than answer prompts. It ends the flag's help.
const YesAlso = "yes"

// MayAsk reports whether the effect of c allows a prompt.
func MayAsk(c *cobra.Command) bool {
	return c.Annotations[Effect] == Loses || c.Annotations[Effect] == Commits
}

// AddYes gives --yes to each command that may ask, from c downwards.
func AddYes(s *program.Session, c *cobra.Command) {
	if MayAsk(c) {
		usage := "answer yes at any prompt; a loss or a grant needs this without a terminal"
		if also := c.Annotations[YesAlso]; also != "" {
			usage = "answer yes at any prompt, and " + also
		}
		c.Flags().BoolVarP(&s.Yes, "yes", "y", false, usage)
	}
	for _, below := range c.Commands() {
		AddYes(s, below)
	}
}

// ConfirmLoss says what this run is about to lose, and asks as Prompt.ConfirmLoss does.
func ConfirmLoss(ctx context.Context, s *program.Session, format string, args ...any) error {
	s.Say(format, args...)
	return (&Prompt{Session: s}).ConfirmLoss(ctx, "done")
}
