package input

import (
	"bytes"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/dcann/dcann/internal/hostfs"
)

const (
	// largeFile is the size in bytes up to which ReadFile reads a file even though its size shows that it exceeds the caller's
	// limit. The content may yield a more helpful error than "too long".
	largeFile = 16 << 20

	// maxSavedPerByte is the largest ratio of a file's size to its decoded size. In UTF-16, the four bytes of CR LF decode to one
	// LF.
	maxSavedPerByte = 4
)

// ReadFile reads a text file with Reader.ReadAll. The error is fs.ErrNotExist if the file is missing.
func ReadFile(path string, maxBytes int) ([]byte, error) {
	f, err := hostfs.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	if info, err := f.Stat(); err == nil && info.Size() > max(maxSavedPerByte*int64(maxBytes), largeFile) {
		return nil, tooLong(path, maxBytes)
	}
	return NewTextReader(f).ReadAll(path, maxBytes)
}

func tooLong(name string, limit int) error {
	return fmt.Errorf("%s is too long: expected at most %d bytes", name, limit)
}

// DecodeText decodes the content of a text file with Reader.ReadAll.
func DecodeText(content []byte, sourceName string) ([]byte, error) {
	return NewTextReader(bytes.NewReader(content)).ReadAll(sourceName, 2*len(content)) // converting UTF-16 to UTF-8 may add 50%
}

// CheckUTF8 returns an error that names the first line of text that is not UTF-8.
func CheckUTF8(text []byte) error {
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if !utf8.Valid(line) {
			return InvalidUTF8Error(number)
		}
	}
	return nil
}

// InvalidUTF8Error returns the error for invalid UTF-8 on the given line.
func InvalidUTF8Error(lineNumber int) error {
	return fmt.Errorf("line %d is not UTF-8: save the file as UTF-8", lineNumber)
}

// ReadAll returns the whole text, with trailing whitespace removed from each line. A file that needs no clean-up is returned
// unchanged. maxBytes applies after decoding. Errors begin with sourceName.
func (r *Reader) ReadAll(sourceName string, maxBytes int) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(r, int64(maxBytes)+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", sourceName, err)
	}
	if len(text) > maxBytes {
		return nil, tooLong(sourceName, maxBytes)
	}

	trimmed := text[:0]
	for line := range bytes.Lines(text) {
		content, ended := bytes.CutSuffix(line, []byte("\n"))
		// Files that were concatenated can begin with several byte order marks.
		content = bytes.TrimLeft(content, "\ufeff")
		trimmed = append(trimmed, bytes.TrimRightFunc(content, isBlank)...)
		if ended {
			trimmed = append(trimmed, '\n')
		}
	}
	return trimmed, nil
}

// CleanPEM removes the indentation and empty lines that PEM text picks up in an email or a configuration file.
func CleanPEM(text []byte) (cleaned []byte) {
	for line := range bytes.Lines(text) {
		line = bytes.TrimSpace(NormaliseSpaces(line))
		if len(line) > 0 {
			cleaned = append(cleaned, line...)
			cleaned = append(cleaned, '\n')
		}
	}
	return cleaned
}
