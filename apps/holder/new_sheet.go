package holder

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/holder/advice"
	"github.com/dcann/dcann/apps/holder/sheet"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// PendingRecoverySheet is a recovery sheet that will replace the passport's current one. The new sheet is saved before anything
// is signed. If the command is repeated, it reads the saved sheet. The passport therefore never depends on a key that exists only
// in memory.
type PendingRecoverySheet struct {
	File  string                  // the path of the sheet's file, used only in messages
	Saved *sheet.Sheet            // the content of File, or nil if there is no such file yet
	Save  func(sheet.Sheet) error // creates File durably

	// Abandon applies if a registry restore has lost an earlier sheet replacement. It allows a different sheet than that one.
	Abandon bool

	paper   sheet.Sheet
	key     jws.PrivateKey
	written bool // this command has written File
	settled bool // the passport lists the key, or the key was refused
}

// IsUnconfirmed reports whether File contains a sheet that is not known to work. The holder must then be warned.
func (n *PendingRecoverySheet) IsUnconfirmed() bool {
	return (n.Saved != nil || n.written) && !n.settled
}

// SheetReplacement is the result of replacing a recovery sheet.
type SheetReplacement struct {
	File    string    `json:"file"`
	FinalAt time.Time `json:"finalAt,omitzero"` // a stronger key can undo the replacement until this time
}

func (n *PendingRecoverySheet) multikey() jws.Multikey { return n.key.Public().Multikey() }

// The open method reads the key of the saved sheet, or makes a new sheet in memory.
func (n *PendingRecoverySheet) open(rec *record) (err error) {
	passport := rec.device.Owner.Passport
	if n.Saved == nil {
		n.paper, n.key, err = sheet.New()
		n.paper.Passport = passport
		return err
	}

	if n.Saved.Passport != passport {
		return n.refuse("is the sheet of another passport, " + string(n.Saved.Passport))
	}
	if n.key, err = n.Saved.DerivePrivateKey(); err != nil {
		n.settled = true
		return fmt.Errorf("the new sheet in %s: %w", n.File, err)
	}
	return n.checkUnused(rec)
}

// checkUnused rejects a sheet that the passport has used before, so that a mix-up of file names cannot reinstate an old sheet. It
// accepts the current sheet, so that the command can be repeated. It also accepts a sheet whose addition to the passport was lost
// in a registry restore.
func (n *PendingRecoverySheet) checkUnused(rec *record) error {
	key := n.multikey()
	if rec.current.Rotation[0] == key {
		return nil
	}

	listsKey := func(r *registry.Record) bool { return r.Entitled(key) }
	replacesKey := func(o registry.Accepted) bool {
		return o.Operation.Signer == key && o.Operation.Record != nil && !listsKey(o.Operation.Record)
	}
	if slices.ContainsFunc(walletdir.RecordsFromOperations(rec.operations), listsKey) || slices.ContainsFunc(rec.withLost(nil), replacesKey) {
		return n.refuse("is an earlier sheet of this passport, which somebody may have seen")
	}
	return nil
}

// checkRepeatsLost returns an error if a registry restore has lost an earlier sheet replacement, and n is not the sheet from that
// replacement. With n.Abandon, it only prints a warning.
func (n *PendingRecoverySheet) checkRepeatsLost(rec *record) error {
	lost := walletdir.StrongestKeyLostInRestore(rec.replay, rec.device.Wallet.Dir)
	if lost == "" || lost == n.multikey() {
		return nil
	}
	if n.Abandon {
		rec.device.say("WARNING: vaults and resolvers that saw the abandoned sheet may go on rejecting your passport. " +
			"If your vault does, ask its provider")
		return nil
	}

	n.settled = true
	return advice.NewSheetLost.Wrap(invalid("a restore of the registry has lost an earlier replacement of this sheet, "+
		"and vaults that saw it may accept only the sheet with the key %s", lost))
}

func (n *PendingRecoverySheet) refuse(reason string) error {
	n.settled = true
	return advice.NewSheetFileUnusable.Wrap(invalid("%s %s", n.File, reason))
}

// The method "replaces" reports whether record r lists this sheet as its strongest key, and no longer lists the old key.
func (n *PendingRecoverySheet) replaces(old jws.Multikey, r *registry.Record) bool {
	return r.Rotation[0] == n.multikey() && !r.Entitled(old)
}

// keep saves the sheet, unless its file exists.
func (n *PendingRecoverySheet) keep(dev *Device) error {
	if n.Saved != nil || n.written {
		return nil
	}
	if err := n.Save(n.paper); err != nil {
		return fmt.Errorf("the new sheet was not written, so the old one was not replaced: %w", err)
	}

	n.written = true
	dev.say("the new sheet is in %s. It does not work until this command says so: if the command is interrupted, repeat it", n.File)
	return nil
}

