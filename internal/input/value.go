package input

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
)

// isBlank reports whether r leaves no ink: a space of any kind, or a mark that only steers the layout.
func isBlank(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

const quotes = "\"'`“”„‘’‚«»‹›"

// Trim removes the blanks and the pairs of quotes around a value.
func Trim(typed string) string {
	for {
		typed = strings.TrimFunc(typed, isBlank)
		first, opening := utf8.DecodeRuneInString(typed)
		last, closing := utf8.DecodeLastRuneInString(typed[opening:])
		if !strings.ContainsRune(quotes, first) || !strings.ContainsRune(quotes, last) {
			return typed
		}
		typed = typed[opening : len(typed)-closing]
	}
}

// Token returns a value that has no blanks, such as an identifier or a key, as it was before it was pasted into a
// sentence. It removes all blanks, also those of a broken line, and the quotes, brackets and punctuation around it.
func Token(typed string) string {
	return strings.TrimRight(strings.TrimLeft(Link(typed), quotes+"<([*"), quotes+">)]*.,;:!?")
}

// Link is Token for a URL, which may end with punctuation of its own.
func Link(typed string) string {
	joined := strings.Map(func(r rune) rune {
		if isBlank(r) {
			return -1
		}
		return r
	}, typed)
	return strings.Trim(joined, quotes+"<>")
}

// lower changes only ASCII letters, so that no other character becomes one.
func lower(s string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r - 'A' + 'a'
		}
		return r
	}, s)
}

// ID parses an identifier in any case, and with all that Token removes. The error's kind is Invalid.
func ID(typed string) (registry.ID, error) {
	if id, err := registry.ParseID(typed); err == nil {
		return id, nil
	}
	text := lower(Token(typed))
	id, err := registry.ParseID(text)
	if err == nil {
		return id, nil
	}

	const expected = "expected did:dcann:<country>:<suffix>"
	if strings.HasSuffix(text, "…") || strings.Contains(typed, "...") {
		return "", registry.Errorf(registry.Invalid, "identifier %.80q is cut short: %s in full", typed, expected)
	}
	foreign := func(r rune) bool {
		letter := r >= 'a' && r <= 'z'
		digit := r >= '0' && r <= '9'
		return r != ':' && !letter && !digit
	}
	if stray := Stray(text, foreign); stray != "" && (strings.HasPrefix(text, "did:dcann:") || len(text) >= 69) {
		return "", registry.Errorf(registry.Invalid, "identifier %.80q has %s: %s", text, stray, expected)
	}
	return "", err
}

// OpID is ID for the name of an operation.
func OpID(typed string) (registry.OpID, error) { return registry.ParseOpID(lower(Token(typed))) }

// Stray describes the first character of text that is wrong, such as "a no-break space (U+00A0) as character 9". It
// returns "" if there is none.
func Stray(text string, wrong func(rune) bool) string {
	at := strings.IndexFunc(text, wrong)
	if at < 0 {
		return ""
	}
	r, _ := utf8.DecodeRuneInString(text[at:])
	return fmt.Sprintf("%s as character %d", describe(r), utf8.RuneCountInString(text[:at])+1)
}

// describe names a character for a reader who cannot see it, or cannot tell it from another.
func describe(r rune) string {
	name := fmt.Sprintf("%q", string(r))
	switch {
	case r == ' ':
		return "a space"
	case r == '\t':
		return "a tab"
	case r == '\n', r == '\r':
		return "a line end"
	case r > ' ' && r < 0x7f:
		return name
	case r == '\u00a0', r == '\u202f':
		name = "a no-break space"
	case r == utf8.RuneError:
		return "a character that was damaged by a wrong encoding"
	case unicode.IsSpace(r):
		name = "an unusual space"
	case !unicode.IsPrint(r):
		name = "an invisible character"
	case strings.ContainsRune(quotes, r):
		name = "the typographic quote " + string(r)
	case unicode.Is(unicode.Pd, r):
		name = "the typographic dash " + string(r)
	}
	return fmt.Sprintf("%s (%U)", name, r)
}

// ExpectKind returns a usage error if the record that a person has named is of another kind.
func ExpectKind(history *registry.Replay, kind registry.RecordKind) error {
	if l := history.Lineage(); l.Kind != kind {
		return errtag.Usagef("the record %s is of kind %s: expected %s", l.ID, l.Kind, kind)
	}
	return nil
}
