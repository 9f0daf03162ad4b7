package signing

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/registry/wallet"
)

// openOutbox opens the outbox for a submission, and waits while another process uses it. A key has a separate outbox for each
// record that the key changes. It also has one for each command that creates a record. If no default directory can hold the
// outbox, openOutbox prints a warning and returns nil.
//
// If the outbox holds another command's signed object, openOutbox returns an error. The user must finish or abandon that command
// first, because the record's state is unknown until then.
func openOutbox(ctx context.Context, s *program.Session, sub Submission) (*wallet.Outbox, error) {
	sum := sha256.Sum256([]byte(string(sub.Key.Public().Multikey()) + "\n" + cmp.Or(string(sub.RecordID), sub.RerunKey)))
	b, err := findOutbox(ctx, s, sub.Key, fmt.Sprintf("%x.outbox", sum[:6]))
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil && s.OutboxDir != "":
		return nil, errtag.Usagef("cannot save the signed change for retries: %w: name another directory with --outbox", err)
	case err != nil:
		s.Say("WARNING: the signed change cannot be saved for retries (%v). If no answer comes, "+
			"check the record before you run this again. Next time, name a directory with --outbox", err)
		return nil, nil
	}

	if l, full := b.Letter(); full && l.Same != sub.RerunKey {
		unfinished := errtag.Usagef("an earlier command about %s is not finished.\n%s", l.ID, cli.UnknownOutcomeAdvice(l, b.Path()))
		return nil, errors.Join(unfinished, b.Close())
	}
	return b, nil
}

// findOutbox opens the named outbox, in the --outbox directory if that flag is set. By default the outbox is next to the key
// file. It is in the wallet directory instead if the key is stored there, or if the key file's directory is read-only.
func findOutbox(ctx context.Context, s *program.Session, key keyring.Signer, name string) (*wallet.Outbox, error) {
	open := func(path string) (*wallet.Outbox, error) {
		return wallet.OpenOutbox(ctx, path, func() { s.Say("waiting for another dcann, which is using %s", path) })
	}

	if s.OutboxDir != "" {
		return open(filepath.Join(s.OutboxDir, name))
	}
	if !key.InWallet {
		if b, err := open(key.File + "." + name); err == nil || ctx.Err() != nil || s.Wallet == "" {
			return b, err
		}
	}
	dir, err := s.Wallet.Outbox()
	if err != nil {
		return nil, err
	}
	return open(filepath.Join(dir, name))
}

// CloseOutbox closes the outbox that SignAndSubmit opened, if any. Pass deleteSignedObject=true once the command has printed
// its result.
func CloseOutbox(s *program.Session, deleteSignedObject bool) {
	if s.Outbox == nil {
		return
	}
	if deleteSignedObject {
		s.Outbox.Empty()
	}
	if err := s.Outbox.Close(); err != nil {
		s.Say("%v: delete that outbox file, or repeating the command will treat this change as still unsent", err)
	}
	s.Outbox = nil
}
