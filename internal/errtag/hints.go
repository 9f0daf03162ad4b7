package errtag

import (
	"fmt"
	"strings"

	"github.com/dcann/dcann/registry"
)

// hinted is an error whose text has its hints.
type hinted struct {
	error
	text string
}

func (h hinted) Error() string { return h.text }
func (h hinted) Unwrap() error { return h.error }

// WithHints returns err with a hint after each tag in it. The kind stays. A second call adds nothing.
func WithHints(err error) error {
	all := tagsIn(err)
	if all == nil {
		return err
	}
	text := err.Error()
	for _, tagged := range all {
		with := tagged.Error() + fmt.Sprintf(tagged.Tag.hint, tagged.Subjects...)
		if !strings.Contains(text, with) {
			text = strings.ReplaceAll(text, tagged.Error(), with)
		}
	}
	return hinted{err, text}
}

// tagsIn returns the tags of an error that have no hint yet. An outer one comes first, because its text has that of the
// inner ones.
func tagsIn(err error) (all []*Error) {
	switch e := err.(type) {
	case hinted:
	case *Error:
		return append([]*Error{e}, tagsIn(e.Err)...)
	case *registry.Error:
		return tagsIn(e.Cause)
	case interface{ Unwrap() error }:
		return tagsIn(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			all = append(all, tagsIn(inner)...)
		}
	}
	return all
}

// HintArgs returns the arguments of a message, with WithHints applied to each error among them.
func HintArgs(args []any) []any {
	out := make([]any, len(args))
	for i, arg := range args {
		out[i] = arg
		if err, ok := arg.(error); ok {
			out[i] = WithHints(err)
		}
	}
	return out
}
