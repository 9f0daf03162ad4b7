// Package text prepares the parts of a message for a person to read.
package text

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Visible escapes everything in s that a terminal would act on instead of showing it: control characters,
// line ends, and marks that change the direction of text. Otherwise a registry, or the author of a record,
// could move the cursor, forge a line, or make one identifier look like another.
func Visible(s string) string {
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

// VisibleLines applies Visible to each line of a text that dcann wrote itself.
func VisibleLines(s string) string {
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		lines[i] = Visible(line)
	}
	return strings.Join(lines, "\n")
}

// After returns lead and s, or nothing if s is empty.
func After(lead, s string) string {
	if s == "" {
		return ""
	}
	return lead + s
}

// Counted returns a number with its noun, such as "1 file" or "2 files".
func Counted(n int, one, several string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, several)
}

// ShellWord quotes s as one word of a shell command, on one line.
func ShellWord(s string) string {
	return "'" + strings.NewReplacer("'", `'\''`, "\n", `'$'\n''`, "\r", `'$'\r''`).Replace(s) + "'"
}
