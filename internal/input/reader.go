package input

import (
	"bytes"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Reader turns a text file into UTF-8 whose lines end with LF. It takes UTF-8, UTF-16 with its byte order mark, and
// Windows-1252, which Excel saves. Lines keep their numbers. It streams in constant memory.
type Reader struct {
	io.Reader
	lines lines
}

// NewReader returns a Reader of r.
func NewReader(r io.Reader) *Reader {
	text := new(Reader)
	text.Reader = transform.NewReader(transform.NewReader(r, unicode.BOMOverride(transform.Nop)), &text.lines)
	return text
}

// NotText is the error of a Reader for a file that is not plain text. It says what the file is, and what to do.
type NotText string

func (e NotText) Error() string { return string(e) }

// Guessed returns the number of the first line so far that was read as Windows-1252, or 0. Text in another code page
// has wrong letters from there on.
func (r *Reader) Guessed() int { return r.lines.guessed }

// formats are the files that people give in place of plain text.
var formats = []struct{ start, name, advice string }{
	{"PK\x03\x04", "a workbook, a document or a ZIP archive", "save it as CSV or as text"},
	{"\xd0\xcf\x11\xe0", "a workbook or a document of Microsoft Office", "save it as CSV or as text"},
	{`{\rtf`, "rich text (RTF)", "save it as text"},
	{"%PDF-", "a PDF", "copy its text into a text file"},
	{"\x1f\x8b", "compressed with gzip", "unpack it"},
	{"\x89PNG", "a picture", "type its text"},
	{"\xff\xd8\xff", "a picture", "type its text"},
}

// checkFormat refuses a file that begins like one of the formats. It asks for more bytes while start is too short to tell.
func checkFormat(start []byte, atEOF bool) error {
	for _, format := range formats {
		switch {
		case bytes.HasPrefix(start, []byte(format.start)):
			return NotText("it is " + format.name + ": expected plain text; " + format.advice)
		case !atEOF && bytes.HasPrefix([]byte(format.start), start):
			return transform.ErrShortSrc
		}
	}
	return nil
}

// lines is the transform.Transformer that mends line ends and bytes that are not UTF-8. It drops byte order marks
// at the start of every line, because files that were joined have several.
type lines struct {
	transform.NopResetter
	ended   int  // number of line ends so far
	within  bool // the line has a character
	afterCR bool
	guessed int
}

func (l *lines) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	if l.ended == 0 && !l.within {
		if err := checkFormat(src, atEOF); err != nil {
			return 0, 0, err
		}
	}

	for read < len(src) {
		if len(dst)-written < utf8.UTFMax {
			return written, read, transform.ErrShortDst
		}

		r := rune(src[read])
		size := 1
		if r >= utf8.RuneSelf {
			if !atEOF && !utf8.FullRune(src[read:]) {
				return written, read, transform.ErrShortSrc
			}
			r, size = utf8.DecodeRune(src[read:])
			if size == 1 {
				r = charmap.Windows1252.DecodeByte(src[read])
				if l.guessed == 0 {
					l.guessed = l.ended + 1
				}
			}
		}

		switch {
		case r == 0:
			return written, read, NotText(fmt.Sprintf("line %d has a zero byte, as in UTF-32 or in UTF-16 without a "+
				"byte order mark: save the file as UTF-8", l.ended+1))
		case r == '\n' && l.afterCR, r == '\ufeff' && !l.within:
		case r == '\n', r == '\r':
			dst[written] = '\n'
			written++
			l.ended++
			l.within = false
		default:
			written += utf8.EncodeRune(dst[written:], r)
			l.within = true
		}

		read += size
		l.afterCR = r == '\r'
	}
	return written, read, nil
}
