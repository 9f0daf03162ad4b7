package program

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/text"
)

// IsInteractive reports whether standard input is a terminal, so that the user can be prompted.
func (s *Session) IsInteractive() bool { return isTerminal(s.Stdin) }

// ReadStdin is like ReadTextFile, but reads standard input. It returns early if ctx is cancelled.
func (s *Session) ReadStdin(ctx context.Context, nameInErrors string, maxBytes int) ([]byte, error) {
	return unlessDone(ctx, func() ([]byte, error) { return usage(input.NewTextReader(s.Stdin).ReadAll(nameInErrors, maxBytes)) })
}

// unlessDone runs the given function, and returns when that function finishes or ctx is done. A terminal read cannot be
// interrupted, so after a cancellation the function keeps running until the process exits.
func unlessDone[T any](ctx context.Context, read func() (T, error)) (none T, _ error) {
	var result T
	ended := make(chan error, 1)
	go func() {
		var err error
		result, err = read()
		ended <- err
	}()
	select {
	case err := <-ended:
		return result, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// AskYesNo prompts until the user answers yes or no. There is no default, because an empty line may be left over from pasted
// text. End of input and an interrupt are errors.
func (s *Session) AskYesNo(ctx context.Context, question string) (yes bool, err error) {
	if s.answers == nil {
		s.answers = bufio.NewScanner(s.Stdin)
	}

	for {
		fmt.Fprintf(s.Stderr, "%s [yes/no] ", text.EscapeControls(question))
		if more, err := unlessDone(ctx, func() (bool, error) { return s.answers.Scan(), nil }); !more {
			return false, cmp.Or(err, errtag.Usagef("no answer was typed at the prompt"))
		}
		switch strings.ToLower(strings.TrimSpace(s.answers.Text())) {
		case "y", "yes":
			return true, nil
		case "n", "no":
			return false, nil
		}
	}
}
