package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// SideEffectAnnotation is the annotation key under which each command declares its most serious possible effect. The value
// appears in the manual's command reference.
const SideEffectAnnotation = "effect"

// The values of SideEffectAnnotation.
const (
	// Reads marks a read-only command. If such a command is rate-limited, its error is retryable
	// (program.MarkQuotaErrorRetryable).
	Reads     = "reads, and changes nothing at another party"
	Adds      = "adds something, or makes a change that is easily redone"
	Commits   = "gives access or makes a commitment, and can ask first"
	Loses     = "can lose something, and asks before it does"
	Emergency = "is an emergency step, and never asks"
	Serves    = "runs until it is stopped"
)

// SIGHUPReloadAnnotation is the annotation of a server command that reloads on SIGHUP instead of exiting.
const SIGHUPReloadAnnotation = "reloads"

// YesFlagHelpAnnotation is the annotation of a command whose --yes does more than answer prompts. Its value is appended to the
// flag's help.
const YesFlagHelpAnnotation = "yes"

// MayPrompt reports whether c's SideEffectAnnotation allows it to prompt.
func MayPrompt(c *cobra.Command) bool {
	return c.Annotations[SideEffectAnnotation] == Loses || c.Annotations[SideEffectAnnotation] == Commits
}

// AddYesFlag adds --yes to c and to each of its descendants, if the command may prompt.
func AddYesFlag(s *program.Session, c *cobra.Command) {
	if MayPrompt(c) {
		usage := "answer yes at any prompt; a loss or a grant needs this without a terminal"
		if also := c.Annotations[YesFlagHelpAnnotation]; also != "" {
			usage = "answer yes at any prompt, and " + also
		}
		c.Flags().BoolVarP(&s.Yes, "yes", "y", false, usage)
	}
	for _, below := range c.Commands() {
		AddYesFlag(s, below)
	}
}

// ConfirmDestructiveAction prints a description of what is about to be lost, and prompts as Prompt.ConfirmDestructiveAction does.
func ConfirmDestructiveAction(ctx context.Context, s *program.Session, format string, args ...any) error {
	s.Say(format, args...)
	return (&Prompt{Session: s}).ConfirmDestructiveAction(ctx, "done")
}
