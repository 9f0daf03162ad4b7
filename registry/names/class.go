package names

import "slices"

// kind says whether a character is allowed in names, and if not, why not.
type kind uint8

// The character kinds, in the same order as in generate.mjs. Names may contain characters whose kind is "letter" or any later
// kind.
const (
	unassigned   kind = iota // not assigned in Unicode 17
	control                  // including line breaks
	invisible                // default-ignorable, format and deprecated characters
	privateUse               // rendered differently by each font
	space                    // a space of any width
	variant                  // another form of a plain character, such as a full-width letter
	sign                     // pictures, arrows, ticks
	rare                     // from a script or notation that is not in everyday use
	letter                   // including ideographs
	rightJoining             // an Arabic letter that joins the preceding one
	dualJoining              // an Arabic letter that joins both neighbours
	mark                     // a combining mark above, below or beside a letter
	virama                   // a combining mark that suppresses a letter's vowel
	digit                    // a decimal digit of any script
	punctuation              // punctuation, including currency and number signs
)

// class holds the character properties that CheckNotDeceptive needs.
type class struct {
	kind kind
	// The field "order" is the sort key for the combining marks on a letter. Normalize never reorders a character with order 0.
	order   uint8
	scripts uint32 // one bit for each script that uses the character
}

// classOf returns a character's class, and its index in the spans table. Each set of ten decimal digits has its own span, so the
// index identifies a digit's numbering system. The script alone does not: some scripts, such as Arabic, have two such sets.
func classOf(c rune) (k class, span int) {
	span, found := slices.BinarySearchFunc(spans[:], c, func(s uint32, c rune) int { return int(s>>8) - int(c) })
	if !found {
		span--
	}
	return classes[spans[span]&0xff], span
}
