// Package sheet writes and reads the recovery sheet of a passport (FORMAT.md).
package sheet

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	bip39 "github.com/blinklabs-io/go-bip39"
	"rsc.io/qr"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// MaxBytes is the maximum size of a sheet, in bytes. A sheet in UTF-16 has about 8,000 bytes.
const MaxBytes = 64 << 10

const (
	formatPrefix = "dcann-recovery-" // followed by the format version
	sheetWords   = 24
)

// Sheet is a recovery sheet (FORMAT.md). Its words are the BIP-39 encoding of the Ed25519 seed of the passport's
// highest-ranked rotation key.
type Sheet struct {
	Passport registry.ID
	Words    []string
}

// New returns a sheet with a new key. The sheet does not name a passport yet.
func New() (Sheet, jws.PrivateKey, error) {
	seed := make([]byte, ed25519.SeedSize)
	rand.Read(seed)
	words, err := bip39.NewMnemonic(seed)
	if err != nil {
		return Sheet{}, jws.PrivateKey{}, err
	}
	s := Sheet{Words: strings.Fields(words)}
	key, err := keyOf(s.Words)
	return s, key, err
}

// keyOf derives the key from the words. It fails if their checksum is wrong.
func keyOf(words []string) (jws.PrivateKey, error) {
	seed, err := bip39.EntropyFromMnemonic(strings.Join(words, " "))
	if err != nil {
		return jws.PrivateKey{}, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(seed))
	if err != nil {
		return jws.PrivateKey{}, err
	}
	return jws.ParsePrivateKey(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// line returns the single-line form of the sheet, which the QR code encodes.
func (s Sheet) line() string {
	return formatPrefix + "1 " + string(s.Passport) + " " + strings.Join(s.Words, " ")
}

// PrintableText returns the printable sheet. recoveryCommand is the command to print on it. Each note is printed as a # comment.
func (s Sheet) PrintableText(recoveryCommand string, notes ...string) (string, error) {
	code, err := qr.Encode(s.line(), qr.M)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	fmt.Fprintf(&b, `%s1
# The recovery sheet of your data passport. Keep it on paper, in a safe place.
# Whoever has it can take your passport. Nobody can give it back to you.
# If your device is lost or stolen, type at once:  %s
`, formatPrefix, recoveryCommand)
	for _, note := range notes {
		fmt.Fprintf(&b, "# %s\n", note)
	}
	fmt.Fprintf(&b, "\n%s\n\n", s.Passport)

	for i, word := range s.Words {
		if i%4 == 3 {
			fmt.Fprintf(&b, "%2d %s\n", i+1, word)
		} else {
			fmt.Fprintf(&b, "%2d %-12s", i+1, word)
		}
	}
	const margin = 4 // the margin that ISO/IEC 18004 requires, measured in QR modules
	for y := -margin; y < code.Size+margin; y += 2 {
		var row []rune
		for x := -margin; x < code.Size; x++ {
			row = append(row, halfBlocks[[2]bool{code.Black(x, y), code.Black(x, y+1)}])
		}
		b.WriteString(strings.TrimRight(string(row), " ") + "\n")
	}
	return b.String(), nil
}

// halfBlocks maps two vertically adjacent QR code modules to the character that draws them.
var halfBlocks = map[[2]bool]rune{{false, false}: ' ', {true, false}: '▀', {false, true}: '▄', {true, true}: '█'}

var (
	sheetNote  = regexp.MustCompile(`#[^\r\n]*`)
	sheetToken = regexp.MustCompile(formatPrefix + `\w*|did:[a-z0-9:]*|[a-z]+:|[a-z]+|[0-9]+`)

	sheetVersion = regexp.MustCompile(formatPrefix + `\w*`)
	numberedWord = regexp.MustCompile(`(?:^|[\s\pZ])(\d\d?)[.)]?[\s\pZ]+([a-z]+)`) // such as "7. apple"

	// spacedID matches a passport identifier that may contain white space, since the browser wallet shows it in groups of four
	// characters.
	spacedID = regexp.MustCompile(`did:[\s\pZ]*dcann:[\s\pZ]*[a-z]{2}:(?:[\s\pZ]*[a-z2-7]){56}\b`)
)

// Parse parses a saved, typed or scanned sheet. It leaves verifying the words' checksum to Sheet.Key. The error's kind is
// Invalid.
func Parse(text []byte) (Sheet, error) {
	plain, err := input.DecodeText(text, "the sheet")
	if err != nil {
		return Sheet{}, invalid("%v", err)
	}

	plain = bytes.ToValidUTF8(plain, []byte(" ")) // all significant characters on a sheet are ASCII
	content := strings.ToLower(string(sheetNote.ReplaceAll(plain, nil)))
	content = spacedID.ReplaceAllStringFunc(content, func(id string) string {
		return strings.Join(strings.Fields(id), "")
	})

	s, err := parseTokens(content)
	if err == nil {
		return s, nil
	}
	if found, ok := findInText(content); ok {
		return found, nil
	}
	return Sheet{}, err
}

// findInText picks the identifier and the 24 numbered words out of other text, such as a printed sheet's title and date.
func findInText(content string) (_ Sheet, ok bool) {
	picked := slices.Concat(sheetVersion.FindAllString(content, -1), spacedID.FindAllString(content, -1))

	taken := map[int]bool{}
	for _, match := range numberedWord.FindAllStringSubmatch(content, -1) {
		position, _ := strconv.Atoi(match[1])
		word := match[2]
		if position < 1 || position > sheetWords || !slices.Contains(bip39.GetWordList(), word) || taken[position] {
			continue
		}
		taken[position] = true
		picked = append(picked, match[1], word)
	}

	s, err := parseTokens(strings.Join(picked, " "))
	return s, err == nil
}

// parseTokens parses lower-case text that contains only a sheet's header, labels, identifier, numbers and words.
func parseTokens(content string) (s Sheet, err error) {
	words := map[int]string{}
	next := 1
	for _, token := range sheetToken.FindAllString(content, -1) {
		switch number, notNumber := strconv.Atoi(token); {
		case strings.HasPrefix(token, formatPrefix) && token != formatPrefix+"1":
			return s, invalid("the recovery sheet has the format %.30s, but this program reads version 1; use a newer release", token)
		case strings.HasPrefix(token, "did:"):
			if s.Passport, err = registry.ParseID(token); err != nil {
				return s, invalid("the identifier on the sheet is mistyped: %v", err)
			}
		case token == formatPrefix+"1", strings.HasSuffix(token, ":"): // the header or a label such as "words:" is ignored
		case notNumber == nil:
			next = number
		case next < 1 || next > sheetWords || words[next] != "":
			return s, invalid("the sheet has one word too many, at position %d: expected the identifier and %d words. "+
				"Put # before any other text to mark it as a comment", next, sheetWords)
		default:
			words[next] = completeWord(token)
			if words[next] == "" {
				return s, invalid("word %d, %.20q, is not in the word list: check it against the sheet", next, token)
			}
			next++
		}
	}

	if s.Passport == "" {
		return s, invalid("the sheet has no identifier: expected did:dcann:… and %d words", sheetWords)
	}
	for i := 1; i <= sheetWords; i++ {
		s.Words = append(s.Words, words[i])
		if words[i] == "" {
			return Sheet{}, invalid("the sheet has %d words, and word %d is missing: expected %d", len(words), i, sheetWords)
		}
	}
	return s, nil
}

// completeWord returns the BIP-39 word that matches the typed word, or "". The first four letters are enough.
func completeWord(typed string) string {
	for _, word := range bip39.GetWordList() {
		if word == typed || len(typed) >= 4 && strings.HasPrefix(word, typed) {
			return word
		}
	}
	return ""
}

// Key returns the sheet's private key if the matching public key is in passportKeys. Otherwise it returns an error of kind
// Invalid. To name the wrong word in that error, Key tries every BIP-39 word in each position.
func (s Sheet) Key(passportKeys []jws.Multikey) (jws.PrivateKey, error) {
	fits := func(words []string) bool {
		key, err := keyOf(words)
		return err == nil && slices.Contains(passportKeys, key.Public().Multikey())
	}
	if fits(s.Words) {
		return keyOf(s.Words)
	}

	for i, typed := range s.Words {
		words := slices.Clone(s.Words)
		if i > 0 {
			words[i-1], words[i] = words[i], words[i-1]
			if fits(words) {
				return jws.PrivateKey{}, invalid("words %d and %d are swapped: look at the sheet again", i, i+1)
			}
			words[i-1] = s.Words[i-1]
		}
		for _, word := range bip39.GetWordList() {
			words[i] = word
			if fits(words) {
				return jws.PrivateKey{}, invalid("word %d, %q, is wrong: look at the sheet again", i+1, typed)
			}
		}
	}

	if _, err := keyOf(s.Words); err != nil {
		return jws.PrivateKey{}, invalid("more than one word is wrong, or the words are out of order: " +
			"compare each with the sheet")
	}
	return jws.PrivateKey{}, advice.SheetUnknown.Wrap(
		invalid("the words do not belong to the passport %s: they may be from another sheet", s.Passport))
}

// DerivePrivateKey is like Key, but does not require that the passport lists the key. It verifies only the BIP-39
// checksum. The error's kind is Invalid.
func (s Sheet) DerivePrivateKey() (jws.PrivateKey, error) {
	key, err := keyOf(s.Words)
	if err != nil {
		return key, invalid("a word is wrong, or the words are out of order: compare each with the sheet")
	}
	return key, nil
}

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}
