package vault

import (
	"net/url"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry/grant"
)

// The limits of a file's name, in bytes of its StoredName.
const (
	MaxName    = 1024
	MaxSegment = 255
)

// CheckName checks the name of a file within a place, such as "2026/march.json". It refuses what a server
// behind a gate, or the disk of whoever copies the file, could read as another path. The reason is Invalid.
func CheckName(name string) error {
	if strings.Contains(name, "%") && encodedDots.MatchString(name) {
		return grant.Errorf(Invalid, "file name %.80q: a path segment must not consist only of %%2e, "+
			"which some servers would decode again", name)
	}
	return CheckStoredName(StoredName(name))
}

var encodedDots = regexp.MustCompile(`(?i)(^|/)\.*%2e(\.|%2e)*(/|$)`)

// CheckStoredName is CheckName for a name in a listing or at a server behind a gate.
func CheckStoredName(name string) error {
	refuse := func(what string) error { return grant.Errorf(Invalid, "file name %.80q: %s", ShownName(name), what) }
	switch {
	case len(name) > MaxName:
		return refuse("the name is too long: expected at most 1024 bytes")
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unsafe) || strings.Contains(name, `\`):
		return refuse("the name must be UTF-8 without control characters or backslashes")
	case StoredName(name) != name:
		return refuse("the name must have no % before two hexadecimal digits, which some servers would decode again")
	}

	for segment := range strings.SplitSeq(name, "/") {
		beforeParameters, _, _ := strings.Cut(segment, ";")
		if len(segment) > MaxSegment {
			return refuse("a part of the name is too long: expected at most 255 bytes between two slashes, " +
				"where a % may count as three bytes (%25)")
		}
		if strings.Trim(beforeParameters, ". ") == "" {
			return refuse("no part of the name may be empty, or only dots and spaces")
		}
	}
	return nil
}

// unsafe reports whether a character controls a terminal or the direction of text.
func unsafe(c rune) bool {
	return unicode.IsControl(c) || c > 0x7f && unicode.Is(unicode.Bidi_Control, c)
}

// storedPercent stands for a % before two hexadecimal digits. Some servers would decode such a % again, and
// earlier clients refuse a listing that has one.
const storedPercent = "\u2052" // ⁒

// StoredName returns a name as it stands in URLs and listings: "a%20b" is "a⁒20b" there. Session does this by itself.
func StoredName(name string) string { return replaceBeforeHex(name, "%", storedPercent) }

// ShownName is the inverse of StoredName.
func ShownName(stored string) string {
	if shown := replaceBeforeHex(stored, storedPercent, "%"); shown != stored && !encodedDots.MatchString(shown) {
		return shown
	}
	return stored
}

func replaceBeforeHex(name, old, with string) string {
	if !strings.Contains(name, old) {
		return name
	}

	var out strings.Builder
	for i, part := range strings.Split(name, old) {
		switch {
		case i == 0:
		case len(part) >= 2 && strings.Trim(part[:2], "0123456789abcdefABCDEF") == "":
			out.WriteString(with)
		default:
			out.WriteString(old)
		}
		out.WriteString(part)
	}
	return out.String()
}

// plain makes a stranger's text fit for a message.
func plain(s string) string { return strings.Map(visible, s[:min(len(s), 600)]) }

// plainError is plain for an error that may quote a stranger. It keeps only the cause.
func plainError(err error) error { return cause.Of(err).Errorf("%s", plain(err.Error())) }

func visible(c rune) rune {
	if unsafe(c) {
		return ' '
	}
	return c
}

// escape returns a path as it stands in a URL.
func escape(path string) string { return (&url.URL{Path: path}).EscapedPath() }
