package cli

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/internal/program"
)

// pauseLength is how long Pause waits.
const pauseLength = 10 * time.Second

// Prompt asks the user of one command for confirmation. It is not safe for concurrent use.
type Prompt struct {
	Session  *program.Session
	Yes      bool // --yes: every answer is yes
	Scripted bool // standard input counts as no terminal, even if it is one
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
		return false, program.Usagef("there is no terminal for a prompt. %s To answer yes, add --yes", question)
	}
	return p.Session.Ask(ctx, question)
}

// Pause warns the user at a terminal of a grave step, and then leaves her time to interrupt it, unless --yes is given. It is for
// commands that cannot prompt, because released scripts run them at terminals. Without a terminal it does nothing.
func (p *Prompt) Pause(ctx context.Context, consequence, alternative string) error {
	s := p.Session
	if !s.Interactive() {
		return nil
	}

	s.Say("WARNING: %s", consequence)
	s.Say("%s", alternative)
	if p.Yes {
		return nil
	}

	s.Say("going on in %v. Ctrl-C stops this; --yes skips the wait", pauseLength)
	if !sleep.For(ctx, pauseLength) {
		return program.Usagef("interrupted: nothing was changed")
	}
	return nil
}
