package holdercmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/dcann/dcann/apps/holder"
	"github.com/dcann/dcann/apps/holder/sheet"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
)

// checkSheetFlags rejects flags and arguments that conflict with --new-sheet or --lost-sheet. The "replaces" argument is true if
// --new-sheet was given.
func (opts *walletRecoverOptions) checkSheetFlags(replaces bool) error {
	switch {
	case !replaces && opts.lostSheet:
		return errtag.Usagef("--lost-sheet needs --new-sheet FILE, the file for the sheet that replaces the lost one")
	case !replaces && opts.abandon:
		return errtag.Usagef("--abandon needs --new-sheet FILE, the file for the sheet that replaces the abandoned one")
	case !replaces:
		return nil
	case opts.newSheet == "":
		return errtag.Usagef("--new-sheet needs the name of a file, so that the sheet is saved before it replaces the old one")
	case opts.keyFile != "":
		return errtag.Usagef("--new-sheet does not go with --key: to replace a key file, use dcann passport rotate")
	case opts.lostSheet && (opts.arg != "" || opts.undo != "" || opts.claim.KeepKeys):
		return errtag.Usagef("--lost-sheet takes no SHEET, --undo or --keep-keys: it signs with this device, and keeps all " +
			"other keys. If you still have the sheet, leave out --lost-sheet")
	case opts.claim.KeepKeys:
		return errtag.Usagef("--new-sheet does not go with --keep-keys, because whoever saw the old sheet may have added a device. " +
			"Add your other devices afterwards, with the new sheet")
	}
	return nil
}

// openNewSheet prepares the --new-sheet file. If the file exists, openNewSheet loads the sheet from it, and never overwrites it.
func openNewSheet(s *program.Session, file string) (*holder.PendingRecoverySheet, error) {
	next := &holder.PendingRecoverySheet{File: file}
	next.Save = func(paper sheet.Sheet) error {
		text, err := paper.PrintableText("dcann wallet recover",
			fmt.Sprintf("Created on %s, to replace an earlier sheet. Keep that one too.", s.Now().Format(time.DateOnly)),
			"This sheet works only if your wallet has confirmed the replacement.")
		if err != nil {
			return err
		}
		return s.Write(file, []byte(text), 0o600)
	}

	text, err := program.ReadRawFile(file, sheet.MaxBytes)
	if errors.Is(err, fs.ErrNotExist) {
		if err := program.NewFile.CheckSafeToWrite(file); err != nil {
			return nil, errtag.Usagef("--new-sheet: %w", err)
		}
		return next, nil
	}
	if err != nil {
		return nil, errtag.Usagef("--new-sheet: %w", err)
	}

	saved, err := sheet.Parse(text)
	if err != nil {
		return nil, errtag.Usagef("--new-sheet %s exists, and is never written over. It is not a whole recovery sheet (%v): "+
			"correct it, or name another file", file, err)
	}
	next.Saved = &saved
	return next, nil
}

// warnIfUnconfirmed warns the holder, if the command has failed, that the new recovery sheet (next, if any) may not work yet.
func warnIfUnconfirmed(opts *walletRecoverOptions, next *holder.PendingRecoverySheet, err error) {
	if err == nil || next == nil || !next.IsUnconfirmed() {
		return
	}

	state := "may not work yet"
	if _, unknown := errors.AsType[cli.UnknownOutcomeError](err); !unknown && errors.Is(err, registry.Quota) {
		state = "does not work yet"
	}
	keep := "both sheets"
	if opts.lostSheet {
		keep = "the file"
	}
	opts.session.Say("WARNING: the new sheet in %s %s. Keep %s, and repeat the command until it succeeds", next.File, state, keep)
}

// sayHowToKeep tells the holder what to do with the old and the new recovery sheet after a replacement.
func sayHowToKeep(s *program.Session, done *holder.SheetReplacement) {
	s.Say("print the new sheet, %s, and then delete that file: whoever has it can take over the passport", done.File)
	s.Say("if you have the old sheet, mark it as replaced, and keep it: a registry that is restored from a backup may know only that one")
}

func replaceLostSheet(ctx context.Context, opts *walletRecoverOptions, dev *holder.Device) error {
	done, err := dev.ReplaceLostSheet(ctx, opts.claim.NewSheet)
	if err != nil {
		return err
	}
	sayHowToKeep(opts.session, done)

	result := struct {
		ID       registry.ID              `json:"id"`
		NewSheet *holder.SheetReplacement `json:"newSheet"`
	}{dev.Owner.Passport, done}
	return opts.session.PrintIdentifier(result, "passport", string(result.ID))
}
