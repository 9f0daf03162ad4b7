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

// NewSheet is a recovery sheet that is to replace the passport's. It is saved before anything is signed, and a repeated
// command reads it back, so the passport never depends on a key that exists only in memory.
type NewSheet struct {
	File  string                  // for messages
	Saved *sheet.Sheet            // the content of File, or nil if there is no such file yet
	Save  func(sheet.Sheet) error // creates File durably

	// Abandon allows this sheet although a restore of the registry has lost another new one.
	Abandon bool

	paper   sheet.Sheet
	key     jws.PrivateKey
	written bool // by this command
	settled bool // the passport lists the key, or the key was refused
}

// Unconfirmed reports whether File has a sheet that is not known to work. The holder must then be warned.
func (n *NewSheet) Unconfirmed() bool { return (n.Saved != nil || n.written) && !n.settled }

// Replaced is the result of replacing a recovery sheet.
type Replaced struct {
	File    string    `json:"file"`
	FinalAt time.Time `json:"finalAt,omitzero"` // until then, a stronger key can undo the replacement
}

func (n *NewSheet) multikey() jws.Multikey { return n.key.Public().Multikey() }

// open reads the key of the saved sheet, or makes a new sheet in memory.
func (n *NewSheet) open(rec *record) (err error) {
	passport := rec.device.Owner.Passport
	if n.Saved == nil {
		n.paper, n.key, err = sheet.New()
		n.paper.Passport = passport
		return err
	}

	if n.Saved.Passport != passport {
		return n.refuse("is the sheet of another passport, " + string(n.Saved.Passport))
	}
	if n.key, err = n.Saved.UnlistedKey(); err != nil {
		n.settled = true
		return fmt.Errorf("the new sheet in %s: %w", n.File, err)
	}
	return n.checkUnused(rec)
}

// checkUnused refuses an earlier sheet of the passport, which a mix-up of file names would bring back. It accepts the current
// sheet, for a repeated command, and a sheet that a restore of the registry has lost.
func (n *NewSheet) checkUnused(rec *record) error {
	key := n.multikey()
	if rec.current.Rotation[0] == key {
		return nil
	}

	listsKey := func(r *registry.Record) bool { return r.Entitled(key) }
	replacesKey := func(o registry.Accepted) bool {
		return o.Operation.Signer == key && o.Operation.Record != nil && !listsKey(o.Operation.Record)
	}
	if slices.ContainsFunc(walletdir.Records(rec.operations), listsKey) || slices.ContainsFunc(rec.withLost(nil), replacesKey) {
		return n.refuse("is an earlier sheet of this passport, which somebody may have seen")
	}
	return nil
}

// checkRepeatsLost refuses a third sheet after a restore of the registry has lost the second.
func (n *NewSheet) checkRepeatsLost(rec *record) error {
	lost := walletdir.LostFirstKey(rec.replay, rec.device.Wallet.Dir)
	if lost == "" || lost == n.multikey() {
		return nil
	}
	if n.Abandon {
		rec.device.say("WARNING: vaults and resolvers that saw the abandoned sheet may go on rejecting your passport. " +
			"If your vault does, ask its provider")
		return nil
	}

	n.settled = true
	return advice.NewSheetLost.Of(invalid("a restore of the registry has lost an earlier replacement of this sheet, "+
		"and vaults that saw it may accept only the sheet with the key %s", lost))
}

func (n *NewSheet) refuse(reason string) error {
	n.settled = true
	return advice.NewSheetUsed.Of(invalid("%s %s", n.File, reason))
}

// replaces reports whether the sheet has taken the place of the key old in a record.
func (n *NewSheet) replaces(old jws.Multikey, r *registry.Record) bool {
	return r.Rotation[0] == n.multikey() && !r.Entitled(old)
}

// keep saves the sheet, unless its file exists.
func (n *NewSheet) keep(dev *Device) error {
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

// confirm checks that the passport has the sheet, and says whether that is final.
func (n *NewSheet) confirm(rec *record) (*Replaced, error) {
	history := rec.replay
	if rec.current.Rotation[0] != n.multikey() {
		return nil, advice.SheetDisplaced.Of(registry.Errorf(registry.Conflict, "another change has just displaced the new sheet"))
	}
	n.settled = true

	listedAt := slices.IndexFunc(rec.operations, func(o registry.Accepted) bool {
		return o.Operation.Record != nil && o.Operation.Record.Entitled(n.multikey())
	})

	// This is the passport's FinalAt, without the later operations: undoing only those leaves the sheet in place.
	done := &Replaced{File: n.File}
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
	rec.device.say("WARNING: %v", advice.SheetNotFinal.Of(warning))
	return done, nil
}

// checkActive fails if the passport accepts no update.
func checkActive(history *registry.Replay) error {
	switch lineage := history.Lineage(); {
	case lineage.Status != registry.Active:
		return advice.PassportClosed.Of(registry.Errorf(registry.Gone, "your passport is closed, so its sheet cannot be replaced"))
	case lineage.Leaving():
		return advice.PassportMoving.Of(registry.Errorf(registry.Forbidden,
			"your passport is moving to country %s, so its sheet cannot be replaced", lineage.LastMove().To))
	}
	return nil
}

// ReplaceLostSheet signs a new sheet into the passport with this device's key. All other keys stay. The lost sheet can undo
// that within the recovery window.
func (dev *Device) ReplaceLostSheet(ctx context.Context, next *NewSheet) (*Replaced, error) {
	rec, err := dev.newRecord()
	if err != nil {
		return nil, err
	}
	if err := rec.load(ctx); err != nil {
		return nil, err
	}
	if err := next.open(rec); err != nil {
		return nil, err
	}

	err = rec.change(ctx, rec.keys.rotation, func(history *registry.Replay) (*wallet.Draft, error) {
		return draftWithoutLostSheet(rec, history, next)
	})
	if err != nil {
		return nil, err
	}

	done, err := next.confirm(rec)
	if err != nil {
		return nil, err
	}
	return done, dev.noteNewSheet("")
}

// noteNewSheet stores the key of an unfinished replacement. Only this note tells a repeated command from one that names the
// lost sheet's own file.
func (dev *Device) noteNewSheet(key jws.Multikey) error {
	stored, err := walletdir.ReadOwner(dev.Wallet.Dir) // dev.Owner may have this command's --registry
	if err != nil {
		return err
	}
	stored.NewSheet = key
	dev.Owner.NewSheet = key
	return stored.Write(dev.Wallet.Dir)
}

func draftWithoutLostSheet(rec *record, history *registry.Replay, next *NewSheet) (*wallet.Draft, error) {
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
		return nil, advice.KeyRemoved.Of(registry.Errorf(registry.Forbidden, "your passport no longer lists this device"))
	case rank == 1:
		dev.say("the passport's first key, %s, is taken to be the lost sheet, and will be removed. "+
			"Whoever has that sheet can undo this for %s", rotation[0], windowOf(history))
	case len(rotation) == 1:
		dev.say("the passport has no sheet, so the new one will be added above this device's key")
	default:
		return nil, advice.SheetUnclear.Of(registry.Errorf(registry.Forbidden,
			"this device has rotation key %d of %d, so it is not clear which key is the lost sheet", rank+1, len(rotation)))
	}

	d := wallet.Update(history)
	d.Record.Rotation = append([]jws.Multikey{next.multikey()}, rotation[rank:]...)
	inv, _ := walletdir.NewInventory(history, dev.Wallet.Dir) // no strand changes, so a damaged strand file does not matter
	if err := dev.Preview(inv.Would(d.Content)); err != nil {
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
