package holder

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

// nouns maps each shape to the singular and plural noun for its records.
var nouns = map[string][2]string{
	"name": {"name", "names"}, "email": {"e-mail address", "e-mail addresses"}, "address": {"postal address", "postal addresses"},
	"purchase": {"purchase", "purchases"}, "transaction": {"bank transaction", "bank transactions"},
	"listening": {"play of music", "plays of music"}, "viewing": {"viewing", "viewings"},
}

// A tally counts the records of one shape (record type) that a grant would expose.
type tally struct {
	records, bad int
	unread       int    // the number of files that could not be read
	first        string // the earliest month with a record
	// The map "appended" holds the hashes of the appended records. The hashes reveal the duplicates that arise when a company
	// retries an append.
	appended map[[sha256.Size]byte]bool
}

// wouldGive describes the records at paths that a company could read today if it were granted permission p.
func wouldGive(ctx context.Context, s *vault.Session, paths []string, p grant.Permission) ([]string, error) {
	if len(p.Shapes) == 0 || !p.Allows(grant.Read) {
		return nil, nil
	}

	lines := []string{"This gives now, and more as you add records:"}
	for _, name := range p.Shapes {
		t := tally{appended: map[[sha256.Size]byte]bool{}}
		for _, path := range paths {
			files, err := s.FilesWithPrefix(ctx, path, name+"/")
			if err != nil {
				return nil, err
			}
			for _, f := range slices.DeleteFunc(files, func(f vault.Item) bool { return !p.Shows(f.Name) }) {
				if !t.add(ctx, s, path, f.Name) {
					t.unread++
				}
			}
		}
		lines = append(lines, "  "+t.words(name))
	}
	return lines, ctx.Err()
}

// The add method counts the records in a file, and reports whether it could read the whole file. A corrupt file does not prevent
// the grant.
func (t *tally) add(ctx context.Context, s *vault.Session, path, file string) bool {
	name, month, source, _ := grant.SplitFileName(file)
	sh, known := shape.Find(name)
	if !known {
		return false
	}

	answer, err := s.Get(ctx, path, file)
	if err != nil {
		return false
	}
	defer answer.Body.Close()

	for line, err := range sh.Lines(answer.Body, month) {
		switch {
		case err != nil:
			return false
		case line.Bad != nil:
			t.bad++
		case strings.HasPrefix(source, "added-") && t.repeats(line.Record):
		default:
			t.records++
			t.first = min(cmp.Or(t.first, month), cmp.Or(month, t.first))
		}
	}
	return true
}

// The method "repeats" remembers an appended record, and reports whether the record is a duplicate.
func (t tally) repeats(record []byte) bool {
	sum := sha256.Sum256(record)
	seen := t.appended[sum]
	t.appended[sum] = true
	return seen
}

func (t tally) words(name string) string {
	noun, known := nouns[name]
	if !known {
		return fmt.Sprintf("%s of %s, a shape that this wallet does not know", text.CountWithNoun(t.unread, "file", "files"), name)
	}

	words := text.CountWithNoun(t.records, noun[0], noun[1])
	if t.first != "" {
		words += " since " + grant.MonthInWords(t.first)
	}
	if t.bad > 0 {
		words += ", and " + text.CountWithNoun(t.bad, "line that is no valid record", "lines that are no valid records")
	}
	if t.unread > 0 {
		words += ", and " + text.CountWithNoun(t.unread, "file", "files") + " that the wallet could not read"
	}
	return words
}
