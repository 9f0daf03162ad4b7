package registry

import (
	"regexp"
	"slices"
	"strings"
)

// ValidLabel reports whether s can be the id of a key or of a strand: [a-z][a-z0-9-]{0,31}.
func ValidLabel(s string) bool { return idPattern.MatchString(s) }

// ValidPath reports whether s can be the path of a strand: 1 to 4 segments of [A-Za-z0-9._~-]{1,64}, never .
// or .. (FORMAT.md, "Strands").
func ValidPath(s string) bool {
	segments := strings.SplitN(s, "/", 5)
	return len(segments) <= 4 && !slices.ContainsFunc(segments, func(seg string) bool {
		return !segmentPattern.MatchString(seg) || seg == "." || seg == ".."
	})
}

// word is a regular expression of one class of ASCII characters for the first place, and one for all others. Every
// operation has several such words, and tables match them twenty times faster than package regexp.
type word struct {
	pattern     string
	first, rest [256]bool
	most        int // characters
}

// newWord takes the classes from pattern, which must match "a".
func newWord(pattern string, most int) *word {
	w := &word{pattern: pattern, most: most}
	re := regexp.MustCompile(pattern)
	for c := range byte(128) {
		w.first[c] = re.Match([]byte{c})
		w.rest[c] = re.Match([]byte{'a', c})
	}
	return w
}

// MatchString reports whether the pattern matches s.
func (w *word) MatchString(s string) bool {
	if s == "" || len(s) > w.most || !w.first[s[0]] {
		return false
	}
	for i := 1; i < len(s); i++ {
		if !w.rest[s[i]] {
			return false
		}
	}
	return true
}

// String returns the pattern.
func (w *word) String() string { return w.pattern }
