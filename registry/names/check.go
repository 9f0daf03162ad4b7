package names

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
)

// The table advice holds the error text for each kind of character that names must not contain. The text says what the character
// is, and what to write instead.
var advice = [letter]string{
	unassigned: "no character of Unicode 17: leave it out",
	control:    "a control character: leave it out",
	invisible:  "a character that cannot be seen here: leave it out",
	privateUse: "a character that looks different on every machine: leave it out",
	space:      "a space too many, or a special one: write single plain spaces between words",
	variant:    "another form of a plain character: write the plain one",
	sign:       "a symbol, which could be taken for a word of the registry: leave it out",
	rare:       "not in everyday use in any language: write it in common letters",
}

// The zero-width joiner and non-joiner. Persian and the scripts of India need them.
const (
	zeroWidthNonJoiner = '\u200c'
	zeroWidthJoiner    = '\u200d'
)

// CheckNotDeceptive rejects a name that could deceive its reader, as the package comment describes. The error identifies an offending
// character and says what to write instead, or reports that the name has no letter or digit.
func CheckNotDeceptive(name string) error {
	if err := check(name, letter); err != nil {
		return err
	}

	if normal := []rune(Normalize(name)); string(normal) != name {
		for i, c := range []rune(name) {
			if i >= len(normal) || normal[i] != c {
				return wrong(i, c, fmt.Sprintf("not in Unicode's composed form, NFC: write %+q", string(normal[min(i, len(normal)-1):])))
			}
		}
	}

	at := 0
	named := false
	for word := range strings.SplitSeq(strings.ReplaceAll(name, "-", " "), " ") { // a hyphen separates words, as in "IT-Парк"
		runes := []rune(word)
		if err := checkWord(runes, at); err != nil {
			return err
		}
		for _, c := range runes {
			k, _ := classOf(c)
			named = named || k.kind != punctuation
		}
		at += len(runes) + 1
	}

	if !named {
		return fmt.Errorf("the name must contain a letter or a digit")
	}
	return nil
}

// CheckVisibleText rejects control, invisible and private-use characters, and those that Unicode 17 does not assign. Use it for text
// other than names.
func CheckVisibleText(text string) error { return check(text, space) }

// check rejects each character whose kind comes before the argument "from" in the list of kinds. There are two exceptions: single
// spaces inside the text, and joiners that affect rendering.
func check(text string, from kind) error {
	runes := []rune(text)
	for i, c := range runes {
		inside := i > 0 && i < len(runes)-1
		switch k, _ := classOf(c); {
		case c == ' ' && inside && runes[i-1] != ' ':
		case c == zeroWidthJoiner || c == zeroWidthNonJoiner:
			if !joins(runes, i) {
				return wrong(i, c, advice[invisible])
			}
		case k.kind < from:
			return wrong(i, c, advice[k.kind])
		}
	}
	return nil
}

func wrong(i int, c rune, what string) error {
	return fmt.Errorf("character %d, %U, is %s", i+1, c, what)
}

// raYa is the Bengali sequence for the "ra" in "র‍্যাব". Without the joiner, the same letters render as the "rya" in "কার্য".
var raYa = []rune("\u09b0\u200d\u09cd\u09af")

// The function joins reports whether the joiner at index i affects rendering (UAX 31, section 2.3). A zero-width joiner has an
// effect after a virama, and in the sequence raYa. A zero-width non-joiner has an effect between a virama and a letter, and
// between two Arabic letters that would join without it.
func joins(text []rune, i int) bool {
	if i == 0 {
		return false
	}
	before, _ := classOf(text[i-1])
	if text[i] == zeroWidthJoiner && (before.kind == virama || slices.Equal(text[i-1:min(i+3, len(text))], raYa)) {
		return true
	}

	if i == len(text)-1 || text[i] == zeroWidthJoiner {
		return false
	}
	after, _ := classOf(text[i+1])
	if before.kind == virama {
		return after.kind == letter
	}
	return before.kind == dualJoining && (after.kind == dualJoining || after.kind == rightJoining)
}

// The class.scripts bits for Latin, and for the two scripts whose letters resemble Latin ones.
const latin, cyrillic, greek = 1 << 0, 1 << 1, 1 << 2

// checkWord checks that the scripts, digits and combining marks in a word may appear together. The argument "at" is the word's
// offset in the name, for error messages.
func checkWord(word []rune, at int) error {
	const every = 1<<len(scriptNames) - 1
	together := uint32(every) // the scripts common to all characters
	others := uint32(every)   // the scripts common to the non-Latin characters
	system := -1
	for i, c := range word {
		k, span := classOf(c)
		if k.kind == invisible { // a joiner
			continue
		}
		if k.kind == mark || k.kind == virama {
			if i == 0 || !carries(word[i-1]) || word[i-1] == c {
				return wrong(at+i, c, "a mark without a letter of its own: write it after its letter, once")
			}
		}
		if k.kind == digit {
			if system >= 0 && system != span {
				return wrong(at+i, c, "a digit of another script than those before it: write all digits of a word in one")
			}
			system = span
		}
		if (c == 'ª' || c == 'º') && !ordinal(word, i) {
			return wrong(at+i, c, "an ordinal sign, which looks like a letter: write it after a number or an abbreviation")
		}

		together &= k.scripts
		if k.scripts&latin == 0 {
			others &= k.scripts
		}
		if together == 0 && others&^(cyrillic|greek) == 0 {
			return mixed(word, i, at)
		}
	}
	return nil
}

// The function ordinal reports whether the "ª" or "º" at index i ends a number or an abbreviation, as in "1.º", "2ª" and "Nº".
func ordinal(word []rune, i int) bool {
	kindAt := func(i int) kind {
		if i < 0 || i >= len(word) {
			return punctuation
		}
		k, _ := classOf(word[i])
		return k.kind
	}
	ends := func(k kind) bool { return k == punctuation || k == digit }
	return i > 0 && ends(kindAt(i+1)) && (ends(kindAt(i-1)) || kindAt(i-2) == punctuation)
}

// The function carries reports whether a combining mark may follow c.
func carries(c rune) bool {
	k, _ := classOf(c)
	return k.kind != punctuation && k.kind != digit
}

// The function mixed returns the error for a word that changes script at word[i]. If an earlier character shares no script with
// word[i], the error names the scripts of both characters.
func mixed(word []rune, i, at int) error {
	k, _ := classOf(word[i])
	for j, c := range word[:i] {
		if b, _ := classOf(c); b.scripts&k.scripts == 0 && b.kind >= letter {
			return wrong(at+i, word[i], fmt.Sprintf("%s, and character %d, %U, is %s: write each word in one script",
				scriptNames[bits.TrailingZeros32(k.scripts)], at+j+1, c, scriptNames[bits.TrailingZeros32(b.scripts)]))
		}
	}
	return wrong(at+i, word[i], "of another script than the word: write each word in one script")
}
