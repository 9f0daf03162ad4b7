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

// openOutbox opens the outbox of a submission, and waits while another process uses it. Each key has one outbox per
// record that it changes, and one per command that creates a record. The outbox is nil, after a warning, if no
// default directory can hold it.
//
// If the outbox holds the object of another command, openOutbox returns an error. The user must finish or
// give up that command first, because the state of the record is unknown until then.
func openOutbox(ctx context.Context, s *program.Session, sub Submission) (*wallet.Outbox, error) {
	sum := sha256.Sum256([]byte(string(sub.Key.Public().Multikey()) + "\n" + cmp.Or(string(sub.About), sub.Same)))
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

	if l, full := b.Letter(); full && l.Same != sub.Same {
		unfinished := errtag.Usagef("an earlier command about %s is not finished.\n%s", l.ID, cli.Outcome(l, b.Path()))
		return nil, errors.Join(unfinished, b.Close())
	}
	return b, nil
}

// findOutbox opens the outbox with this name. It is in the directory of --outbox if that is given. Otherwise it
// is beside the key's file, or in the wallet directory if the key is kept there or its directory is read-only.
func findOutbox(ctx context.Context, s *program.Session, key keyring.Signer, name string) (*wallet.Outbox, error) {
	open := func(path string) (*wallet.Outbox, error) {
		return wallet.OpenOutbox(ctx, path, func() { s.Say("waiting for another dcann, which is using %s", path) })
	}

	if s.OutboxDir != "" {
		return open(filepath.Join(s.OutboxDir, name))
	}
	if !key.Kept {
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

// CloseOutbox closes the outbox that Write opened, if any. done is true if the command has shown its result.
// CloseOutbox then also deletes the signed object.
func CloseOutbox(s *program.Session, done bool) {
	if s.Outbox == nil {
		return
	}
	if done {
		s.Outbox.Empty()
	}
	if err := s.Outbox.Close(); err != nil {
		s.Say("%v: delete that outbox file, or repeating the command will treat this change as still unsent", err)
	}
	s.Outbox = nil
}
