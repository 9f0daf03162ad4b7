package input

import (
	"errors"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var errNotText = errors.New("it is not plain text, since it has a zero byte: save a workbook as CSV, and text as UTF-8")

// Reader streams a text file, and converts its line endings to LF. It converts UTF-16 with a byte order mark to UTF-8. Other
// encodings pass through unchanged, so a caller that uses the text as a value must call CheckUTF8.
type Reader struct {
	decoded io.Reader
	afterCR bool
}

func NewTextReader(r io.Reader) *Reader {
	return &Reader{decoded: transform.NewReader(r, unicode.BOMOverride(transform.Nop))}
}

func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.decoded.Read(p)
	text := p[:0]
	for _, b := range p[:n] {
		switch {
		case b == 0:
			return len(text), errNotText
		case b == '\r':
			text = append(text, '\n')
		case b != '\n' || !r.afterCR:
			text = append(text, b)
		}
		r.afterCR = b == '\r'
	}
	return len(text), err
}
