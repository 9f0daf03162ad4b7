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

// Interactive reports whether standard input is a terminal, where a person can be asked.
func (s *Session) Interactive() bool { return isTerminal(s.Stdin) }

// ReadStdin is ReadText for standard input. An interrupt ends it.
func (s *Session) ReadStdin(ctx context.Context, name string, limit int) ([]byte, error) {
	return unlessDone(ctx, func() ([]byte, error) { return usage(input.NewReader(s.Stdin).ReadAll(name, limit)) })
}

// unlessDone returns when read does, or when ctx is done. Nothing interrupts a read of a terminal, so read then ends
// with the process.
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

// Ask asks a question until the answer is yes or no. No answer has a default, because an empty line may be left over
// from something that was pasted. The end of the input and an interrupt are errors.
func (s *Session) Ask(ctx context.Context, question string) (yes bool, err error) {
	if s.answers == nil {
		s.answers = bufio.NewScanner(s.Stdin)
	}

	for {
		fmt.Fprintf(s.Stderr, "%s [yes/no] ", text.Visible(question))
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
