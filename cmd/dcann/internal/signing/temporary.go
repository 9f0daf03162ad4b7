package signing

import (
	"context"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// Confirm is Prompt.Confirm for Session.Yes.
func Confirm(ctx context.Context, s *cli.Session, lines []string, question string) (bool, error) {
	return (&Prompt{Session: s, Yes: s.Yes}).Confirm(ctx, lines, question)
}
