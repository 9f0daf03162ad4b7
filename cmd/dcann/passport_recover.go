package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

func newPassportRecoverCommand(a *app) *cobra.Command {
	var keyFile, undo string
	var rotate, remove, grant, auth []string
	c := &cobra.Command{
		Use:   "recover --key FILE [--undo OPERATION] [--rotation KEY,…] DID",
		Short: "undo what weaker keys did in the last 72 hours",
		Long: `Takes an operation off, and all that came after it, and puts the record back that was in
force before. --key must stand, in the rotation of that record, before the keys that signed
what is taken off. Without --undo, the only operation that can be undone is; if there are
several, they are listed and you choose the first that is wrong.

If a key was stolen, name new ones with --rotation: else the thief's key is back too.
If a device was stolen, also take its listed keys off with --remove: the grants that they have
signed stop. The command says which listed keys stay.`,
		Example: `  dcann passport recover --key safe.pem --rotation safe.pem,new.pem did:dcann:xz:b…
  dcann passport recover --key safe.pem --rotation safe.pem --remove grant-1 --grant-key new.pem did:dcann:xz:b…
  dcann passport recover --key safe.pem --undo b… did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
		RunE: func(c *cobra.Command, args []string) error {
			listed := keyEdit{remove: remove, add: []addition{{registry.UseGrant, grant}, {registry.UseAuth, auth}}}
			return a.takeBack(c.Context(), args[0], keyFile, registry.OpID(undo), rotate, listed)
		},
	}
	f := c.Flags()
	f.StringVar(&keyFile, "key", "", keyHelp+", stronger than the signers of what is undone")
	f.StringVar(&undo, "undo", "", "the first operation to take off (see dcann passport history)")
	f.StringSliceVar(&rotate, "rotation", nil, "new "+rotationHelp+" (default: as before)")
	f.StringSliceVar(&remove, "remove", nil, "ids of listed keys to take off the record that comes back")
	f.StringSliceVar(&grant, "grant-key", nil, "keys to list for signing permissions: [ID=]FILE or [ID=]MULTIKEY")
	f.StringSliceVar(&auth, "auth-key", nil, "keys to list for proving who asks: [ID=]FILE or [ID=]MULTIKEY")
	cli.Required(c, "key")
	return c
}

func (a *app) takeBack(ctx context.Context, arg, keyFile string, undo registry.OpID, rotate []string, listed keyEdit) error {
	keys, _, err := a.Rotation(rotate)
	if err != nil {
		return err
	}
	_, result, err := a.operate(ctx, arg, keyFile, func(_ context.Context, at desk, history *registry.Replay) (*wallet.Draft, error) {
		if undo == "" {
			if undo, err = onlyUndoable(history, at.key, a.Now()); err != nil {
				return nil, err
			}
		}
		d, err := wallet.Recover(history, undo)
		if err != nil {
			return nil, cli.Usage(err)
		}
		if keys != nil {
			d.Record.Rotation = keys
		}
		before := slices.Clone(d.Record.Keys)
		if err := a.editKeys(d.Record, listed); err != nil {
			return nil, cli.ConfigError(err)
		}
		a.explainRecovery(history, d)
		a.sayWhichStay(before, d.Record)
		return d, nil
	})
	if err != nil {
		return err
	}
	return a.changed(result)
}

// onlyUndoable returns the only operation that key can undo. If there are several, the user must choose.
func onlyUndoable(history *registry.Replay, key jws.PrivateKey, now time.Time) (registry.OpID, error) {
	able, err := wallet.Undoable(history, key, now)
	switch {
	case err != nil:
		return "", err
	case len(able) == 0:
		return "", registry.Errorf(registry.Forbidden, "there is nothing in the last %v that %s can undo: it must stand in the rotation before the key that signed the change", history.Window(), key.Public())
	case len(able) > 1:
		return "", cli.Usagef("several operations can be undone; choose the first that is wrong with --undo, it takes off those after it too:\n%s", list(able))
	}
	return able[0].Op, nil
}

func list(able []registry.Standing) string {
	var lines []string
	for _, s := range able {
		lines = append(lines, fmt.Sprintf("  %s  %s  %-10s by %s", s.Op, s.Time.Time().Format(time.RFC3339), s.Act, s.Signer))
	}
	return strings.Join(lines, "\n")
}

// sayWhichStay names the keys of before that r still lists, and that may still sign.
func (a *app) sayWhichStay(before []registry.Key, r *registry.Record) {
	var ids []string
	for _, k := range r.Keys {
		if k.Retired == nil && slices.ContainsFunc(before, func(b registry.Key) bool { return b.Key == k.Key }) {
			ids = append(ids, k.ID)
		}
	}
	if ids == nil {
		return
	}
	command := "dcann passport update"
	if r.Kind == registry.Organisation {
		command = "dcann org update"
	}
	a.Say("these keys stay listed: %s. If the thief has one, take it off: %s --remove ID", strings.Join(ids, ", "), command)
}

// explainRecovery lists the operations that will be undone. It warns if a key that signed one stays in the
// rotation.
func (a *app) explainRecovery(history *registry.Replay, d *wallet.Draft) {
	stack := history.Lineage().Stack
	at := slices.IndexFunc(stack, func(s registry.Standing) bool { return s.Op == d.Undo })
	for _, s := range stack[at:] {
		a.Say("to be taken off: the %s of %s, signed by %s", s.Act, s.Time.Time().Format(time.RFC3339), s.Signer)
		if slices.Contains(d.Record.Rotation, s.Signer) {
			a.Say("  note: that key stays in the rotation; if it was stolen, recover with --rotation and without it")
		}
	}
}
