package names

import (
	"slices"
	"strings"
	"sync"
)

// The type forms holds the two Unicode normalisation tables, compositions and separations, as maps.
type forms struct {
	parts map[rune][]rune
	whole map[[2]rune]rune
}

var letters = sync.OnceValue(func() forms {
	f := forms{parts: make(map[rune][]rune), whole: make(map[[2]rune]rune)}
	for _, s := range compositions {
		c := []rune(s)
		f.parts[c[0]] = c[1:]
		f.whole[[2]rune(c[1:])] = c[0]
	}
	for _, s := range separations {
		c := []rune(s)
		f.parts[c[0]] = c[1:]
	}
	return f
})

// firstMark is the lowest code point that can combine with a preceding character.
const firstMark = 0x300

// Normalize returns the name in Unicode normalisation form NFC, which composes a letter and its marks into one character where
// possible. Some keyboards and file systems write "é" as two characters. The pair looks the same as the single character, but is
// a different string. For characters that CheckNotDeceptive rejects, the result may differ from NFC.
func Normalize(name string) string {
	if !strings.ContainsFunc(name, func(c rune) bool { return c >= firstMark }) {
		return name
	}

	f := letters()
	var apart []rune
	for _, c := range name {
		apart = f.separate(apart, c)
	}

	for from := 0; from < len(apart); from++ { // sort the combining marks of each letter
		to := from
		for to < len(apart) && orderOf(apart[to]) > 0 {
			to++
		}
		slices.SortStableFunc(apart[from:to], func(a, b rune) int { return int(orderOf(a)) - int(orderOf(b)) })
		from = to
	}
	return f.compose(apart)
}

func orderOf(c rune) uint8 {
	k, _ := classOf(c)
	return k.order
}

func (f forms) separate(dst []rune, c rune) []rune {
	parts, composed := f.parts[c]
	if !composed {
		return append(dst, c)
	}
	for _, p := range parts {
		dst = f.separate(dst, p)
	}
	return dst
}

// compose combines each letter with the marks that follow it. A mark stays separate if an uncombined mark with the same sort
// order comes between it and the letter.
func (f forms) compose(apart []rune) string {
	out := make([]rune, 0, len(apart))
	base := -1
	last := uint8(0)
	for _, c := range apart {
		order := orderOf(c)
		if base >= 0 && (last < order || last == 0) {
			if whole, ok := f.whole[[2]rune{out[base], c}]; ok {
				out[base] = whole
				continue
			}
		}

		last = order
		if order == 0 {
			base = len(out)
		}
		out = append(out, c)
	}
	return string(out)
}

var folding = sync.OnceValue(func() map[rune]string {
	m := make(map[rune]string)
	for _, f := range folds {
		for _, c := range f[1] {
			m[c] = f[0]
		}
	}
	return m
})

// FoldForSearch converts a name to the form that is used in searches. That form has no capitals or accents, and only plain dashes
// and quotation marks, so "lodz" finds "Łódź". Registries store this form in their index: see the package comment.
func FoldForSearch(name string) string {
	m := folding()
	var b strings.Builder
	for _, c := range name {
		if to, ok := m[c]; ok {
			b.WriteString(to)
		} else {
			b.WriteRune(c)
		}
	}
	return b.String()
}
