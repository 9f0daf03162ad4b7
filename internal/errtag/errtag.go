// Package errtag attaches hints to errors that the user has to act on. A library's error says what is wrong, and the hint in its
// Tag says which command to run next. The hint is not part of the error's text: the CLI obtains it by calling Hints.
//
// This package defines the tags for the registry's libraries. An application defines its own with New.
package errtag

import (
	"fmt"

	"github.com/dcann/dcann/registry"
)

// Tag identifies an error condition and holds its hint. It implements error, so that errors.Is(err, errtag.NoPassport) works.
type Tag struct{ hint string }

// New returns a tag. The hint is a format string, whose arguments are passed to Wrap. Write it in full sentences. If it includes
// a command for the user to copy, put the command last, without a full stop.
func New(hint string) *Tag { return &Tag{hint} }

func (t *Tag) Error() string { return t.hint }

// StolenOrgKeyAdvice is shown when an organisation's record has a change that the organisation did not sign.
const StolenOrgKeyAdvice = "If you did not sign that, undo it within 72 hours if you have a stronger rotation key: " +
	"see dcann passport recover --help, which also recovers an organisation. Then tell the registry's operator"

// StolenSheetAdvice is shown when somebody else may have the holder's recovery sheet. An ordinary recovery would not lock that
// person out.
const StolenSheetAdvice = "If somebody else has your sheet, replace it now with dcann wallet recover --new-sheet FILE SHEET"

// The tags for errors about passports and organisations. Each trailing comment lists the hint's format arguments, in order.
var (
	NoPassport            = New("Create one with dcann wallet init, or see dcann wallet recover --help.")
	WalletSetupUnfinished = New("Your dcann wallet %s is not finished, so type it again.") // "init" or "recover"
	NoUnsignedFile        = New("Name the file that --unsigned has written.")
	ChangedElsewhere      = New("If that was not you, and it can still be undone, run dcann wallet recover with your sheet, " +
		"or see dcann passport recover --help for key files. " + StolenSheetAdvice + ". " +
		"If the change was yours, type: dcann passport check --accept %s") // record
	OrganisationChanged = New(StolenOrgKeyAdvice + ". If you signed that, as on another machine, type: " +
		"dcann org check --mine %s %s") // operations, organisation

	ErasedElsewhere  = New("With --accept, the wallet gives up its proof of the earlier operations.")
	ProofUntrusted   = New("If the operator has announced a restore or a new key, name the new trust file with --trust.")
	ProofLate        = New("To fetch the proof later: dcann passport check %s")  // record
	HistoryRewritten = New("Keep the output of dcann prove %s as evidence too.") // record

	PermanentlyLost = New("To go on with what the registry has now: dcann %s check --accept %s")                         // "passport" or "org", record
	ChangesLost     = New("If it is yours, see and sign them with: dcann %s repair %s (with key files, add --key FILE)") // as above

	RepairKey = New("Type the command again with that --key. With a recovery sheet, type dcann wallet recover first.")

	Emigrated    = New("If the move is not finished, go on with dcann passport move.")
	TransferLost = New("To repeat the move: dcann passport move --registry %s --to %s %s " +
		"(with key files, add --key FILE)") // the old registry's URL, the new country, the passport
	TransferUndone  = New("To see what happened: dcann passport history %s")           // passport
	TransferPending = New("Go on with --to %s, or see dcann passport recover --help.") // country
	StrandWithheld  = New("To see your strands: dcann strand list")

	SheetRevived = New("If it is your recovery sheet, replace it again: dcann wallet recover --new-sheet FILE SHEET. " +
		"If you have the newer sheet, put its identifier and words into FILE, because vaults that saw the first replacement " +
		"accept no other sheet. If it is a key file, repeat your dcann passport rotate with the old key as --key, " +
		"and then once more with the new key.")
)

// Error is an error with a tag. It has the same text and kind as Err.
type Error struct {
	Tag      *Tag
	Subjects []any
	Err      error
}

// Wrap attaches t to err. hintArgs are the hint's format arguments. If err is a *registry.Error, so is the result, because
// callers may use a type assertion.
func (t *Tag) Wrap(err error, hintArgs ...any) error {
	marked := &Error{t, hintArgs, err}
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

// Hints returns the hints of all tags in err. An error's hint comes after those of the errors that it wraps.
func Hints(err error) (hints []string) {
	switch e := err.(type) {
	case *Error:
		return append(Hints(e.Err), fmt.Sprintf(e.Tag.hint, e.Subjects...))
	case *registry.Error:
		return Hints(e.Cause)
	case interface{ Unwrap() error }:
		return Hints(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			hints = append(hints, Hints(inner)...)
		}
	}
	return hints
}
