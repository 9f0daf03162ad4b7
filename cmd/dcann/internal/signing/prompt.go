package signing

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/holder/inventory"
)

// Prompt asks the user of one command for confirmation. It is not safe for concurrent use.
type Prompt struct {
	Session  *cli.Session
	Yes      bool // --yes: every answer is yes
	Scripted bool // standard input counts as no terminal, even if it is one

	approved inventory.Effects // shown last by Approve
}

// Asks reports whether questions go to a terminal.
func (p *Prompt) Asks() bool { return !p.Yes && !p.Scripted && p.Session.Interactive() }

// Attended reports whether questions get an answer, from a terminal or from --yes.
func (p *Prompt) Attended() bool { return p.Yes || p.Asks() }

// Confirm prints lines and asks a question that needs an answer. Without a terminal or --yes, that is a usage error.
func (p *Prompt) Confirm(ctx context.Context, lines []string, question string) (bool, error) {
	for _, line := range lines {
		p.Session.Say("%s", line)
	}
	switch {
	case p.Yes:
		return true, nil
	case !p.Asks():
		return false, cli.Usagef("there is no terminal to ask at. %s If so, add --yes", question)
	}
	return p.Session.Ask(ctx, question)
}

// Approve prints what is about to be signed. If the change removes anything, it prompts at a terminal and prints a
// warning elsewhere. A change that has to be signed again is not shown again.
func (p *Prompt) Approve(ctx context.Context, e inventory.Effects) error {
	if p.approved != nil && slices.Equal(p.approved, e) {
		return nil
	}
	for _, effect := range e {
		if effect.Loss && !p.Attended() {
			p.Session.Say("WARNING: to be signed: %s", effect.Text)
		} else {
			p.Session.Say("to be signed: %s", effect.Text)
		}
	}
	if e.Loses() {
		if err := p.Agree(ctx); err != nil {
			return err
		}
	}
	p.approved = e
	return nil
}

// Agree asks whether to go on, if Asks is true. After a no, the error is holder.ErrDeclined.
func (p *Prompt) Agree(ctx context.Context) error {
	if !p.Asks() {
		return nil
	}
	yes, err := p.Session.Ask(ctx, "Do you want that?")
	switch {
	case errors.Is(err, context.Canceled):
		return cli.Usagef("the question was not answered, so nothing was done")
	case err == nil && !yes:
		return holder.ErrDeclined
	}
	return err
}

// InOneLine joins the texts of effects, for use in a sentence.
func InOneLine(e inventory.Effects) string { return strings.Join(e.Texts(), "; ") }
