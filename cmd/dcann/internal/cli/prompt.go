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

// Asks reports whether questions go to a terminal.
func (p *Prompt) Asks() bool { return !p.Session.Yes && p.Session.Interactive() }

// Attended reports whether questions get an answer, from a terminal or from --yes.
func (p *Prompt) Attended() bool { return p.Session.Yes || p.Asks() }

// Confirm prints lines and asks a question that needs an answer. Without a terminal or --yes, that is a usage error.
func (p *Prompt) Confirm(ctx context.Context, lines []string, question string) (bool, error) {
	for _, line := range lines {
		p.Session.Say("%s", line)
	}
	switch {
	case p.Session.Yes:
		return true, nil
	case !p.Asks():
		return false, errtag.Usagef("there is no terminal for a prompt. %s To answer yes, add --yes", question)
	}
	return p.Session.Ask(ctx, question)
}

// Require is Confirm for a question that the command cannot go on without. After a no, the error is walletdir.ErrDeclined.
func (p *Prompt) Require(ctx context.Context, lines []string, question string) error {
	yes, err := p.Confirm(ctx, lines, question)
	if err == nil && !yes {
		return walletdir.ErrDeclined
	}
	return err
}

// ConfirmLoss asks whether to accept the loss that the caller has described. Without a terminal or --yes, that is a usage error,
// which says that nothing was done, or signed. After a no, the error is walletdir.ErrDeclined.
func (p *Prompt) ConfirmLoss(ctx context.Context, done string) error {
	if !p.Attended() {
		return errtag.Usagef("this step needs your confirmation, and there is no terminal for a prompt, so nothing was %s: "+
			"to confirm it, add --yes", done)
	}
	return p.Agree(ctx)
}

// Agree asks whether to go on, but only at a terminal. After a no, the error is walletdir.ErrDeclined.
func (p *Prompt) Agree(ctx context.Context) error {
	if !p.Asks() {
		return nil
	}
	yes, err := p.Session.Ask(ctx, "Do you want that?")
	switch {
	case errors.Is(err, context.Canceled):
		return errtag.Usagef("no answer was typed at the prompt, so nothing was done")
	case err == nil && !yes:
		return walletdir.ErrDeclined
	}
	return err
}
