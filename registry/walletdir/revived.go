package walletdir

import (
	"cmp"
	"slices"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// CheckOldRecoverySheetIsInvalid fails if a registry restore has made a replaced recovery sheet valid again. That happens if the
// restore lost the changes that removed the passport's strongest rotation key. The check looks for those changes in the wallet
// directory's saved proofs. The history may be nil.
func CheckOldRecoverySheetIsInvalid(history *registry.Replay, dir wallet.Dir) error {
	if StrongestKeyLostInRestore(history, dir) == "" {
		return nil
	}
	return errtag.SheetRevived.Wrap(registry.Errorf(registry.Conflict,
		"the passport's first key, %s, had been replaced, and a restore of the registry has made it valid again",
		history.InForce().Rotation[0]))
}

// StrongestKeyLostInRestore returns the key that had replaced the passport's strongest key, if a restore has lost that change. It
// returns "" if CheckOldRecoverySheetIsInvalid would succeed.
func StrongestKeyLostInRestore(history *registry.Replay, dir wallet.Dir) jws.Multikey {
	if dir == "" || history == nil || history.Lineage().Kind != registry.Passport || history.InForce() == nil {
		return ""
	}

	present := history.Operations()
	lost := dir.LostOperations(history.Lineage().ID, present)
	lost = slices.DeleteFunc(lost, func(o registry.Accepted) bool { return o.Operation.Record == nil })
	if len(lost) == 0 {
		return ""
	}
	last := slices.MaxFunc(lost, func(a, b registry.Accepted) int { return cmp.Compare(a.Time, b.Time) })

	first := history.InForce().Rotation[0]
	wasFirst := slices.ContainsFunc(present, func(o registry.Accepted) bool {
		return o.Time <= last.Time && o.Operation.Record != nil && o.Operation.Record.Rank(first) == 0
	})
	if !wasFirst || last.Operation.Record.Entitled(first) {
		return ""
	}
	return last.Operation.Record.Rotation[0]
}
