// Package hint adds what to type next to the errors and warnings of libraries, which know no command and no flag.
package hint

import (
	"fmt"
	"strings"

	"github.com/dcann/dcann/internal/plumbing/fact"
	"github.com/dcann/dcann/registry"
)

// hints has the text that follows the error of each fact. Its verbs take the subjects of the fact.
var hints = map[fact.Fact]string{
	fact.NoPassport:      ": make one with dcann wallet init, or see dcann wallet recover --help",
	fact.Unfinished:      ": dcann wallet %s is not finished, so type it again",
	fact.DirectoryTaken:  ": name another directory with --wallet",
	fact.DirectoryEmpty:  ": name yours with --wallet",
	fact.KeyUnreadable:   ", or get new keys with dcann wallet recover",
	fact.NoExport:        ": expected what dcann wallet export has written",
	fact.NoUnsignedFile:  ": expected the file of --unsigned",
	fact.RecoveryPartial: ": type the same command again",

	fact.KeyRemoved: ". If you have recovered it on another device, use that one, or add this one with " +
		"dcann wallet recover --keep-keys. If not, a thief has removed the key: type dcann wallet recover at once, " +
		"for that can be undone for 72 hours only",
	fact.SheetOutdated: ", or see dcann passport history %s",
	fact.ChangedElsewhere: ". If that was not you, undo it with a stronger key: see dcann passport recover --help, " +
		"or dcann wallet recover for a recovery sheet. If it was, type: dcann passport check --accept %s",
	fact.ErasedElsewhere:  ". With --accept, the wallet gives up its proof of the earlier operations",
	fact.ProofUntrusted:   ". If the operator has announced a restore or a new key, name the new trust file with --trust",
	fact.ProofLate:        ": dcann passport check %s fetches it later",
	fact.HistoryRewritten: ". Keep the output of dcann prove %s as evidence too",
	fact.ChangesLost:      ". If it is yours, see and sign them with: dcann %s repair %s (with key files, add --key FILE)",
	fact.LostForGood:      ". To go on with what the registry has now: dcann %s check --accept %s",
	fact.RepairKey:        ": type the command again with that --key. With a recovery sheet, type dcann wallet recover first",
	fact.Emigrated:        ", or go on with dcann passport move",
	fact.TransferLost:     ". Type: dcann passport move --registry %s --to %s %s (with key files, add --key FILE)",
	fact.TransferUndone:   ": see dcann passport history %s",
	fact.TransferPending:  ": go on with --to %s, or see dcann passport recover --help",

	fact.NoStrands:       ": see dcann vault add --help",
	fact.NoFittingStrand: ": see dcann vault ls, and dcann vault add --help",
	fact.StrandExists:    ", or see dcann strand edit and dcann strand move",
	fact.StrandNotPublic: ": dcann strand edit --visibility public %s",
	fact.StrandWithheld:  ": see dcann strand list",
	fact.ProviderNeeded:  ": name the vault with --provider; dcann org list --role provider shows them",
	fact.NoProvider:      ": see dcann org list --role provider",
	fact.VaultSilent:     ". To take the strand out of your passport without its vault: dcann strand remove --id %s",
	fact.NoVersion:       ": see dcann vault ls --deleted %s",
	fact.MoveUnfinished:  ". To finish it: dcann strand move --to %[2]s %[1]s",
	fact.MoveBegun:       ". To finish it: dcann strand move --to %[2]s %[1]s. To delete them, add --cancel",
	fact.MoveUndone:      ". To be offered them, and to delete the place there: dcann strand move --cancel %s",
	fact.MoveFinal:       ". To delete it: dcann strand move --yes --to %[2]s %[1]s",
	fact.MoveBlocked:     ". To finish it: dcann strand move --to %[2]s %[1]s. To leave its old place as it is, add --abandon",
	fact.MoveLeft:        ". To fetch its files and grants, and delete it: dcann strand move --finish --to %[2]s %[1]s",
	fact.MoveDamaged:     ". To give them up, add --abandon",
	fact.OtherEndSilent:  ". If that vault is gone for good, add --abandon",
	fact.MoveWithheld:    ". If you have deleted them, add --keep-deleted. To copy them again, add --finish",
	fact.OldVaultSilent:  ". If that vault is gone for good, move with your copy: add --from-copy FILE",
	fact.CopyHasMore:     ". To get one back, unpack the copy, and type: dcann vault put %s/NAME FILE",
	fact.SuccessorUntold: ". It then types: dcann fetch successor --key FILE GRANT %s %s. Or let it ask you again",
	fact.PassportClosed:  ". Your recovery sheet can undo that for 72 hours: see dcann wallet recover --help",
	fact.CopyGaps:        ". Nothing has changed. Use another copy, or add --abandon to move without these",
	fact.RescuePartial:   ". Your files have moved. Type the command again, if need be without that --grant",
	fact.ClosingFrozen:   ". To keep your passport and write again: dcann strand move --cancel %[1]s",
	fact.ClosingGaps:     ". To close the passport all the same, add --abandon",

	fact.NoGrant: ": see dcann grant list",
	fact.NotRevoked: ". If the vault stays silent, take the strand out of your passport, which an honest vault obeys: " +
		"dcann strand remove --id %s",
	fact.GrantDisputed:        ": type dcann grant revoke %s",
	fact.GrantUnreadable:      ". Upgrade dcann, or end the grant: dcann grant revoke %s",
	fact.BothLive:             ". To end both: dcann grant revoke %s",
	fact.SuccessorUnconfirmed: ". To move without it: dcann grant revoke %s",
	fact.LinkLapsed: ". Get that link again (dcann link --help), or end the grant and let the company ask anew: " +
		"dcann grant revoke %s",
	fact.AnswerUngranted: ": dcann compare withdraw deletes it",

	fact.NoLink:         ": see dcann link list",
	fact.NoFittingLink:  ". To get one, see dcann link --help",
	fact.LinkEnds:       ". For a new one: dcann link get --kind %s %s",
	fact.LinkSuperseded: ": to take this one, first type dcann link remove %s",
	fact.LinksHaveClass: ", or remove it with dcann vault rm %s",
	fact.LinksElsewhere: ": leave --provider out, or see dcann strand move %s",
	fact.NoAttestor:     ": see dcann org list --role attestor",
	fact.KindNeeded:     " with --kind",
}

