package cli

import (
	"context"
	"errors"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/walletdir"
)

// Prompt asks the user of one command for confirmation. It is not safe for concurrent use.
type Prompt struct {
	Session *program.Session
}

// IsInteractive reports whether prompts are shown: there is a terminal, and --yes was not given.
func (p *Prompt) IsInteractive() bool { return !p.Session.Yes && p.Session.IsInteractive() }

// CanConfirm reports whether a prompt can be answered, either at a terminal or by --yes.
func (p *Prompt) CanConfirm() bool { return p.Session.Yes || p.IsInteractive() }

// Confirm prints summaryLines and asks a yes/no question. It returns a usage error if there is neither a terminal nor --yes.
func (p *Prompt) Confirm(ctx context.Context, summaryLines []string, question string) (bool, error) {
	for _, line := range summaryLines {
		p.Session.Say("%s", line)
	}
	switch {
	case p.Session.Yes:
		return true, nil
	case !p.IsInteractive():
		return false, errtag.Usagef("there is no terminal for a prompt. %s To answer yes, add --yes", question)
	}
	return p.Session.AskYesNo(ctx, question)
}

// RequireConfirmation is like Confirm, but returns walletdir.ErrPromptDeclined if the user answers no.
func (p *Prompt) RequireConfirmation(ctx context.Context, summaryLines []string, question string) error {
	yes, err := p.Confirm(ctx, summaryLines, question)
	if err == nil && !yes {
		return walletdir.ErrPromptDeclined
	}
	return err
}

// ConfirmDestructiveAction asks the user to accept a loss that the caller has already described. It returns
// walletdir.ErrPromptDeclined if the user answers no. If there is no terminal and --yes is not set, it returns a usage error.
// That error includes pastTenseVerb, as in "nothing was signed".
func (p *Prompt) ConfirmDestructiveAction(ctx context.Context, pastTenseVerb string) error {
	if !p.CanConfirm() {
		return errtag.Usagef("this step needs your confirmation, and there is no terminal for a prompt, so nothing was %s: "+
			"to confirm it, add --yes", pastTenseVerb)
	}
	return p.ConfirmIfInteractive(ctx)
}

// ConfirmIfInteractive asks whether to continue, and returns walletdir.ErrPromptDeclined if the user answers no. Without a
// terminal, or with --yes, it returns nil.
func (p *Prompt) ConfirmIfInteractive(ctx context.Context) error {
	if !p.IsInteractive() {
		return nil
	}
	yes, err := p.Session.AskYesNo(ctx, "Do you want that?")
	switch {
	case errors.Is(err, context.Canceled):
		return errtag.Usagef("no answer was typed at the prompt, so nothing was done")
	case err == nil && !yes:
		return walletdir.ErrPromptDeclined
	}
	return err
}
