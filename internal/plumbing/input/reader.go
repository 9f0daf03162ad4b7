package input

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
	"golang.org/x/text/transform"
)

// Reader turns a text file, as any common program saves it, into UTF-8 whose lines end with LF. It takes UTF-8,
// UTF-16 with or without a byte order mark, UTF-32 with one, and lines that end with CRLF or CR. It reads bytes that
// are not UTF-8 as Windows-1252, which Excel and older editors save. Lines keep their numbers.
//
// It streams in constant memory, and waits for no more of a pipe than the first two bytes.
type Reader struct {
	source io.Reader
	text   io.Reader // nil before the first Read
	lines  lines
	wide   bool
}

// NewReader returns a Reader of r.
func NewReader(r io.Reader) *Reader { return &Reader{source: r} }

// NotText is the error of a Reader for a file that is not plain text. It says what the file is, and what to do.
type NotText string

func (e NotText) Error() string { return string(e) }

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	if r.text == nil {
		if err := r.begin(); err != nil {
			return 0, err
		}
	}
	return r.text.Read(p)
}

// Guessed returns the number of the first line so far that was read as Windows-1252, or 0. Text in another code page
// has wrong letters from there on.
func (r *Reader) Guessed() int { return r.lines.guessed }

// Form says how the text so far differs from UTF-8 whose lines end with LF or CRLF, such as "is saved as UTF-16 or
// UTF-32". It returns "" if it does not.
func (r *Reader) Form() string {
	switch {
	case r.wide:
		return "is saved as UTF-16 or UTF-32"
	case r.lines.guessed > 0:
		return fmt.Sprintf("is not UTF-8 in line %d", r.lines.guessed)
	case r.lines.loneCR:
		return "has lines that end with CR alone"
	}
	return ""
}

func (r *Reader) begin() error {
	source := bufio.NewReader(r.source)
	r.source = source
	if _, err := source.Peek(2); err == io.EOF { // a terminal would wait for a second end
		r.source = io.LimitReader(source, int64(source.Buffered()))
	} else if err != nil {
		return err
	}

	start, _ := source.Peek(source.Buffered())
	for _, format := range formats {
		if bytes.HasPrefix(start, []byte(format.start)) {
			return NotText("it is " + format.name + ": expected plain text; " + format.advice)
		}
	}

	if wide := wideEncoding(start); wide != nil {
		r.source = transform.NewReader(r.source, wide.NewDecoder())
		r.wide = true
	}
	r.text = transform.NewReader(r.source, &r.lines)
	return nil
}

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

// wideEncoding returns the encoding of a text that begins with start, or nil if its characters begin with one byte.
func wideEncoding(start []byte) encoding.Encoding {
	switch {
	case bytes.HasPrefix(start, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(start, []byte("\x00\x00\xfe\xff")):
		return utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)
	case bytes.HasPrefix(start, []byte("\xff\xfe")), bytes.HasPrefix(start, []byte("\xfe\xff")):
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	}

	// Without a mark: each ASCII character has a zero on the same side, and no other text has zeros.
	var zeros [2]int
	for i, b := range start {
		if b == 0 {
			zeros[i%2]++
		}
	}
	switch enough := len(start) / 8; {
	case zeros[1] > enough && zeros[1] > 8*zeros[0]:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case zeros[0] > enough && zeros[0] > 8*zeros[1]:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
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
	loneCR  bool
	guessed int
}

func (l *lines) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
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
			return written, read, NotText(fmt.Sprintf("line %d has a zero byte: expected plain text in one encoding", l.ended+1))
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

		if l.afterCR && r != '\n' && r != '\r' {
			l.loneCR = true
		}
		read += size
		l.afterCR = r == '\r'
	}
	return written, read, nil
}
