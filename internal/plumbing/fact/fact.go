// Package fact names the situations from which a user needs a way out. A library says what is wrong, and marks its
// error with a Fact. The program that shows the error adds what to type or click: cmd/dcann/internal/hint does that for
// the command line.
package fact

import "github.com/dcann/dcann/registry"

// Fact is a situation. It is an error itself, for errors.Is(err, fact.NoGrant).
type Fact string

func (f Fact) Error() string { return string(f) }

// The facts. A comment lists the subjects that come with one, in their order.
const (
	// The wallet directory.
	NoPassport      Fact = "no-passport"
	Unfinished      Fact = "unfinished" // "init" or "recover"
	DirectoryTaken  Fact = "directory-taken"
	DirectoryEmpty  Fact = "directory-empty"
	KeyUnreadable   Fact = "key-unreadable"
	NoExport        Fact = "no-export"
	NoUnsignedFile  Fact = "no-unsigned-file"
	RecoveryPartial Fact = "recovery-partial"

	// The passport.
	KeyRemoved       Fact = "key-removed"
	SheetOutdated    Fact = "sheet-outdated"    // passport
	ChangedElsewhere Fact = "changed-elsewhere" // record
	ErasedElsewhere  Fact = "erased-elsewhere"
	ProofUntrusted   Fact = "proof-untrusted"
	ProofLate        Fact = "proof-late"        // record
	HistoryRewritten Fact = "history-rewritten" // record
	ChangesLost      Fact = "changes-lost"      // "passport" or "org", record
	LostForGood      Fact = "lost-for-good"     // the same; the wallet cannot sign the loss again
	RepairKey        Fact = "repair-key"
	Emigrated        Fact = "emigrated"
	TransferLost     Fact = "transfer-lost"    // URL of the old registry, new country, passport
	TransferUndone   Fact = "transfer-undone"  // passport
	TransferPending  Fact = "transfer-pending" // country

	// Strands and vaults.
	NoStrands       Fact = "no-strands"
	NoFittingStrand Fact = "no-fitting-strand"
	StrandExists    Fact = "strand-exists"
	StrandNotPublic Fact = "strand-not-public" // strand
	StrandWithheld  Fact = "strand-withheld"
	ProviderNeeded  Fact = "provider-needed"
	NoProvider      Fact = "no-provider"
	VaultSilent     Fact = "vault-silent"    // strand
	NoVersion       Fact = "no-version"      // strand
	MoveUnfinished  Fact = "move-unfinished" // strand, provider
	MoveBegun       Fact = "move-begun"      // strand, provider
	MoveUndone      Fact = "move-undone"     // strand
	MoveFinal       Fact = "move-final"      // strand, provider
	MoveBlocked     Fact = "move-blocked"    // strand, provider
	MoveLeft        Fact = "move-left"       // strand, provider
	MoveDamaged     Fact = "move-damaged"
	OtherEndSilent  Fact = "other-end-silent"
	MoveWithheld    Fact = "move-withheld"
	OldVaultSilent  Fact = "old-vault-silent"
	CopyHasMore     Fact = "copy-has-more"    // strand
	SuccessorUntold Fact = "successor-untold" // grant, provider
	PassportClosed  Fact = "passport-closed"
	CopyGaps        Fact = "copy-gaps"
	RescuePartial   Fact = "rescue-partial"
	ClosingFrozen   Fact = "closing-frozen" // strand
	ClosingGaps     Fact = "closing-gaps"

	// Grants.
	NoGrant              Fact = "no-grant"
	NotRevoked           Fact = "not-revoked"           // strand
	GrantDisputed        Fact = "grant-disputed"        // grant
	GrantUnreadable      Fact = "grant-unreadable"      // grant
	BothLive             Fact = "both-live"             // grant
	SuccessorUnconfirmed Fact = "successor-unconfirmed" // grant
	LinkLapsed           Fact = "link-lapsed"           // grant
	AnswerUngranted      Fact = "answer-ungranted"

	// Identity links.
	NoLink         Fact = "no-link"
	NoFittingLink  Fact = "no-fitting-link"
	LinkEnds       Fact = "link-ends"        // kind, attestor
	LinkSuperseded Fact = "link-superseded"  // link
	LinksHaveClass Fact = "links-have-class" // strand
	LinksElsewhere Fact = "links-elsewhere"  // strand
	NoAttestor     Fact = "no-attestor"
	KindNeeded     Fact = "kind-needed"
)

// Error is an error that is marked with a fact. It has the text and the kind of Err.
type Error struct {
	Fact     Fact
	Subjects []any
	Err      error
}

// Of marks err with f. A *registry.Error keeps its type, since programs may assert it.
func (f Fact) Of(err error, subjects ...any) error {
	marked := &Error{f, subjects, err}
	if e, ok := err.(*registry.Error); ok {
		refusal := *e
		refusal.Cause = marked
		return &refusal
	}
	return marked
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Is reports whether target is the fact of e.
func (e *Error) Is(target error) bool { return target == error(e.Fact) }
