package registry

import (
	"regexp"
	"strings"
	"testing"
)

// A word is a fast matcher for a simple regular expression. The inputs cover lengths beyond each limit, and every byte
// at the start, in the middle and at the end.
func TestWordMatcherAgreesWithRegexp(t *testing.T) {
	texts := []string{"é", "aé"}
	for n := range 70 {
		texts = append(texts, strings.Repeat("a", n))
	}

	for c := range 256 {
		s := string([]byte{byte(c)})
		texts = append(texts, s, s+"a", "a"+s, "aa"+s+"a")
	}

	for _, w := range []*word{idPattern, tagPattern, segmentPattern} {
		re := regexp.MustCompile(w.String())
		for _, s := range texts {
			if got := w.MatchString(s); got != re.MatchString(s) {
				t.Errorf("pattern %s: MatchString(%q) = %t, but regexp says %t", w, s, got, !got)
			}
		}
	}
}
