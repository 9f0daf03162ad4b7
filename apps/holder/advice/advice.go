// Package advice defines the tags for a holder's errors. Each tag carries a hint that tells the user what to do next.
package advice

import "github.com/dcann/dcann/internal/errtag"

// The comment after a tag lists the arguments of its hint, in order.
var (
	DirectoryTaken  = errtag.New(": name another directory with --wallet")
	DirectoryEmpty  = errtag.New(": name yours with --wallet")
	KeyUnreadable   = errtag.New(", or get new keys with dcann wallet recover")
	NoExport        = errtag.New(": expected what dcann wallet export has written")
	RecoveryPartial = errtag.New(": type the same command again")
	KeyRemoved      = errtag.New(". If you have recovered it on another device, use that one, or add this one with " +
		"dcann wallet recover --keep-keys. If not, a thief has removed the key: type dcann wallet recover at once, " +
		"for that can be undone for 72 hours only. " + errtag.SheetTheft)
	SheetOutdated = errtag.New(", or see dcann passport history %s. If this is the newer sheet, a restore of the registry has " +
		"lost it: recover with the earlier one, and give this one as --new-sheet") // passport
	SheetPowerless = errtag.New(", or see dcann passport history %s. If this is the newer sheet, a restore of the registry has " +
		"lost it: recover with the earlier one, and give this one as --new-sheet. " +
		"Otherwise, unless you removed its key yourself, somebody else controls the passport, and this sheet cannot recover it") // passport
	SheetUnknown = errtag.New(". If this sheet has replaced an earlier one, that change was not finished, or the registry has lost " +
		"it in a restore: recover with the earlier sheet, and give this one as --new-sheet")
	SheetOutranked = errtag.New(". If that key is not yours, remove it now: dcann wallet recover --new-sheet FILE with your sheet, " +
		"or dcann passport rotate with a key file. It can undo that too, but only for %s") // recovery window
	SheetNotFinal  = errtag.New(". Run dcann passport check after that time")
	SheetDisplaced = errtag.New(": see dcann passport history")
	SignerStays    = errtag.New(". If a thief has it, recover without --keep-keys")
	SheetUnclear   = errtag.New(": use the device that has key 2, or set the keys yourself with dcann passport rotate")
	NewSheetUsed   = errtag.New(": with --new-sheet, name a file that does not exist yet")
	NewSheetLost   = errtag.New(". Type that sheet's identifier and words into a file, and name it with --new-sheet. " +
		"If you do not have that sheet, add --abandon")
	NewSheetListed  = errtag.New(": to add it, run dcann wallet recover --keep-keys with the new sheet")
	PassportMoving  = errtag.New(": finish the move with dcann passport move, or undo it")
	NoStrands       = errtag.New(": see dcann vault add --help")
	NoFittingStrand = errtag.New(": see dcann vault ls, and dcann vault add --help")
	AcceptAgain     = errtag.New(". Send this to the provider alone: " +
		"dcann strand accept --key FILE --path PATH %s --strand %s") // passport, disclosure
	FolderClosed    = errtag.New(". To bring it back, run dcann vault undelete %s") // strand
	StrandExists    = errtag.New(", or see dcann strand edit and dcann strand move")
	StrandNotPublic = errtag.New(": dcann strand edit --visibility public %s") // strand
	ProviderNeeded  = errtag.New(": name the vault with --provider; dcann org list --role provider shows them")
	NoProvider      = errtag.New(": see dcann org list --role provider")
	VaultSilent     = errtag.New(". To take the strand out of your passport without its vault: dcann strand remove --id %s")           // strand
	NoVersion       = errtag.New(": see dcann vault ls --deleted %s")                                                                  // strand
	MoveUnfinished  = errtag.New(". To finish it: dcann strand move --to %[2]s %[1]s")                                                 // strand, provider
	MoveBegun       = errtag.New(". To finish it: dcann strand move --to %[2]s %[1]s. To delete them, add --cancel")                   // strand, provider
	MoveUndone      = errtag.New(". To be offered them, and to delete the place there: dcann strand move --cancel %s")                 // strand
	MoveFinal       = errtag.New(". To delete it: dcann strand move --yes --to %[2]s %[1]s")                                           // strand, provider
	MoveBlocked     = errtag.New(". To finish it: dcann strand move --to %[2]s %[1]s. To leave its old place as it is, add --abandon") // strand, provider
	MoveLeft        = errtag.New(". To fetch its files and grants, and delete it: dcann strand move --finish --to %[2]s %[1]s")        // strand, provider
	MoveDamaged     = errtag.New(". To give them up, add --abandon")
	OtherEndSilent  = errtag.New(". If that vault is gone for good, add --abandon")
	MoveWithheld    = errtag.New(". If you have deleted them, add --keep-deleted. To copy them again, add --finish")
	OldVaultSilent  = errtag.New(". If that vault is gone for good, move with your copy: add --from-copy FILE")
	CopyHasMore     = errtag.New(". To get one back, unpack the copy, and type: dcann vault put %s/NAME FILE")             // strand
	SuccessorUntold = errtag.New(". It then types: dcann fetch successor --key FILE GRANT %s %s. Or let it ask you again") // grant, provider
	PassportClosed  = errtag.New(". Your recovery sheet can undo that for 72 hours: see dcann wallet recover --help")
	CopyGaps        = errtag.New(". Nothing has changed. Use another copy, or add --abandon to move without these")
	RescuePartial   = errtag.New(". Your files have moved. Type the command again, if need be without that --grant")
	ClosingFrozen   = errtag.New(". To keep your passport and write again: dcann strand move --cancel %[1]s") // strand
	ClosingGaps     = errtag.New(". To close the passport all the same, add --abandon")
	NoGrant         = errtag.New(": see dcann grant list")
	NotRevoked      = errtag.New(". If that lasts, take the strand out of your passport, which an honest vault obeys: " +
		"dcann strand remove --id %s") // strand
	GrantDisputed        = errtag.New(": type dcann grant revoke %s")                             // grant
	GrantUnreadable      = errtag.New(". Upgrade dcann, or end the grant: dcann grant revoke %s") // grant
	BothLive             = errtag.New(". To end both: dcann grant revoke %s")                     // grant
	SuccessorUnconfirmed = errtag.New(". To move without it: dcann grant revoke %s")              // grant
	LinkLapsed           = errtag.New(". Get that link again (dcann link --help), or end the grant and let the company ask anew: " +
		"dcann grant revoke %s") // grant
	AnswerUngranted = errtag.New(": dcann compare withdraw deletes it")
	NoLink          = errtag.New(": see dcann link list")
	NoFittingLink   = errtag.New(". To get one, see dcann link --help")
	LinkEnds        = errtag.New(". For a new one: dcann link get --kind %s %s")        // kind, attestor
	LinkSuperseded  = errtag.New(": to take this one, first type dcann link remove %s") // link
	LinksHaveClass  = errtag.New(", or remove it with dcann vault rm %s")               // strand
	LinksElsewhere  = errtag.New(": leave --provider out, or see dcann strand move %s") // strand
	NoAttestor      = errtag.New(": see dcann org list --role attestor")
	KindNeeded      = errtag.New(" with --kind")
)
