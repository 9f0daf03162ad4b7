package registry

import (
	"regexp"
	"strings"
	"testing"
)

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
				t.Errorf("%s matches %q: %v", w, s, got)
			}
		}
	}
}
