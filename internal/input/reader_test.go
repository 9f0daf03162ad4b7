package input

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

func TestReaderNormalisesEncodingsAndLineEndings(t *testing.T) {
	t.Parallel()
	want := strings.Repeat("name;price\n\nRené’s café;3 €\n", 300) // longer than the buffers
	tests := map[string]encoding.Encoding{
		"UTF-8":              unicode.UTF8,
		"UTF-8 with mark":    unicode.UTF8BOM,
		"UTF-16LE with mark": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE with mark": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	}

	for name, saved := range tests {
		for _, end := range []string{"\n", "\r\n", "\r", " \t\u00a0\r\n"} {
			file, err := saved.NewEncoder().String(strings.ReplaceAll(want, "\n", end))
			if err != nil {
				t.Fatal(err)
			}
			got, err := NewTextReader(iotest.OneByteReader(strings.NewReader(file))).ReadAll("f", 1<<20)
			if string(got) != want || err != nil {
				t.Errorf("%s with the line end %q: got %.40q, %v, want %.40q", name, end, got, err, want)
			}
		}
	}
}

// The reader does not guess a legacy code page. Bytes that are not UTF-8 are an error in a value, and are ignored in a comment.
func TestInvalidUTF8IsRejectedExceptInComments(t *testing.T) {
	t.Parallel()
	trust := func(text string) error {
		path := filepath.Join(t.TempDir(), "trust.txt")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := ReadTrustFile(path)
		return err
	}
	if err := trust("  # M\xfcller\nquorum none\n"); err != nil {
		t.Errorf("a comment in a trust file: %v", err)
	}
	if err := trust("quorum\xa0none\xa0\nwitness\u00a0voilà\n"); err != nil {
		t.Errorf("no-break spaces in a trust file: %v", err)
	}
	if err := trust("quorum\xa0M\xfcller\n"); err == nil {
		t.Error("a Windows-1252 letter after a no-break space in a trust file: got no error")
	}

	_, inJSON := NormaliseJSON([]byte("[\n\"M\xfcller\"]"))
	for name, err := range map[string]error{
		"a trust file": trust("# ours\nquorum M\xfcller\n"),
		"JSON":         inJSON,
		"Unmarshal":    DecodeHandwrittenJSON([]byte("{\n\"A\": \"M\xfcller\"}"), new(struct{ A string })),
	} {
		if err == nil || !strings.HasSuffix(err.Error(), "line 2 is not UTF-8: save the file as UTF-8") {
			t.Errorf("%s: got %v, want an error that line 2 is not UTF-8", name, err)
		}
	}
}

func TestUnsupportedUnicodeEncodingsAreRejected(t *testing.T) {
	t.Parallel()
	for name, saved := range map[string]encoding.Encoding{
		"UTF-16LE":           unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM),
		"UTF-16BE":           unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM),
		"UTF-32LE with mark": utf32.UTF32(utf32.LittleEndian, utf32.UseBOM),
		"UTF-32BE with mark": utf32.UTF32(utf32.BigEndian, utf32.UseBOM),
	} {
		file, err := saved.NewEncoder().Bytes([]byte("name;price\n"))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := DecodeText(file, "f"); !errors.Is(err, errNotText) {
			t.Errorf("%s: got %q, %v, want %v", name, got, err, errNotText)
		}
	}
}

func TestDecodeTextRemovesBOMsAndCarriageReturns(t *testing.T) {
	t.Parallel()

	// Each key is a file's content, and its value is the decoded text.
	texts := map[string]string{
		"":                               "",
		"a":                              "a",
		"\xef\xbb\xbf":                   "",
		"\xef\xbb\xbfa\r\n\xef\xbb\xbfb": "a\nb",
		"a\xe9 \r\n":                     "a\xe9\n",
	}

	for saved, want := range texts {
		got, err := DecodeText([]byte(saved), "f")
		if err != nil || string(got) != want {
			t.Errorf("%q: got %q, %v, want %q", saved, got, err, want)
		}
	}

	for _, saved := range []string{"PK\x03\x04\x14\x00", "a line of ordinary length\nb\x00\x00\x00\x00"} {
		if got, err := DecodeText([]byte(saved), "f"); !errors.Is(err, errNotText) {
			t.Errorf("%q: got %q, %v, want %v", saved, got, err, errNotText)
		}
	}
}

