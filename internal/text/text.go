// Package text formats parts of human-readable messages.
package text

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// EscapeControls escapes everything in s that a terminal would interpret instead of displaying: control characters, line breaks,
// and bidirectional text controls. Without escaping, a registry or the author of a record could move the cursor, forge a line, or
// make one identifier look like another.
func EscapeControls(s string) string {
	at := strings.IndexFunc(s, func(r rune) bool { return !strconv.IsPrint(r) || r == utf8.RuneError })
	if at < 0 {
		return s
	}

	var b strings.Builder
	b.WriteString(s[:at])
	for rest := s[at:]; rest != ""; {
		r, n := utf8.DecodeRuneInString(rest)
		switch {
		case r == utf8.RuneError && n == 1:
			fmt.Fprintf(&b, `\x%02x`, rest[0])
		case strconv.IsPrint(r):
			b.WriteString(rest[:n])
		default:
			quoted := strconv.QuoteRuneToASCII(r)
			b.WriteString(quoted[1 : len(quoted)-1])
		}
		rest = rest[n:]
	}
	return b.String()
}

// EscapeControlsKeepingNewlines applies EscapeControls to each line of a text that dcann wrote itself, and keeps the line breaks.
func EscapeControlsKeepingNewlines(s string) string {
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		lines[i] = EscapeControls(line)
	}
	return strings.Join(lines, "\n")
}

// PrefixIfNotEmpty returns prefix + s, or "" if s is empty.
func PrefixIfNotEmpty(prefix, s string) string {
	if s == "" {
		return ""
	}
	return prefix + s
}

// CountWithNoun returns a number with its noun, such as "1 file" or "2 files".
func CountWithNoun(n int, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprintf("%d %s", n, plural)
}

// ShellQuote quotes s as one word of a shell command, on one line.
func ShellQuote(s string) string {
	return "'" + strings.NewReplacer("'", `'\''`, "\n", `'$'\n''`, "\r", `'$'\r''`).Replace(s) + "'"
}
