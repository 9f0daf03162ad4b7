package errtext

import "strings"

// detailsMark begins the operator's part of a message. It is in the text because messages travel between nodes as strings.
// Nodes send it and cut at it, so changing it breaks a rolling upgrade.
const detailsMark = "; details: "

// WithDetails returns a message with details that only the operator may see. They reach to the end of the text.
func WithDetails(message string, details ...string) string {
	if len(details) == 0 {
		return message
	}
	return message + detailsMark + strings.ReplaceAll(strings.Join(details, "; "), detailsMark, "; ")
}

// Public returns a message without the details that WithDetails has added.
func Public(message string) string {
	public, _, _ := strings.Cut(message, detailsMark)
	return public
}

// Private adds details that only the operator may see, such as a host or a path. The result has the text of err, and wraps it.
// Formatting it with %w keeps the details, and flattening it drops them.
func Private(err error, details ...string) error { return &private{err, details} }

type private struct {
	err     error
	details []string
}

func (p *private) Error() string { return p.err.Error() }
func (p *private) Unwrap() error { return p.err }

// Details returns what Private has added to err and to the errors that it wraps.
func Details(err error) (all []string) {
	switch err := err.(type) {
	case *private:
		return append(Details(err.err), err.details...)
	case interface{ Unwrap() error }:
		return Details(err.Unwrap())
	case interface{ Unwrap() []error }:
		for _, wrapped := range err.Unwrap() {
			all = append(all, Details(wrapped)...)
		}
	}
	return all
}

// List collects the errors of several servers for one message. The zero value is empty.
type List struct{ items, details []string }

// Add adds an item, such as a node's name, with the cause of err. err may be nil.
func (l *List) Add(item string, err error) {
	if why := Cause(err); why != "" {
		item += " (" + why + ")"
	}
	if err != nil {
		l.AddDetail(ForOperator(err))
	}
	l.items = append(l.items, item)
}

// AddDetail adds a text that only the operator may see.
func (l *List) AddDetail(text string) { l.details = append(l.details, text) }

// Len returns the number of items.
func (l *List) Len() int { return len(l.items) }

// String returns the items with their causes, and the whole errors as details.
func (l *List) String() string { return WithDetails(strings.Join(l.items, ", "), l.details...) }