func TestReadAllRejectsInputOverLimit(t *testing.T) {
	t.Parallel()
	endless, w := io.Pipe()
	defer endless.Close()
	go func() {
		for err := error(nil); err == nil; {
			_, err = io.WriteString(w, "more\r\n")
		}
	}()
	if _, err := NewTextReader(endless).ReadAll("f", 100); err == nil || err.Error() != "f is too long: expected at most 100 bytes" {
		t.Errorf("ReadAll of endless input: got %v, want an error that names the limit of 100 bytes", err)
	}
}

// After a CR, the reader must not block to see whether an LF follows.
func TestReaderReturnsPipedLineWithoutWaiting(t *testing.T) {
	t.Parallel()
	r, w := io.Pipe()
	defer w.Close()
	go io.WriteString(w, "ab\r")
	line := make([]byte, 10)
	if n, err := NewTextReader(r).Read(line); string(line[:n]) != "ab\n" || err != nil {
		t.Errorf("Read = %q, %v, want %q", line[:n], err, "ab\n")
	}
}

func TestJSONErrorIncludesLineAndCause(t *testing.T) {
	t.Parallel()
	type entry struct {
		Operator string   `json:"operator"`
		URLs     []string `json:"urls"`
	}

	// Pasted JSON may have no-break (U+00A0) and zero-width (U+200B) spaces between its tokens. Inside a string,
	// DecodeHandwrittenJSON replaces a no-break space with a plain one, whereas NormaliseJSON changes nothing.
	var e entry
	if err := DecodeHandwrittenJSON([]byte("{\u00a0\"operator\":\u200b\"a\\\"\u00a0b\u200c\"}"), &e); err != nil || e.Operator != "a\" b\u200c" {
		t.Errorf("got %q, %v, want a plain space, and the mark", e.Operator, err)
	}
	if signed, err := NormaliseJSON([]byte("\u00a0\"a\u00a0b\"")); string(signed) != " \"a\u00a0b\"" {
		t.Errorf("got %q, %v, want the string as it is", signed, err)
	}

	// Each value is the prefix of the expected error.
	tests := map[string]string{
		" ":                         "the input is empty",
		"{\n“operator”: 1}":         "line 2: expected JSON: invalid character '“'",
		"{\n\"urls\": [\"a\", ]}":   "line 2: expected JSON: invalid character ']'",
		"{\n\n// ours\n}":           "line 3: expected JSON: invalid character '/'",
		"{\n\"urls\": [":            "line 2: expected JSON: unexpected EOF",
		"{\n\"Operator\": \"a\"}":   `line 2: unknown member "Operator"`,
		"{\n\"urls\": \"https:/\"}": `line 2: "urls": expected a list`,
	}

	for text, want := range tests {
		if err := DecodeHandwrittenJSON([]byte(text), new(entry)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func FuzzText(f *testing.F) {
	for _, seed := range []string{"a \r\nb", "\xff\xfea\x00\r\x00", "\x00a\x00b", "caf\xe9", "{\"a\":\u00a0[1,]}", "\ufeff\ufeffa"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, saved []byte) {
		text, err := DecodeText(saved, "f")
		if err != nil && !errors.Is(err, errNotText) {
			t.Fatalf("Text: got %v, want success or %v", err, errNotText)
		}
		if utf8.Valid(saved) && !utf8.Valid(text) || bytes.ContainsAny(text, "\r\x00") || bytes.Contains(text, []byte(" \n")) {
			t.Fatalf("Text = %q, want no damaged letter, CR, NUL or trailing space", text)
		}
		_ = DecodeHandwrittenJSON(text, new(struct{ A []int }))
		_, _ = CertificatesToPEM(saved, "f")
	})
}
