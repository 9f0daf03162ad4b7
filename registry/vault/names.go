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

// The maximum lengths of a file name and of each path segment in it, in bytes. They apply to the result of StoredName.
const (
	MaxName    = 1024
	MaxSegment = 255
)

// CheckName validates a file name relative to a folder, such as "2026/march.json". It rejects names that could be interpreted as
// another path, either by an upstream server or by a file system to which the file is copied. The error's reason is Invalid.
func CheckName(fileName string) error {
	if strings.Contains(fileName, "%") && encodedDots.MatchString(fileName) {
		return grant.Errorf(Invalid, "file name %.80q: a path segment must not consist only of %%2e, "+
			"which some servers would decode again", fileName)
	}
	return CheckStoredName(StoredName(fileName))
}

var encodedDots = regexp.MustCompile(`(?i)(^|/)\.*%2e(\.|%2e)*(/|$)`)

// CheckStoredName is like CheckName, for a name in its stored form, as found in a listing or at an upstream.
func CheckStoredName(fileName string) error {
	refuse := func(what string) error {
		return grant.Errorf(Invalid, "file name %.80q: %s", ShownName(fileName), what)
	}
	switch {
	case len(fileName) > MaxName:
		return refuse("the name is too long: expected at most 1024 bytes")
	case !utf8.ValidString(fileName) || strings.ContainsFunc(fileName, unsafe) || strings.Contains(fileName, `\`):
		return refuse("the name must be UTF-8 without control characters or backslashes")
	case StoredName(fileName) != fileName:
		return refuse("the name must have no % before two hexadecimal digits, which some servers would decode again")
	}

	for segment := range strings.SplitSeq(fileName, "/") {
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

// The function unsafe reports whether c is a control character or changes the direction of text.
func unsafe(c rune) bool {
	return unicode.IsControl(c) || c > 0x7f && unicode.Is(unicode.Bidi_Control, c)
}

// storedPercent replaces a "%" that precedes two hexadecimal digits in a file name. Some servers would decode a sequence such as
// "%20" a second time, and older clients reject a listing that contains such a sequence.
const storedPercent = "\u2052" // ⁒

// StoredName returns the form of a name that URLs and listings use: "a%20b" becomes "a⁒20b". Session converts names
// automatically.
func StoredName(shownName string) string { return replaceBeforeHex(shownName, "%", storedPercent) }

// ShownName is the inverse of StoredName.
func ShownName(storedName string) string {
	if shown := replaceBeforeHex(storedName, storedPercent, "%"); shown != storedName && !encodedDots.MatchString(shown) {
		return shown
	}
	return storedName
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

// The function plain sanitises untrusted text for a message: it truncates the text, and replaces unsafe characters with spaces.
func plain(s string) string { return strings.Map(visible, s[:min(len(s), 600)]) }

// plainError sanitises an error whose message may quote untrusted text. Of the wrapped errors, only the cause survives.
func plainError(err error) error { return cause.Of(err).Errorf("%s", plain(err.Error())) }

func visible(c rune) rune {
	if unsafe(c) {
		return ' '
	}
	return c
}

func escape(path string) string { return (&url.URL{Path: path}).EscapedPath() }
