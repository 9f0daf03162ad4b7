package offers

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/outfile"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// File is the offers file that a company serves at grant.PathOffers. Editing it preserves comments and empty lines.
type File struct {
	Path  string
	lines []fileLine
}

type fileLine struct {
	text  string
	offer *grant.Offer // nil for a comment
}

// FileError is returned if an offers file is unusable, or an offer cannot be added to it. Retrying does not help.
type FileError struct{ error }

func (e FileError) Unwrap() error { return e.error }

func fileErrorf(format string, args ...any) error { return FileError{fmt.Errorf(format, args...)} }

// ErrTooManyOffers is returned if a file already has the maximum number of offers.
var ErrTooManyOffers = fmt.Errorf("there is no room for another offer: wallets read only %d offers of a company", grant.MaxOffers)

// ReadFile reads a file of offers. It fails if any line is neither an offer nor a comment, so that EditFile never rewrites
// another kind of file. The error is a FileError.
func ReadFile(path string) (*File, error) {
	text, err := input.ReadFile(path, grant.MaxOfferFile)
	if err != nil {
		return nil, FileError{err}
	}

	f := &File{Path: path}
	for line := range strings.Lines(string(text)) {
		l := fileLine{text: strings.TrimSpace(line)}
		if l.text != "" && l.text[0] != '#' {
			if l.offer, err = grant.ParseOffer(l.text); err != nil {
				return nil, fileErrorf("%s, line %d, is not a valid offer: %v", path, len(f.lines)+1, err)
			}
		}
		f.lines = append(f.lines, l)
	}
	return f, nil
}

// EditFile reads the file at path, calls edit(), and writes the file back unless edit() fails. It creates the file if it is
// missing. A lock file in the same directory keeps other processes from editing at the same time.
func EditFile(path string, edit func(*File) error) (*File, error) {
	unlock, err := lockedfile.MutexAt(path + ".lock").Lock()
	if err != nil {
		return nil, FileError{err}
	}
	defer unlock()

	f := &File{Path: path}
	write := outfile.ReplaceContent
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		write = func(path string, text []byte) error { return durable.Replace(path, text, 0o644) }
	} else if f, err = ReadFile(path); err != nil {
		return nil, err
	}

	if err := edit(f); err != nil {
		return nil, err
	}

	var text strings.Builder
	for _, l := range f.lines {
		text.WriteString(l.text + "\n")
	}
	return f, write(path, []byte(text.String()))
}

// OffersWithLineNumbers returns the offers with their line numbers.
func (f *File) OffersWithLineNumbers() (lines []grant.OfferLine) {
	for i, l := range f.lines {
		if l.offer != nil {
			lines = append(lines, grant.OfferLine{Number: i + 1, Offer: l.offer})
		}
	}
	return lines
}

// Offers returns the offers in file order.
func (f *File) Offers() (offers []*grant.Offer) {
	for _, l := range f.lines {
		if l.offer != nil {
			offers = append(offers, l.offer)
		}
	}
	return offers
}

// OffersByID returns the offers with the given IDs. If an ID is unknown, the error's kind is NotFound.
func (f *File) OffersByID(ids []string) (offers []*grant.Offer, _ error) {
	var known []string
	for _, o := range f.Offers() {
		known = append(known, o.ID)
		if slices.Contains(ids, o.ID) {
			offers = append(offers, o)
		}
	}
	for _, id := range ids {
		if !slices.Contains(known, id) {
			return nil, registry.Errorf(registry.NotFound, "%s has no offer %.40q%s", f.Path, id, input.DidYouMean(id, known))
		}
	}
	return offers, nil
}

// PutOffer adds an offer, or replaces the offer with the same id. Any error is a FileError, which may wrap ErrTooManyOffers.
func (f *File) PutOffer(o *grant.Offer, now time.Time) error {
	all := f.Offers()
	if i := slices.IndexFunc(all, func(old *grant.Offer) bool { return old.Company != o.Company }); i >= 0 {
		return fileErrorf("the file %s has offers of another company, %s: expected one file for each company", f.Path, all[i].Company)
	}

	if i := slices.IndexFunc(f.lines, func(l fileLine) bool { return l.offer != nil && l.offer.ID == o.ID }); i >= 0 {
		f.lines[i] = fileLine{o.Text(), o}
		return nil
	}
	if len(all) >= grant.MaxOffers {
		expired := slices.DeleteFunc(all, func(o *grant.Offer) bool { return now.Before(o.Expires) })
		return fileErrorf("%w; %d offers in %s have expired, and expired offers count towards the limit "+
			"until they are removed", ErrTooManyOffers, len(expired), f.Path)
	}
	f.lines = append(f.lines, fileLine{o.Text(), o})
	return nil
}

// WithdrawOffers removes the offers with these IDs. It removes none if an ID is unknown.
func (f *File) WithdrawOffers(offerIDs []string) error {
	named, err := f.OffersByID(offerIDs)
	f.lines = slices.DeleteFunc(f.lines, func(l fileLine) bool { return slices.Contains(named, l.offer) })
	return err
}
