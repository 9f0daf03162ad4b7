package signing

import (
	"context"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
)

// Asks is Prompt.Asks for Session.Yes.
func Asks(s *cli.Session) bool { return (&Prompt{Session: s, Yes: s.Yes}).Asks() }

// Confirm is Prompt.Confirm for Session.Yes.
func Confirm(ctx context.Context, s *cli.Session, lines []string, question string) (bool, error) {
	return (&Prompt{Session: s, Yes: s.Yes}).Confirm(ctx, lines, question)
}

// Approve is Prompt.Approve for Session.Yes.
func Approve(ctx context.Context, s *cli.Session, e holder.Effects) error {
	p := Prompt{Session: s, Yes: s.Yes, approved: s.Approved}
	defer func() { s.Approved = p.approved }()
	return p.Approve(ctx, e)
}
