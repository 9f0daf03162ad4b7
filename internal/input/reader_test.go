package input

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// However a text was saved, it is read as UTF-8 with \n and without trailing spaces. Guessed returns the line at which the
// reader had to guess the encoding, or 0.
func TestReaderNormalisesEncodingsAndLineEndings(t *testing.T) {
	t.Parallel()
	want := strings.Repeat("name;price\n\nRené’s café;3 €\n", 300) // longer than the buffers
	tests := map[string]encoding.Encoding{
		"UTF-8":              unicode.UTF8,
		"UTF-8 with mark":    unicode.UTF8BOM,
		"Windows-1252":       charmap.Windows1252,
		"UTF-16LE with mark": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE with mark": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	}

	for name, saved := range tests {
		for _, end := range []string{"\n", "\r\n", "\r", " \t\u00a0\r\n"} {
			file, err := saved.NewEncoder().String(strings.ReplaceAll(want, "\n", end))
			if err != nil {
				t.Fatal(err)
			}
			r := NewReader(iotest.HalfReader(strings.NewReader(file)))
			got, err := r.ReadAll("f", 1<<20)
			if string(got) != want || err != nil {
				t.Errorf("%s with the line end %q: got %.40q, %v, want %.40q", name, end, got, err, want)
			}

			guessed := 0
			if name == "Windows-1252" {
				guessed = 3 // the first line that is not ASCII
			}
			if len(end) <= 2 && r.Guessed() != guessed {
				t.Errorf("%s: guessed at line %d, want %d", name, r.Guessed(), guessed)
			}
		}
	}
}

// Excel saves "CSV" as Windows-1252 without a mark, so the first letter that shows the encoding can come late. A library that
// decides by the first kilobyte, such as charset.NewReader, misreads one of these two lists.
func TestReaderReadsLateUmlautInExcelCSV(t *testing.T) {
	t.Parallel()
	rows := "name;city\r\n" + strings.Repeat("Smith;Leeds\r\n", 500)
	for last, wantGuessed := range map[string]int{"M\xfcller;K\xf6ln": 502, "Müller;Köln": 0} {
		r := NewReader(strings.NewReader(rows + last))
		got, err := r.ReadAll("customers.csv", 1<<20)
		if err != nil || !bytes.HasSuffix(got, []byte("\nMüller;Köln")) || r.Guessed() != wantGuessed {
			t.Errorf("%q: got the error %v, and a guess at line %d; want Müller, and %d", last, err, r.Guessed(), wantGuessed)
		}
	}
}

func TestReaderRefusesUTF32AndUnmarkedUTF16(t *testing.T) {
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
		const want = "f: line 1 has a zero byte, as in UTF-32 or in UTF-16 without a byte order mark: save the file as UTF-8"
		if got, err := Text(file, "f"); err == nil || err.Error() != want {
			t.Errorf("%s: got %q, %v, want %q", name, got, err, want)
		}
	}
}

func TestTextDecodesTextAndRejectsBinaryFormats(t *testing.T) {
	t.Parallel()

	// Each value is the decoded text.
	texts := map[string]string{
		"":                               "",
		"a":                              "a",
		"\xef\xbb\xbf":                   "",
		"\xef\xbb\xbfa\r\n\xef\xbb\xbfb": "a\nb",
		"%PDF":                           "%PDF",
		"a\xe9":                          "aé",
	}

	for saved, want := range texts {
		got, err := Text([]byte(saved), "f")
		if err != nil || string(got) != want {
			t.Errorf("%q: got %q, %v, want %q", saved, got, err, want)
		}
	}

	// Each value is the start of the error.
	binaries := map[string]string{
		"PK\x03\x04…": "f: it is a workbook",
		"%PDF-1.7":    "f: it is a PDF",
		`{\rtf1`:      "f: it is rich text",
		"a line of ordinary length\nb\x00\x00\x00\x00": "f: line 2 has a zero byte",
	}

	for saved, want := range binaries {
		got, err := NewReader(iotest.OneByteReader(strings.NewReader(saved))).ReadAll("f", 100) // as from a slow pipe
		_, isNotText := errors.AsType[NotText](err)
		if !isNotText || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %q, %v, want a NotText error that starts with %q", saved, got, err, want)
		}
	}
}

func TestEndlessTextIsRefused(t *testing.T) {
	t.Parallel()
	endless, w := io.Pipe()
	defer endless.Close()
	go func() {
		for err := error(nil); err == nil; {
			_, err = io.WriteString(w, "more\r\n")
		}
	}()
	if _, err := NewReader(endless).ReadAll("f", 100); err == nil || err.Error() != "f is too long: expected at most 100 bytes" {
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
	if n, err := NewReader(r).Read(line); string(line[:n]) != "ab\n" || err != nil {
		t.Errorf("Read = %q, %v, want %q", line[:n], err, "ab\n")
	}
}

func TestJSONErrorsNameLineAndCause(t *testing.T) {
	t.Parallel()
	type entry struct {
		Operator string   `json:"operator"`
		URLs     []string `json:"urls"`
	}

	// Pasted JSON may have no-break (U+00A0) and zero-width (U+200B) spaces between its tokens. Inside a string, Unmarshal
	// makes a no-break space plain, whereas JSON changes nothing.
	var e entry
	if err := Unmarshal([]byte("{\u00a0\"operator\":\u200b\"a\\\"\u00a0b\u200c\"}"), &e); err != nil || e.Operator != "a\" b\u200c" {
		t.Errorf("got %q, %v, want a plain space, and the mark", e.Operator, err)
	}
	if signed, err := JSON([]byte("\u00a0\"a\u00a0b\"")); string(signed) != " \"a\u00a0b\"" {
		t.Errorf("got %q, %v, want the string as it is", signed, err)
	}

	// Each value is the start of the wanted error.
	tests := map[string]string{
		" ":                         "the input is empty",
		"{\n“operator”: 1}":         "line 2: expected JSON: the typographic quote “ (U+201C)",
		"{\n\"urls\": [\"a\", ]}":   "line 2: expected JSON: no comma follows the last item",
		"{\n\n// ours\n}":           "line 3: expected JSON: it has no comments",
		"{\n\"urls\": [":            "line 2: expected JSON: the text ends too early",
		"{\n\"Operator\": \"a\"}":   `line 2: unknown member "Operator": did you mean operator?`,
		"{\n\"urls\": \"https:/\"}": `line 2: "urls": expected a list`,
	}

	for text, want := range tests {
		if err := Unmarshal([]byte(text), new(entry)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func FuzzText(f *testing.F) {
	for _, seed := range []string{"a \r\nb", "\xff\xfea\x00\r\x00", "\x00a\x00b", "caf\xe9", "{\"a\":\u00a0[1,]}", "\ufeff\ufeffa"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, saved []byte) {
		text, err := Text(saved, "f")
		if _, isNotText := errors.AsType[NotText](err); err != nil && !isNotText {
			t.Fatalf("Text: got %v, want success or NotText", err)
		}
		if !utf8.Valid(text) || bytes.ContainsAny(text, "\r\x00") || bytes.Contains(text, []byte(" \n")) {
			t.Fatalf("Text = %q, want valid UTF-8 without CR, NUL or trailing spaces", text)
		}
		_ = Unmarshal(text, new(struct{ A []int }))
		_, _ = Certificates(saved, "f")
	})
}
