package names

import "unicode"

// ignorable has the characters of the kind invisible that are letters, marks or punctuation, such as the variation selectors of
// emoji. The rest of that kind are format characters.
var ignorable = &unicode.RangeTable{
	R16: []unicode.Range16{
		{Lo: 0x0149, Hi: 0x0149, Stride: 1},
		{Lo: 0x034f, Hi: 0x034f, Stride: 1},
		{Lo: 0x0673, Hi: 0x0673, Stride: 1},
		{Lo: 0x0f77, Hi: 0x0f79, Stride: 2},
		{Lo: 0x115f, Hi: 0x1160, Stride: 1},
		{Lo: 0x17a3, Hi: 0x17a4, Stride: 1},
		{Lo: 0x17b4, Hi: 0x17b5, Stride: 1},
		{Lo: 0x180b, Hi: 0x180d, Stride: 1},
		{Lo: 0x180f, Hi: 0x180f, Stride: 1},
		{Lo: 0x2329, Hi: 0x232a, Stride: 1},
		{Lo: 0x3164, Hi: 0x3164, Stride: 1},
		{Lo: 0xfe00, Hi: 0xfe0f, Stride: 1},
		{Lo: 0xffa0, Hi: 0xffa0, Stride: 1},
	},
	R32: []unicode.Range32{{Lo: 0xe0100, Hi: 0xe01ef, Stride: 1}},
}

// IsPrint is unicode.IsPrint as of Unicode 17, whichever release of Go has built the program.
func IsPrint(c rune) bool {
	k, _ := classOf(c)
	return k.kind > space || c == ' ' || unicode.Is(ignorable, c)
}
