package pebbledisk

import "strings"

// fileError wraps an error of Pebble and formats it as a single line. Pebble's own errors print stack traces with
// %+v, and their text can end in a marker line that means nothing to an operator.
type fileError struct{ err error }

// WrapFileError wraps err as a fileError. It returns nil if err is nil.
func WrapFileError(err error) error {
	if err == nil {
		return nil
	}
	return &fileError{err}
}

func (e *fileError) Error() string {
	var lines []string
	for line := range strings.Lines(e.err.Error()) {
		line = strings.Trim(line, " \t\n")
		if line != "" && line != "<corruption detail carrier>" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "; ")
}

func (e *fileError) Unwrap() error { return e.err }
