package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/wallet"
)

// openOutbox opens the outbox of e, and waits while another process uses it. Each key has one outbox per
// record that it changes, and one per command that creates a record.
//
// If the outbox holds the object of another command, openOutbox returns an error. The user must finish or
// give up that command first, because the state of the record is unknown until then.
func (a *app) openOutbox(ctx context.Context, e errand) error {
	if a.same = e.same; a.same == "" {
		a.same = a.sameCommand(a.command)
	}
	about := string(e.about)
	if about == "" {
		about = a.same
	}
	sum := sha256.Sum256([]byte(string(e.key.Public().Multikey()) + "\n" + about))
	b, err := a.findOutbox(ctx, e.key, fmt.Sprintf("%x.outbox", sum[:6]))
	switch {
	case err != nil && ctx.Err() != nil:
		return ctx.Err()
	case err != nil && a.outboxDir != "":
		return cli.Usagef("keep what is signed until it is answered: %w: name another directory with --outbox", err)
	case err != nil:
		a.Say("WARNING: what is signed cannot be kept until it is answered (%v). If no answer comes, look at the record "+
			"before you type this again. Next time, name a directory with --outbox", err)
		return nil
	}
	if l, full := b.Letter(); full && l.Same != a.same {
		return errors.Join(cli.Usagef("an earlier command about %s is not finished.\n%s", l.ID, outcome(l, b.Path())), b.Close())
	}
	a.outbox = b
	return nil
}

// findOutbox opens the outbox with this name. It is in the directory of --outbox if that is given. Otherwise it
// is beside the key's file, or in the wallet directory if the key is kept there or its directory is read-only.
func (a *app) findOutbox(ctx context.Context, key cli.Signer, name string) (*wallet.Outbox, error) {
	open := func(path string) (*wallet.Outbox, error) {
		return wallet.OpenOutbox(ctx, path, func() { a.Say("waiting for another dcann, which is using %s", path) })
	}
	if a.outboxDir != "" {
		return open(filepath.Join(a.outboxDir, name))
	}
	if !key.Kept {
		if b, err := open(key.File + "." + name); err == nil || ctx.Err() != nil || a.Wallet == "" {
			return b, err
		}
	}
	dir, err := a.Wallet.Outbox()
	if err != nil {
		return nil, err
	}
	return open(filepath.Join(dir, name))
}

// unanswered is the error of a write whose outcome is unknown: the registry may have taken it.
type unanswered struct {
	cause  error
	outbox *wallet.Outbox // nil if the object is kept nowhere
	letter wallet.Letter
}

func (u unanswered) Unwrap() error { return u.cause }

func (u unanswered) Error() string {
	if u.outbox == nil {
		return fmt.Sprintf("%v\nIt may have taken effect, as %s of %s: look before you type it again.", u.cause, u.letter.Op,
			u.letter.ID)
	}
	return fmt.Sprintf("%v\n%s", u.cause, outcome(u.letter, u.outbox.Path()))
}

// outcome says how to find out what became of l, which the outbox at path holds.
func outcome(l wallet.Letter, path string) string {
	look := ""
	if !l.IsStatement() {
		look = fmt.Sprintf(": if so, dcann passport history %s shows %s", l.ID, l.Op)
	}
	return fmt.Sprintf(`It may have taken effect%s.
What was signed is kept in %s: delete that file to give it up, which undoes nothing.
To finish, type it again; nothing is done twice:
  %s`, look, path, l.Command)
}

// closeOutbox closes the outbox that write opened. done is true if the command has shown its result.
// closeOutbox then also deletes the signed object.
func (a *app) closeOutbox(done bool) {
	if a.outbox == nil {
		return
	}
	if done {
		a.outbox.Empty()
	}
	if err := a.outbox.Close(); err != nil {
		a.Say("%v: delete the file, or the same command will find what this one sent", err)
	}
	a.outbox = nil
}