// The confirm method checks that the passport lists the sheet's key, and tells the user whether the change is final.
func (n *PendingRecoverySheet) confirm(rec *record) (*SheetReplacement, error) {
	history := rec.replay
	if rec.current.Rotation[0] != n.multikey() {
		return nil, advice.SheetDisplaced.Wrap(registry.Errorf(registry.Conflict, "another change has just displaced the new sheet"))
	}
	n.settled = true

	listedAt := slices.IndexFunc(rec.operations, func(o registry.Accepted) bool {
		return o.Operation.Record != nil && o.Operation.Record.Entitled(n.multikey())
	})

	// Compute when the new sheet can no longer be undone. Ignore later operations, since undoing them would not remove the sheet.
	done := &SheetReplacement{File: n.File}
	var stronger jws.Multikey
	for _, s := range history.Lineage().Undoable(registry.MillisOf(rec.device.clocks().Server), history.Window()) {
		if s.Seq <= uint64(listedAt) {
			done.FinalAt = s.Time.Add(history.Window()).Time()
			stronger = s.First
		}
	}

	if stronger == "" {
		rec.device.say("the new sheet works, and the change is final")
		return done, nil
	}

	warning := fmt.Errorf("the new sheet works, but the change is not final until %s. Until then, whoever has the key %s can undo it",
		done.FinalAt.UTC().Format(time.RFC3339), stronger)
	rec.device.say("WARNING: %v", advice.SheetNotFinal.Wrap(warning))
	return done, nil
}

// checkActive returns an error if the passport cannot be updated, because it is closed or moving to another country.
func checkActive(history *registry.Replay) error {
	switch lineage := history.Lineage(); {
	case lineage.Status != registry.Active:
		return advice.PassportClosed.Wrap(registry.Errorf(registry.Gone, "your passport is closed, so its sheet cannot be replaced"))
	case lineage.Leaving():
		return advice.PassportMoving.Wrap(registry.Errorf(registry.Forbidden,
			"your passport is moving to country %s, so its sheet cannot be replaced", lineage.LastMove().To))
	}
	return nil
}

// ReplaceLostSheet replaces the passport's recovery key with a new sheet's key, signing with this device's key. All other keys
// stay. Anyone who has the lost sheet can undo the change within the recovery window.
func (dev *Device) ReplaceLostSheet(ctx context.Context, newSheet *PendingRecoverySheet) (*SheetReplacement, error) {
	rec, err := dev.newRecord()
	if err != nil {
		return nil, err
	}
	if err := rec.load(ctx); err != nil {
		return nil, err
	}
	if err := newSheet.open(rec); err != nil {
		return nil, err
	}

	err = rec.change(ctx, rec.keys.rotation, func(history *registry.Replay) (*wallet.Draft, error) {
		return draftWithoutLostSheet(rec, history, newSheet)
	})
	if err != nil {
		return nil, err
	}

	done, err := newSheet.confirm(rec)
	if err != nil {
		return nil, err
	}
	return done, dev.noteNewSheet("")
}

// noteNewSheet saves the key of an unfinished sheet replacement in owner.json. Without that key, the wallet could not tell
// whether the user is repeating the command, or has passed the old sheet's file by mistake.
func (dev *Device) noteNewSheet(key jws.Multikey) error {
	stored, err := walletdir.ReadOwner(dev.Wallet.Dir) // reread the file, so that a --registry flag is not saved with dev.Owner
	if err != nil {
		return err
	}
	stored.NewSheet = key
	dev.Owner.NewSheet = key
	return stored.Write(dev.Wallet.Dir)
}

func draftWithoutLostSheet(rec *record, history *registry.Replay, next *PendingRecoverySheet) (*wallet.Draft, error) {
	dev := rec.device
	rotation := rec.current.Rotation
	if rotation[0] == next.multikey() {
		if dev.Owner.NewSheet != next.multikey() {
			return nil, next.refuse("is the passport's current sheet, so it cannot replace itself")
		}
		return nil, errDone
	}
	if err := next.checkUnused(rec); err != nil {
		return nil, err
	}
	if err := next.checkRepeatsLost(rec); err != nil {
		return nil, err
	}
	if err := checkActive(history); err != nil {
		return nil, err
	}

	rank := slices.Index(rotation, rec.keys.rotation.Public().Multikey())
	switch {
	case rank < 0:
		return nil, advice.KeyRemoved.Wrap(registry.Errorf(registry.Forbidden, "your passport no longer lists this device"))
	case rank == 1:
		dev.say("the passport's first key, %s, is taken to be the lost sheet, and will be removed. "+
			"Whoever has that sheet can undo this for %s", rotation[0], windowOf(history))
	case len(rotation) == 1:
		dev.say("the passport has no sheet, so the new one will be added above this device's key")
	default:
		return nil, advice.SheetKeyAmbiguous.Wrap(registry.Errorf(registry.Forbidden,
			"this device has rotation key %d of %d, so it is not clear which key is the lost sheet", rank+1, len(rotation)))
	}

	d := wallet.Update(history)
	d.Record.Rotation = append([]jws.Multikey{next.multikey()}, rotation[rank:]...)
	inv, _ := walletdir.NewStrandInventory(history, dev.Wallet.Dir) // this update changes no strand, so a damaged strand file is harmless
	if err := dev.Preview(inv.PreviewEffects(d.Content)); err != nil {
		return nil, err
	}
	if err := next.keep(dev); err != nil {
		return nil, err
	}
	return d, dev.noteNewSheet(next.multikey())
}

// windowOf returns the registry's recovery window in words.
func windowOf(history *registry.Replay) string {
	window := history.Window()
	if window < 2*time.Hour {
		return window.String()
	}
	return fmt.Sprintf("%.0f hours", window.Hours())
}
