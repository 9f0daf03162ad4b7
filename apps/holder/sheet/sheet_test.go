package sheet

import (
	"bytes"
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// The variable "example" is a recovery sheet. Its words encode a 32-byte seed in which every byte is 0x7f.
var example = Sheet{
	Passport: registry.NewID("xz", registry.OpIDOf([32]byte{1})),
	Words: strings.Fields(strings.Repeat("legal winner thank year wave sausage worth useful ", 2) +
		"legal winner thank year wave sausage worth title"),
}

// exampleKey returns the public key of the example's seed.
func exampleKey(t testing.TB) jws.Multikey {
	key, err := jws.NewPublicKey(ed25519.NewKeyFromSeed(bytes.Repeat([]byte{0x7f}, 32)).Public())
	if err != nil {
		t.Fatal(err)
	}
	return key.Multikey()
}

// exampleText returns the example as it is printed.
func exampleText(t testing.TB) string {
	text, err := example.PrintableText("dcann wallet recover")
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func inUTF16(text string, order binary.AppendByteOrder) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func TestParseAcceptsCommonEncodingsAndLayouts(t *testing.T) {
	t.Parallel()
	text := exampleText(t)
	id := string(example.Passport)

	// People may copy the 24 words in two numbered columns, or write only their first four letters.
	var columns, short string
	for i := range 12 {
		columns += fmt.Sprintf("%d. %s\t%d) %s\n", i+1, example.Words[i], i+13, example.Words[i+12])
	}
	for _, word := range example.Words {
		short += word[:4] + ", "
	}

	// The browser wallet shows the identifier in groups of four, on several lines.
	grouped := id[:13] + "\n" + regexp.MustCompile(`.{4}`).ReplaceAllString(id[13:], "$0 ")

	for name, saved := range map[string]string{
		"grouped identifier": grouped + strings.Join(example.Words, " "),
		"grouped, no-break":  strings.ReplaceAll(grouped, " ", "\u00a0") + columns,
		"Windows-1252":       "# M\xfcller\r\n" + strings.ReplaceAll(grouped, " ", "\xa0") + "\x93" + columns + "\x94",
		"as printed":         text,
		"scanned":            example.line(),
		"BOM and CRLF":       "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"),
		"CR":                 strings.ReplaceAll(text, "\n", "\r"),
		"UTF-16":             inUTF16("\ufeff"+text, binary.LittleEndian),
		"UTF-16, big-endian": inUTF16("\ufeff"+text, binary.BigEndian),
		"capitals":           strings.ToUpper(example.line()),
		"no-break spaces":    strings.ReplaceAll(text, " ", "\u00a0"),
		"in columns":         columns + id,
		"the browser's print": "05/01/2027, 08:14 Data passport recovery sheet\nData passport number\n" + grouped + "\n" + columns +
			"\nDate: 5 Jan 2027\nKeep this sheet somewhere safe. Choose “I lost my phone” and enter the 24 words.\n1/1",
		"labels and quotes": "Passport: “" + id + "”\nWords: '" + short + "'",
	} {
		s, err := Parse([]byte(saved))
		if err != nil || !reflect.DeepEqual(s, example) {
			t.Errorf("%s: Parse = %v, %v; want %v", name, s, err, example)
		}
	}

	if _, err := example.Key([]jws.Multikey{exampleKey(t)}); err != nil {
		t.Errorf("the words are not the key's seed: %v", err)
	}
}

// The error says which word is wrong, but reveals no correct word. The printed sheet numbers its words, as in " 3 thank".
func TestErrorForInvalidSheetExplainsMistake(t *testing.T) {
	t.Parallel()
	text := exampleText(t)
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }
	other, _, err := New()
	if err != nil {
		t.Fatal(err)
	}
	other.Passport = example.Passport

	// The map key is the expected error text.
	for want, saved := range map[string]string{
		`word 3, "tanck", is not in the word list`: with(" 3 thank", " 3 tanck"),
		`word 3, "tank", is wrong`:                 with(" 3 thank", " 3 tank"),
		"words 1 and 2 are swapped":                with(" 1 legal", " 1 winner", " 2 winner", " 2 legal"),
		"more than one word is wrong":              with(" 3 thank", " 3 tank", " 5 wave", " 5 wage"),
		"has 23 words, and word 5 is missing":      with(" 5 wave", ""),
		"one word too many, at position 25":        example.line() + " zoo",
		"has no identifier":                        strings.Join(example.Words, " "),
		"identifier on the sheet is mis":           with(":xz:b", ":xz:"),
		"dcann-recovery-2, but this program":       with("recovery-1", "recovery-2"),
		"it is not plain text":                     "%PDF-1.7\n\x00",
		"from another sheet":                       other.line(),
	} {
		s, err := Parse([]byte(saved))
		if err == nil {
			_, err = s.Key([]jws.Multikey{exampleKey(t)})
		}
		if !errors.Is(err, registry.Invalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error of kind Invalid with %q", err, want)
		}
		if strings.Contains(fmt.Sprint(err), "sausage") {
			t.Errorf("the error %q reveals a correct word of the sheet", err)
		}
	}
}

func FuzzParseSheet(f *testing.F) {
	f.Add([]byte(exampleText(f)))
	f.Add([]byte(example.line()))
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse([]byte(s.line())); err != nil || again.Passport != s.Passport ||
			!slices.Equal(again.Words, s.Words) {
			t.Errorf("%v is read again as %v, %v", s, again, err)
		}
	})
}
