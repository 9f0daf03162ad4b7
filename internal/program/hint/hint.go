// Package hint adds what to type next to the errors and warnings of libraries, which know no command and no flag.
// It finds the hint for an error by its errtag.Tag.
package hint

import (
	"fmt"
	"strings"

	"github.com/dcann/dcann/internal/plumbing/errtag"
	"github.com/dcann/dcann/registry"
)

// OrganisationTheft is the advice for a change to an organisation that the organisation has not signed.
const OrganisationTheft = "If you did not sign that, undo it within 72 hours with a stronger rotation key: " +
	"see dcann passport recover --help, which also recovers an organisation. Then tell the registry's operator"

// hints has the text that follows the error of each tag. Its verbs take the subjects of the tag.
var hints = map[errtag.Tag]string{
	errtag.NoPassport:      ": make one with dcann wallet init, or see dcann wallet recover --help",
	errtag.Unfinished:      ": dcann wallet %s is not finished, so type it again",
	errtag.DirectoryTaken:  ": name another directory with --wallet",
	errtag.DirectoryEmpty:  ": name yours with --wallet",
	errtag.KeyUnreadable:   ", or get new keys with dcann wallet recover",
	errtag.NoExport:        ": expected what dcann wallet export has written",
	errtag.NoUnsignedFile:  ": expected the file of --unsigned",
	errtag.RecoveryPartial: ": type the same command again",

	errtag.KeyRemoved: ". If you have recovered it on another device, use that one, or add this one with " +
		"dcann wallet recover --keep-keys. If not, a thief has removed the key: type dcann wallet recover at once, " +
		"for that can be undone for 72 hours only",
	errtag.SheetOutdated: ", or see dcann passport history %s",
	errtag.ChangedElsewhere: ". If that was not you, undo it with a stronger key: see dcann passport recover --help, " +
		"or dcann wallet recover for a recovery sheet. If it was, type: dcann passport check --accept %s",
	errtag.OrganisationChanged: ". " + OrganisationTheft + ". If you signed that, as for an update that the operator has sent, type: " +
		"dcann org check --mine %s %s",
	errtag.ErasedElsewhere:  ". With --accept, the wallet gives up its proof of the earlier operations",
	errtag.ProofUntrusted:   ". If the operator has announced a restore or a new key, name the new trust file with --trust",
	errtag.ProofLate:        ": dcann passport check %s fetches it later",
	errtag.HistoryRewritten: ". Keep the output of dcann prove %s as evidence too",
	errtag.ChangesLost:      ". If it is yours, see and sign them with: dcann %s repair %s (with key files, add --key FILE)",
	errtag.LostForGood:      ". To go on with what the registry has now: dcann %s check --accept %s",
	errtag.RepairKey:        ": type the command again with that --key. With a recovery sheet, type dcann wallet recover first",
	errtag.Emigrated:        ", or go on with dcann passport move",
	errtag.TransferLost:     ". Type: dcann passport move --registry %s --to %s %s (with key files, add --key FILE)",
	errtag.TransferUndone:   ": see dcann passport history %s",
	errtag.TransferPending:  ": go on with --to %s, or see dcann passport recover --help",

	errtag.NoStrands:       ": see dcann vault add --help",
	errtag.NoFittingStrand: ": see dcann vault ls, and dcann vault add --help",
	errtag.StrandExists:    ", or see dcann strand edit and dcann strand move",
	errtag.StrandNotPublic: ": dcann strand edit --visibility public %s",
	errtag.StrandWithheld:  ": see dcann strand list",
	errtag.ProviderNeeded:  ": name the vault with --provider; dcann org list --role provider shows them",
	errtag.NoProvider:      ": see dcann org list --role provider",
	errtag.VaultSilent:     ". To take the strand out of your passport without its vault: dcann strand remove --id %s",
	errtag.NoVersion:       ": see dcann vault ls --deleted %s",
	errtag.MoveUnfinished:  ". To finish it: dcann strand move --to %[2]s %[1]s",
	errtag.MoveBegun:       ". To finish it: dcann strand move --to %[2]s %[1]s. To delete them, add --cancel",
	errtag.MoveUndone:      ". To be offered them, and to delete the place there: dcann strand move --cancel %s",
	errtag.MoveFinal:       ". To delete it: dcann strand move --yes --to %[2]s %[1]s",
	errtag.MoveBlocked:     ". To finish it: dcann strand move --to %[2]s %[1]s. To leave its old place as it is, add --abandon",
	errtag.MoveLeft:        ". To fetch its files and grants, and delete it: dcann strand move --finish --to %[2]s %[1]s",
	errtag.MoveDamaged:     ". To give them up, add --abandon",
	errtag.OtherEndSilent:  ". If that vault is gone for good, add --abandon",
	errtag.MoveWithheld:    ". If you have deleted them, add --keep-deleted. To copy them again, add --finish",
	errtag.OldVaultSilent:  ". If that vault is gone for good, move with your copy: add --from-copy FILE",
	errtag.CopyHasMore:     ". To get one back, unpack the copy, and type: dcann vault put %s/NAME FILE",
	errtag.SuccessorUntold: ". It then types: dcann fetch successor --key FILE GRANT %s %s. Or let it ask you again",
	errtag.PassportClosed:  ". Your recovery sheet can undo that for 72 hours: see dcann wallet recover --help",
	errtag.CopyGaps:        ". Nothing has changed. Use another copy, or add --abandon to move without these",
	errtag.RescuePartial:   ". Your files have moved. Type the command again, if need be without that --grant",
	errtag.ClosingFrozen:   ". To keep your passport and write again: dcann strand move --cancel %[1]s",
	errtag.ClosingGaps:     ". To close the passport all the same, add --abandon",

	errtag.NoGrant: ": see dcann grant list",
	errtag.NotRevoked: ". If the vault stays silent, take the strand out of your passport, which an honest vault obeys: " +
		"dcann strand remove --id %s",
	errtag.GrantDisputed:        ": type dcann grant revoke %s",
	errtag.GrantUnreadable:      ". Upgrade dcann, or end the grant: dcann grant revoke %s",
	errtag.BothLive:             ". To end both: dcann grant revoke %s",
	errtag.SuccessorUnconfirmed: ". To move without it: dcann grant revoke %s",
	errtag.LinkLapsed: ". Get that link again (dcann link --help), or end the grant and let the company ask anew: " +
		"dcann grant revoke %s",
	errtag.AnswerUngranted: ": dcann compare withdraw deletes it",

	errtag.NoLink:         ": see dcann link list",
	errtag.NoFittingLink:  ". To get one, see dcann link --help",
	errtag.LinkEnds:       ". For a new one: dcann link get --kind %s %s",
	errtag.LinkSuperseded: ": to take this one, first type dcann link remove %s",
	errtag.LinksHaveClass: ", or remove it with dcann vault rm %s",
	errtag.LinksElsewhere: ": leave --provider out, or see dcann strand move %s",
	errtag.NoAttestor:     ": see dcann org list --role attestor",
	errtag.KindNeeded:     " with --kind",
}

// hinted is an error whose text has its hints.
type hinted struct {
	error
	text string
}

func (h hinted) Error() string { return h.text }
func (h hinted) Unwrap() error { return h.error }

// Add returns err with a hint after each tag in it. The kind stays. A second call adds nothing.
func Add(err error) error {
	all := tagsIn(err)
	if all == nil {
		return err
	}
	text := err.Error()
	for _, tagged := range all {
		if with := tagged.Error() + fmt.Sprintf(hints[tagged.Tag], tagged.Subjects...); !strings.Contains(text, with) {
			text = strings.ReplaceAll(text, tagged.Error(), with)
		}
	}
	return hinted{err, text}
}

// tagsIn returns the tags of an error that have no hint yet. An outer one comes first, because its text has that of the
// inner ones.
func tagsIn(err error) (all []*errtag.Error) {
	switch e := err.(type) {
	case hinted:
	case *errtag.Error:
		return append([]*errtag.Error{e}, tagsIn(e.Err)...)
	case *registry.Error:
		return tagsIn(e.Cause)
	case interface{ Unwrap() error }:
		return tagsIn(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			all = append(all, tagsIn(inner)...)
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
