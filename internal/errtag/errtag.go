// Package errtag names the situations from which a user needs a way out. A library says what is wrong, and marks its
// error with a Tag. The tag carries a hint, which says what to type next. Only the command line shows it, with WithHints.
//
// This package has the tags of the registry's libraries. An application defines its own with New.
package errtag

import "github.com/dcann/dcann/registry"

// Tag names a situation. It is an error itself, for errors.Is(err, errtag.NoPassport).
type Tag struct{ hint string }

// New returns a tag. Its hint follows the text of an error on the command line, and its verbs take the subjects.
func New(hint string) *Tag { return &Tag{hint} }

func (t *Tag) Error() string { return t.hint }

// OrganisationTheft is the advice for a change to an organisation that the organisation has not signed.
const OrganisationTheft = "If you did not sign that, undo it within 72 hours if you have a stronger rotation key: " +
	"see dcann passport recover --help, which also recovers an organisation. Then tell the registry's operator"

// SheetTheft is the advice for a recovery sheet that somebody else has. An ordinary recovery does not lock them out.
const SheetTheft = "If somebody else has your sheet, replace it now with dcann wallet recover --new-sheet FILE SHEET"

// The tags of passports and organisations. A comment lists the subjects of a hint, in their order.
var (
	NoPassport       = New(": make one with dcann wallet init, or see dcann wallet recover --help")
	Unfinished       = New(": dcann wallet %s is not finished, so type it again") // "init" or "recover"
	NoUnsignedFile   = New(": expected the file of --unsigned")
	ChangedElsewhere = New(". If that was not you, and it can still be undone, run dcann wallet recover with your sheet, " +
		"or see dcann passport recover --help for key files. " + SheetTheft + ". " +
		"If the change was yours, type: dcann passport check --accept %s") // record
	OrganisationChanged = New(". " + OrganisationTheft + ". If you signed that, as on another machine, type: " +
		"dcann org check --mine %s %s") // operations, organisation
	ErasedElsewhere  = New(". With --accept, the wallet gives up its proof of the earlier operations")
	ProofUntrusted   = New(". If the operator has announced a restore or a new key, name the new trust file with --trust")
	ProofLate        = New(": dcann passport check %s fetches it later")                                                    // record
	HistoryRewritten = New(". Keep the output of dcann prove %s as evidence too")                                           // record
	ChangesLost      = New(". If it is yours, see and sign them with: dcann %s repair %s (with key files, add --key FILE)") // "passport" or "org", record
	LostForGood      = New(". To go on with what the registry has now: dcann %s check --accept %s")                         // the same; the wallet cannot sign the loss again
	RepairKey        = New(": type the command again with that --key. With a recovery sheet, type dcann wallet recover first")
	Emigrated        = New(", or go on with dcann passport move")
	TransferLost     = New(". Type: dcann passport move --registry %s --to %s %s (with key files, add --key FILE)") // URL of the old registry, new country, passport
	TransferUndone   = New(": see dcann passport history %s")                                                       // passport
	TransferPending  = New(": go on with --to %s, or see dcann passport recover --help")                            // country
	StrandWithheld   = New(": see dcann strand list")

	SheetRevived = New(". If it is your recovery sheet, replace it again: dcann wallet recover --new-sheet FILE SHEET. " +
		"If you have the newer sheet, put its identifier and words into FILE, because vaults that saw the first replacement " +
		"accept no other sheet. If it is a key file, repeat your dcann passport rotate with the old key as --key, " +
		"and then once more with the new key")
)

// Error is an error that is marked with a tag. It has the text and the kind of Err.
type Error struct {
	Tag      *Tag
	Subjects []any
	Err      error
}

// Of marks err with t. A *registry.Error keeps its type, since programs may assert it.
func (t *Tag) Of(err error, subjects ...any) error {
	marked := &Error{t, subjects, err}
	if e, ok := err.(*registry.Error); ok {
		refusal := *e
		refusal.Cause = marked
		return &refusal
	}
	return marked
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Is reports whether target is the tag of e.
func (e *Error) Is(target error) bool { return target == error(e.Tag) }

// UsageError marks a mistake in the options or the settings that a user has given.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }
func (e UsageError) Unwrap() error { return e.Err }
