package names

import "slices"

// The table ignorable lists the code points that names must not contain (the kind "invisible"), but that unicode.IsPrint accepts.
// They are letters, marks or punctuation, such as emoji variation selectors. All other invisible code points are format
// characters.
var ignorable = [][2]rune{
	{0x0149, 0x0149}, {0x034f, 0x034f}, {0x0673, 0x0673}, {0x0f77, 0x0f77}, {0x0f79, 0x0f79}, {0x115f, 0x1160},
	{0x17a3, 0x17a4}, {0x17b4, 0x17b5}, {0x180b, 0x180d}, {0x180f, 0x180f}, {0x2329, 0x232a}, {0x3164, 0x3164},
	{0xfe00, 0xfe0f}, {0xffa0, 0xffa0}, {0xe0100, 0xe01ef},
}

// IsPrintable is unicode.IsPrint as of Unicode 17, whichever release of Go has built the program.
func IsPrintable(c rune) bool {
	k, _ := classOf(c)
	if k.kind == invisible {
		return slices.ContainsFunc(ignorable, func(r [2]rune) bool { return r[0] <= c && c <= r[1] })
	}
	return k.kind > space || c == ' '
}
