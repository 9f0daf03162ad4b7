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

// This file holds the extra steps of a recovery that also replaces the recovery sheet. In this file, "old" is always the old
// sheet's key, and "next" is the new sheet.

// deviceKeys returns the device keys that the recovery adds to the passport. They are new, unless the command repeats a finished
// sheet replacement. The new sheet may be nil.
func (re *Recovery) deviceKeys(old jws.Multikey, next *PendingRecoverySheet) (keys, error) {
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
	case !dev.Owner.IsSetUp():
		return keys{}, replacedElsewhere(next)
	}
	dev.Owner.NewKeys = dev.Owner.Keys
	return dev.readKeys(dev.Owner.Keys)
}

func replacedElsewhere(next *PendingRecoverySheet) error {
	next.settled = true
	return advice.DeviceNotInPassport.Wrap(
		invalid("the sheet in %s has replaced this one already, but the passport does not list this device", next.File))
}

// checkReplacement validates the new sheet before the holder reviews the recent changes. It returns errDone if an earlier run has
// already replaced the sheet.
func (re *Recovery) checkReplacement(history *registry.Replay, old jws.Multikey, next *PendingRecoverySheet) error {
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
func (re *Recovery) approveReplacement(inv *walletdir.StrandInventory, d *wallet.Draft, next *PendingRecoverySheet) error {
	if d.Undo == "" {
		if err := checkActive(inv.History); err != nil {
			return err
		}
	}

	re.device.say("the passport will have only the new sheet and this device. The old sheet, and all other devices and keys, will be removed")
	if err := re.device.Preview(inv.PreviewEffects(d.Content)); err != nil {
		return err
	}
	return next.keep(re.device)
}

// finishReplacement confirms that the sheet was replaced, and returns the result.
//
// If the new sheet's file existed before this run, the run may be repeating a replacement that the registry lost in a restore.
// Gates that saw the lost replacement reject the passport until the new sheet's key has signed an operation. So finishReplacement
// signs a no-op update with that key.
func (re *Recovery) finishReplacement(ctx context.Context, old jws.Multikey, next *PendingRecoverySheet) (*SheetReplacement, error) {
	done, err := next.confirm(re.record)
	if err != nil || next.Saved == nil || !re.mayBeRestored(ctx) {
		return done, err
	}

	return done, re.record.change(ctx, next.key, func(history *registry.Replay) (*wallet.Draft, error) {
		// The old sheet's key signed the replacement. If a different key signed the latest operation, do not sign: the new
		// sheet's signature would make that operation final without a review.
		operations := history.Operations()
		if operations[len(operations)-1].Operation.Signer != old {
			return nil, errDone
		}
		re.device.say("the new sheet signs too, in case a restore of the registry has lost an earlier replacement that your vaults saw")
		return wallet.Update(history), nil
	})
}

// mayBeRestored reports whether the registry may have been restored from a backup. It is false only if a proof shows that the
// registry is still on its first timeline.
func (re *Recovery) mayBeRestored(ctx context.Context) bool {
	// Prove sets t.Answer even if it returns an error about lost data.
	t, _ := re.device.Wallet.Prove(ctx, re.device.Client, re.device.Owner.Passport)
	if t.Answer == nil {
		return true
	}
	_, timelineNumber := proof.SplitOrigin(t.Answer.Origin)
	return timelineNumber != 0
}
