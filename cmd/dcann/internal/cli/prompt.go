package cli

import (
	"context"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// Prompt asks the user of one command for confirmation. It is not safe for concurrent use.
type Prompt struct {
	Session *program.Session
	Yes     bool // --yes: every answer is yes
}

// Asks reports whether questions go to a terminal.
func (p *Prompt) Asks() bool { return !p.Yes && p.Session.Interactive() }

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
		return false, program.Usagef("there is no terminal for a prompt. %s To answer yes, add --yes", question)
	}
	return p.Session.Ask(ctx, question)
}
