package vault

import (
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/dcann/dcann/registry/grant"
)

// The limits of a file's name, in bytes.
const (
	MaxName    = 1024
	MaxSegment = 255
)

// CheckName checks the name of a file within a place, such as "2026/march.json". It refuses what a server
// behind a gate, or the disk of whoever copies the file, could read as another path. The reason is Invalid.
func CheckName(name string) error {
	refuse := func(what string) error { return grant.Errorf(Invalid, "file name %.80q: %s", name, what) }
	switch {
	case len(name) > MaxName:
		return refuse("expected at most 1024 bytes")
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unsafe) || strings.Contains(name, `\`):
		return refuse("expected UTF-8 without control characters or backslashes")
	case looksEncoded(name):
		return refuse("expected no % before two hexadecimal digits, which some servers would decode again")
	}
	for segment := range strings.SplitSeq(name, "/") {
		beforeParameters, _, _ := strings.Cut(segment, ";")
		if len(segment) > MaxSegment {
			return refuse("expected at most 255 bytes between two slashes")
		}
		if strings.Trim(beforeParameters, ". ") == "" {
			return refuse("expected no part that is empty, or only dots and spaces")
		}
	}
	return nil
}

// unsafe reports whether a character controls a terminal or the direction of text.
func unsafe(c rune) bool {
	return unicode.IsControl(c) || c > 0x7f && unicode.Is(unicode.Bidi_Control, c)
}

func looksEncoded(name string) bool {
	hex := func(c byte) bool { return strings.IndexByte("0123456789abcdefABCDEF", c) >= 0 }
	for i := range len(name) - 2 {
		if name[i] == '%' && hex(name[i+1]) && hex(name[i+2]) {
			return true
		}
	}
	return false
}

// plain makes a stranger's text fit for a message.
func plain(s string) string { return strings.Map(visible, s[:min(len(s), 600)]) }

func visible(c rune) rune {
	if unsafe(c) {
		return ' '
	}
	return c
}

// escape returns a path as it stands in a URL.
func escape(path string) string { return (&url.URL{Path: path}).EscapedPath() }
