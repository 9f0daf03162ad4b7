package signing

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// Confirm is holder.Holder.Confirm.
func Confirm(ctx context.Context, s *cli.Session, lines []string, question string) (bool, error) {
	for _, line := range lines {
		s.Say("%s", line)
	}
	switch {
	case s.Yes:
		return true, nil
	case !s.Interactive():
		return false, cli.Usagef("there is no terminal to ask at. %s If so, add --yes", question)
	}
	return s.Ask(ctx, question)
}

// WithYes gives --yes to a command that only a terminal is asked by.
func WithYes(s *cli.Session, c *cobra.Command) *cobra.Command {
	c.Flags().BoolVarP(&s.Yes, "yes", "y", false, "do not ask at a terminal; without one, nothing is asked")
	return c
}

// Asks reports whether a person is there to be asked, and wants to be.
func Asks(s *cli.Session) bool { return !s.Yes && s.Interactive() }

// Preview shows what a draft changes, before it is signed.
func Preview(ctx context.Context, s *cli.Session, at Context, d *wallet.Draft) error {
	record := at.Inventory.History.InForce()
	if d.Act != registry.Recover && !record.Entitled(at.Key.Public().Multikey()) {
		return nil // the registry refuses it
	}
	e := at.Inventory.Would(d.Content, d.Disclosures...)
	if record.Kind == registry.Passport && (e.Unnamed() || d.Record == nil) && at.Inventory.Fetch(ctx, at.Client, at.Key) == nil {
		e = at.Inventory.Would(d.Content)
	}
	return Approve(ctx, s, e)
}

// Approve says what is about to be signed. If that takes anything away, a terminal is asked, and a script is warned.
// The same change is approved once, even if it has to be signed again.
func Approve(ctx context.Context, s *cli.Session, e holder.Effects) error {
	if s.Approved != nil && slices.Equal(s.Approved, e) {
		return nil
	}
	for _, effect := range e {
		if effect.Loss && !s.Yes && !s.Interactive() {
			s.Say("WARNING: to be signed: %s", effect.Text)
		} else {
			s.Say("to be signed: %s", effect.Text)
		}
	}
	if e.Loses() {
		if err := Agree(ctx, s, "Do you want that?"); err != nil {
			return err
		}
	}
	s.Approved = e
	return nil
}

// Agree asks a terminal, unless --yes is given. The error is holder.ErrDeclined after a no.
func Agree(ctx context.Context, s *cli.Session, question string) error {
	if !Asks(s) {
		return nil
	}
	yes, err := s.Ask(ctx, question)
	switch {
	case errors.Is(err, context.Canceled):
		return cli.Usagef("the question was not answered, so nothing was done")
	case err == nil && !yes:
		return holder.ErrDeclined
	}
	return err
}

// InOneLine returns the words of effects for a sentence.
func InOneLine(e holder.Effects) string { return strings.Join(e.Texts(), "; ") }
