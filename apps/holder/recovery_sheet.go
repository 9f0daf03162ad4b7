package holder

import (
	"context"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// This file has the steps that a recovery takes if it also replaces the sheet. old is always the key of the old sheet.

// deviceKeys returns the keys that the recovery lists. They are new, unless the command repeats a finished replacement. next may
// be nil.
func (re *Recovery) deviceKeys(old jws.Multikey, next *NewSheet) (keys, error) {
	dev := re.device
	if next == nil {
		return dev.begin("recover")
	}

	if err := next.open(re.record); err != nil {
		return keys{}, err
	}
	if next.multikey() == old {
		return keys{}, next.refuse("is the sheet that you are replacing")
	}

	switch {
	case !next.replaces(old, re.record.current), dev.Owner.Unfinished == "recover":
		return dev.begin("recover")
	case !dev.Owner.Ready():
		return keys{}, replacedElsewhere(next)
	}
	dev.Owner.NewKeys = dev.Owner.Keys
	return dev.readKeys(dev.Owner.Keys)
}

func replacedElsewhere(next *NewSheet) error {
	next.settled = true
	return advice.NewSheetListed.Of(
		invalid("the sheet in %s has replaced this one already, but the passport does not list this device", next.File))
}

// checkReplacement comes before the review of the changes. It returns errDone if an earlier run has replaced the sheet.
func (re *Recovery) checkReplacement(history *registry.Replay, old jws.Multikey, next *NewSheet) error {
	if next.replaces(old, re.record.current) {
		if !re.record.current.Entitled(re.record.keys.rotation.Public().Multikey()) {
			return replacedElsewhere(next)
		}
		return errDone
	}

	if err := next.checkUnused(re.record); err != nil {
		return err
	}
	return next.checkRepeatsLost(re.record)
}

// approveReplacement shows what d changes, and saves the new sheet if the holder agrees.
func (re *Recovery) approveReplacement(inv *walletdir.Inventory, d *wallet.Draft, next *NewSheet) error {
	if d.Undo == "" {
		if err := checkActive(inv.History); err != nil {
			return err
		}
	}

	re.device.say("the passport will have only the new sheet and this device. The old sheet, and all other devices and keys, will be removed")
	if err := re.device.Preview(inv.Would(d.Content)); err != nil {
		return err
	}
	return next.keep(re.device)
}

// finishReplacement reports the replacement.
//
// A sheet that existed before this run may repeat a replacement that a restore has lost. Gates that saw the lost one reject the
// passport until the new sheet has signed, so it signs an update that changes nothing.
func (re *Recovery) finishReplacement(ctx context.Context, old jws.Multikey, next *NewSheet) (*Replaced, error) {
	done, err := next.confirm(re.record)
	if err != nil || next.Saved == nil || !re.mayBeRestored(ctx) {
		return done, err
	}

	return done, re.record.change(ctx, next.key, func(history *registry.Replay) (*wallet.Draft, error) {
		// After any later operation, the sheet's signature would make that final without a review.
		operations := history.Operations()
		if operations[len(operations)-1].Operation.Signer != old {
			return nil, errDone
		}
		re.device.say("the new sheet signs too, in case a restore of the registry has lost an earlier replacement that your vaults saw")
		return wallet.Update(history), nil
	})
}

// mayBeRestored is false if a proof shows that the registry still has its first log.
func (re *Recovery) mayBeRestored(ctx context.Context) bool {
	t, _ := re.device.Wallet.Prove(ctx, re.device.Client, re.device.Owner.Passport) // after a loss, it has an answer and an error
	if t.Answer == nil {
		return true
	}
	_, epoch := proof.SplitOrigin(t.Answer.Origin)
	return epoch != 0
}