// hinted is an error whose text has its hints.
type hinted struct {
	error
	text string
}

func (h hinted) Error() string { return h.text }
func (h hinted) Unwrap() error { return h.error }

// Add returns err with a hint after each fact in it. The kind stays. A second call adds nothing.
func Add(err error) error {
	all := factsIn(err)
	if all == nil {
		return err
	}
	text := err.Error()
	for _, f := range all {
		if with := f.Error() + fmt.Sprintf(hints[f.Fact], f.Subjects...); !strings.Contains(text, with) {
			text = strings.ReplaceAll(text, f.Error(), with)
		}
	}
	return hinted{err, text}
}

// factsIn returns the facts of an error that have no hint yet. An outer one comes first, because its text has that of the
// inner ones.
func factsIn(err error) (all []*fact.Error) {
	switch e := err.(type) {
	case hinted:
	case *fact.Error:
		return append([]*fact.Error{e}, factsIn(e.Err)...)
	case *registry.Error:
		return factsIn(e.Cause)
	case interface{ Unwrap() error }:
		return factsIn(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			all = append(all, factsIn(inner)...)
		}
	}
	return all
}

// Args returns the arguments of a message, with Add applied to each error among them.
func Args(args []any) []any {
	out := make([]any, len(args))
	for i, arg := range args {
		out[i] = arg
		if err, ok := arg.(error); ok {
			out[i] = Add(err)
		}
	}
	return out
}
