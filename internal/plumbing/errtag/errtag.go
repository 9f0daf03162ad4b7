// Package errtag names the situations from which a user needs a way out. A library says what is wrong, and marks its
// error with a Tag. The program that shows the error adds what to type or click: internal/program/hint does that for
// the command line.
package errtag

import "github.com/dcann/dcann/registry"

// Tag names a situation. It is an error itself, for errors.Is(err, errtag.NoGrant).
type Tag string

func (t Tag) Error() string { return string(t) }

// The tags. A comment lists the subjects that come with one, in their order.
const (
	// The wallet directory.
	NoPassport      Tag = "no-passport"
	Unfinished      Tag = "unfinished" // "init" or "recover"
	DirectoryTaken  Tag = "directory-taken"
	DirectoryEmpty  Tag = "directory-empty"
	KeyUnreadable   Tag = "key-unreadable"
	NoExport        Tag = "no-export"
	NoUnsignedFile  Tag = "no-unsigned-file"
	RecoveryPartial Tag = "recovery-partial"

	// The passport.
	KeyRemoved          Tag = "key-removed"
	SheetOutdated       Tag = "sheet-outdated"       // passport
	ChangedElsewhere    Tag = "changed-elsewhere"    // record
	OrganisationChanged Tag = "organisation-changed" // operations, organisation
	ErasedElsewhere     Tag = "erased-elsewhere"
	ProofUntrusted      Tag = "proof-untrusted"
	ProofLate           Tag = "proof-late"        // record
	HistoryRewritten    Tag = "history-rewritten" // record
	ChangesLost         Tag = "changes-lost"      // "passport" or "org", record
	LostForGood         Tag = "lost-for-good"     // the same; the wallet cannot sign the loss again
	RepairKey           Tag = "repair-key"
	Emigrated           Tag = "emigrated"
	TransferLost        Tag = "transfer-lost"    // URL of the old registry, new country, passport
	TransferUndone      Tag = "transfer-undone"  // passport
	TransferPending     Tag = "transfer-pending" // country

	// Strands and vaults.
	NoStrands       Tag = "no-strands"
	NoFittingStrand Tag = "no-fitting-strand"
	StrandExists    Tag = "strand-exists"
	StrandNotPublic Tag = "strand-not-public" // strand
	StrandWithheld  Tag = "strand-withheld"
	ProviderNeeded  Tag = "provider-needed"
	NoProvider      Tag = "no-provider"
	VaultSilent     Tag = "vault-silent"    // strand
	NoVersion       Tag = "no-version"      // strand
	MoveUnfinished  Tag = "move-unfinished" // strand, provider
	MoveBegun       Tag = "move-begun"      // strand, provider
	MoveUndone      Tag = "move-undone"     // strand
	MoveFinal       Tag = "move-final"      // strand, provider
	MoveBlocked     Tag = "move-blocked"    // strand, provider
	MoveLeft        Tag = "move-left"       // strand, provider
	MoveDamaged     Tag = "move-damaged"
	OtherEndSilent  Tag = "other-end-silent"
	MoveWithheld    Tag = "move-withheld"
	OldVaultSilent  Tag = "old-vault-silent"
	CopyHasMore     Tag = "copy-has-more"    // strand
	SuccessorUntold Tag = "successor-untold" // grant, provider
	PassportClosed  Tag = "passport-closed"
	CopyGaps        Tag = "copy-gaps"
	RescuePartial   Tag = "rescue-partial"
	ClosingFrozen   Tag = "closing-frozen" // strand
	ClosingGaps     Tag = "closing-gaps"

	// Grants.
	NoGrant              Tag = "no-grant"
	NotRevoked           Tag = "not-revoked"           // strand
	GrantDisputed        Tag = "grant-disputed"        // grant
	GrantUnreadable      Tag = "grant-unreadable"      // grant
	BothLive             Tag = "both-live"             // grant
	SuccessorUnconfirmed Tag = "successor-unconfirmed" // grant
	LinkLapsed           Tag = "link-lapsed"           // grant
	AnswerUngranted      Tag = "answer-ungranted"

	// Identity links.
	NoLink         Tag = "no-link"
	NoFittingLink  Tag = "no-fitting-link"
	LinkEnds       Tag = "link-ends"        // kind, attestor
	LinkSuperseded Tag = "link-superseded"  // link
	LinksHaveClass Tag = "links-have-class" // strand
	LinksElsewhere Tag = "links-elsewhere"  // strand
	NoAttestor     Tag = "no-attestor"
	KindNeeded     Tag = "kind-needed"
)

// Error is an error that is marked with a tag. It has the text and the kind of Err.
type Error struct {
	Tag      Tag
	Subjects []any
	Err      error
}

// Of marks err with t. A *registry.Error keeps its type, since programs may assert it.
func (t Tag) Of(err error, subjects ...any) error {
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
