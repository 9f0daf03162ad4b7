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
	var rotate []string
	c := &cobra.Command{
		Use:   "recover --key FILE [--undo OPERATION] [--rotation KEY,…] DID",
		Short: "undo what weaker keys did in the last 72 hours",
		Long: `Takes an operation off, and all that came after it, and puts the record back that was in
force before. --key must stand, in the rotation of that record, before the keys that signed
what is taken off. Without --undo, the only operation that can be undone is; if there are
several, they are listed and you choose the first that is wrong.

If a key was stolen, name new ones with --rotation: else the thief's key is back too.`,
		Example: `  dcann passport recover --key safe.pem --rotation safe.pem,new.pem did:dcann:xz:b…
  dcann passport recover --key safe.pem --undo b… did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
		RunE: func(c *cobra.Command, args []string) error {
			return a.takeBack(c.Context(), args[0], keyFile, registry.OpID(undo), rotate)
		},
	}
	f := c.Flags()
	f.StringVar(&keyFile, "key", "", keyHelp+", stronger than the signers of what is undone")
	f.StringVar(&undo, "undo", "", "the first operation to take off (see dcann passport history)")
	f.StringSliceVar(&rotate, "rotation", nil, "new "+rotationHelp+" (default: as before)")
	cli.Required(c, "key")
	return c
}

func (a *app) takeBack(ctx context.Context, arg, keyFile string, undo registry.OpID, rotate []string) error {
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
		a.explainRecovery(history, d)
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
