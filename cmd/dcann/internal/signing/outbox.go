package signing

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/wallet"
)

// sameCommand returns a hash that is equal for equal commands: the same command, arguments and flags, apart
// from the flags that all commands share. For a key file the key itself counts. If a file holds another key
// now, the command is another one.
func sameCommand(s *cli.Session, c *cobra.Command) string {
	h := sha256.New()
	fmt.Fprintf(h, "%s %q\n", c.CommandPath(), c.Flags().Args())
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Changed || f.Name == "yes" {
			return
		}
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = slices.Clone(list.GetSlice())
		}
		for i, value := range values {
			if f.Name == "rotation" || strings.HasSuffix(f.Name, "key") {
				values[i] = keyNamed(s, value)
			}
		}
		fmt.Fprintf(h, "%s %q\n", f.Name, values)
	})
	return fmt.Sprintf("%x", h.Sum(nil)[:16])
}

// keyNamed returns value, [ID=]FILE, with the public key in place of the file's name. If FILE is a pipe or
// holds no key, it returns value unchanged.
func keyNamed(s *cli.Session, value string) string {
	id, file, named := strings.Cut(value, "=")
	if !named {
		id, file = "", value
	}
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return value // a pipe cannot be read twice
	}
	public, _, err := s.Keyring().PublicKey(file)
	if err != nil {
		return value
	}
	return id + "=" + string(public)
}

// openOutbox opens the outbox of e, and waits while another process uses it. Each key has one outbox per
// record that it changes, and one per command that creates a record.
//
// If the outbox holds the object of another command, openOutbox returns an error. The user must finish or
// give up that command first, because the state of the record is unknown until then.
func openOutbox(ctx context.Context, s *cli.Session, e Submission) error {
	if s.Same = e.Same; s.Same == "" {
		s.Same = sameCommand(s, s.Command)
	}
	about := string(e.About)
	if about == "" {
		about = s.Same
	}
	sum := sha256.Sum256([]byte(string(e.Key.Public().Multikey()) + "\n" + about))
	b, err := findOutbox(ctx, s, e.Key, fmt.Sprintf("%x.outbox", sum[:6]))
	switch {
	case err != nil && ctx.Err() != nil:
		return ctx.Err()
	case err != nil && s.OutboxDir != "":
		return cli.Usagef("keep what is signed until it is answered: %w: name another directory with --outbox", err)
	case err != nil:
		s.Say("WARNING: what is signed cannot be kept until it is answered (%v). If no answer comes, look at the record "+
			"before you type this again. Next time, name a directory with --outbox", err)
		return nil
	}
	if l, full := b.Letter(); full && l.Same != s.Same {
		return errors.Join(cli.Usagef("an earlier command about %s is not finished.\n%s", l.ID, cli.Outcome(l, b.Path())), b.Close())
	}
	s.Outbox = b
	return nil
}

// findOutbox opens the outbox with this name. It is in the directory of --outbox if that is given. Otherwise it
// is beside the key's file, or in the wallet directory if the key is kept there or its directory is read-only.
func findOutbox(ctx context.Context, s *cli.Session, key cli.Signer, name string) (*wallet.Outbox, error) {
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

// CloseOutbox closes the outbox that write opened. done is true if the command has shown its result.
// closeOutbox then also deletes the signed object.
func CloseOutbox(s *cli.Session, done bool) {
	if s.Outbox == nil {
		return
	}
	if done {
		s.Outbox.Empty()
	}
	if err := s.Outbox.Close(); err != nil {
		s.Say("%v: delete the file, or the same command will find what this one sent", err)
	}
	s.Outbox = nil
}
