package errtext

import (
	"errors"
	"fmt"
	"strings"
)

// FormatWithDetails formats a message and its details for the operator. No code parses the result.
func FormatWithDetails(message string, details ...string) string {
	if len(details) == 0 {
		return message
	}
	return message + "; details: " + strings.Join(details, "; ")
}

// TextWithPrivateDetails returns the text of err with its PrivateDetails.
func TextWithPrivateDetails(err error) string {
	return FormatWithDetails(fmt.Sprint(err), PrivateDetails(err)...)
}

// AddPrivateDetails adds details that only the operator may see, such as a host or a path. The returned error wraps err, and has
// the same text. The details survive further wrapping with %w, but are lost if only the text is copied.
func AddPrivateDetails(err error, details ...string) error { return &privateDetailsError{err, details} }

type privateDetailsError struct {
	err     error
	details []string
}

func (p *privateDetailsError) Error() string { return p.err.Error() }
func (p *privateDetailsError) Unwrap() error { return p.err }

// PrivateDetails returns the details that AddPrivateDetails attached to err and to the errors that it wraps.
func PrivateDetails(err error) (all []string) {
	switch err := err.(type) {
	case *privateDetailsError:
		return append(PrivateDetails(err.err), err.details...)
	case interface{ Unwrap() error }:
		return PrivateDetails(err.Unwrap())
	case interface{ Unwrap() []error }:
		for _, wrapped := range err.Unwrap() {
			all = append(all, PrivateDetails(wrapped)...)
		}
	}
	return all
}

// ErrorList collects the errors of several servers for one message. The zero value is empty.
type ErrorList struct{ items, details []string }

// Add adds an item, such as a node's name, with the cause of err. err may be nil.
func (l *ErrorList) Add(itemName string, err error) {
	if why := PublicCause(err); why != "" {
		itemName += " (" + why + ")"
	}
	if err != nil {
		l.AddDetail(TextForOperator(err))
	}
	l.items = append(l.items, itemName)
}

// AddDetail adds a text that only the operator may see.
func (l *ErrorList) AddDetail(text string) { l.details = append(l.details, text) }

func (l *ErrorList) Len() int { return len(l.items) }

// String returns the items with their causes. The result is safe to publish.
func (l *ErrorList) String() string { return strings.Join(l.items, ", ") }

// Err returns an error with the text of String. The full error messages are attached as its PrivateDetails.
func (l *ErrorList) Err() error { return AddPrivateDetails(errors.New(l.String()), l.details...) }
