package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// errPrepared is how operate says that it has written the file of --unsigned, and sent nothing.
var errPrepared = errors.New("the change is prepared")

// signing gives --yes and --unsigned to a command that calls operate.
func (a *app) signing(c *cobra.Command) *cobra.Command {
	c.Flags().StringVar(&a.unsigned, "unsigned", "", "instead of --key: write the change to this new `file`, for dcann sign")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !c.Flags().Changed("unsigned") {
			return run(c, args)
		}
		key := c.Flags().Lookup("key")
		if key.Changed || a.unsigned == "" {
			return cli.Usagef("expected either --key, or --unsigned with the name of a new file: dcann sign takes the key then")
		}
		if err := checkNewFile(a.unsigned); err != nil {
			return cli.Usagef("--unsigned: %w", err)
		}
		if o, err := holder.ReadOwner(a.Wallet); err == nil && len(args) > 0 && input.Token(args[0]) == string(o.Passport) {
			a.useRegistryOf(o)
		}
		key.Changed = true
		if err := run(c, args); !errors.Is(err, errPrepared) {
			return err
		}
		return a.Did(map[string]string{"file": a.unsigned},
			"nothing is changed yet. On the machine with the key: dcann sign --key FILE --out signed.txt %s", a.unsigned)
	}
	return a.asking(c)
}

// prepare is operate for --unsigned.
func (a *app) prepare(ctx context.Context, id registry.ID, next makeNext) error {
	c, err := a.Network().ClientThatReads(wire.Linearizable)
	if err != nil {
		return err
	}
	defer c.Close()
	history, err := a.wallet().History(ctx, c, id)
	if err != nil {
		return err
	}
	at := desk{Client: c, iat: a.Clock(), inventory: a.inventory(ctx, c, history)}
	if at.key, err = jws.GenerateKey(jws.Ed25519); err != nil {
		return err
	}
	if err := a.fetchGranted(ctx, c, at.inventory, ""); err != nil {
		return err
	}
	d, err := next(ctx, at, history)
	if err != nil {
		return err
	}
	draft, err := at.sign(d)
	if err != nil {
		return err
	}
	for _, text := range at.inventory.Would(d.Content).Texts() {
		a.Say("to be signed: %s", text)
	}
	return cmp.Or(holder.WriteUnsigned(ctx, a.unsigned, c, at.inventory, draft), errPrepared)
}

func newSignCommand(a *app) *cobra.Command {
	var keyFile, out string
	var later time.Duration
	c := &cobra.Command{
		Use:   "sign --key FILE [--out FILE] UNSIGNED",
		Short: "sign a prepared change with a key in a safe, without a network",
		Long: `Signs the change that a command with --unsigned has written. It verifies the history in that
file, says in words what the change does to it, and asks a terminal. It needs no network. Take
the result to a machine that has one, and send it with dcann submit.

A registry takes a signature only near the time that it carries, by default within 10 minutes.
If you need longer for the way, say how long with --send-in. This machine's clock must be right.`,
		Example: `  dcann passport rotate --unsigned change.json --rotation z6Mk…,new.pem did:dcann:xz:b…
  dcann sign --key safe.pem --send-in 30m --out signed.txt change.json
  dcann submit signed.txt`,
		Args: cli.Exactly("UNSIGNED"),
	}
	c.Flags().StringVar(&keyFile, "key", "", keyHelp)
	c.Flags().StringVar(&out, "out", "", "new `file` for the signed operation (default: standard output)")
	c.Flags().DurationVar(&later, "send-in", 0, "how long it takes until you can send it")
	c.RunE = func(c *cobra.Command, args []string) error {
		if later < 0 {
			return cli.Usagef("--send-in is %v: expected 0 or more", later)
		}
		if err := checkNewFile(out); err != nil {
			return cli.Usagef("--out: %w", err)
		}
		text, err := cli.ReadText(args[0], holder.MaxUnsigned)
		if err != nil {
			return err
		}
		u, err := holder.ParseUnsigned(args[0], text)
		if err != nil {
			return cli.ConfigError(err)
		}
		key, err := a.Key(keyFile)
		if err != nil {
			return err
		}
		return a.signOffline(c.Context(), u, key.PrivateKey, later, out)
	}
	cli.Required(c, "key")
	return a.asking(c)
}

func (a *app) signOffline(ctx context.Context, u holder.Unsigned, key jws.PrivateKey, later time.Duration, out string) error {
	if _, err := u.Sign(key, a.Now().Add(later)); err != nil { // before she is asked
		return err
	}
	a.Say("%s, operation %d (%s)", u.Draft.ID, u.Draft.Seq, u.Draft.Act)
	effects := u.Inventory.Would(u.Draft.Content)
	if err := a.approve(ctx, effects); err != nil {
		return err
	}
	if !effects.Loses() { // the file comes from a machine that is trusted less, so even a new key needs her yes
		if err := a.agree(ctx, "Do you want that?"); err != nil {
			return err
		}
	}
	op, err := u.Sign(key, a.Now().Add(later))
	if err != nil {
		return err
	}
	from, until := sendingTime(op, u.Policy)
	v := struct {
		ID        registry.ID   `json:"id"`
		Op        registry.OpID `json:"op"`
		Operation string        `json:"operation"`
		From      time.Time     `json:"from"`
		Until     time.Time     `json:"until"`
	}{op.ID, op.Name, string(op.Bytes()), from, until}
	if out != "" {
		if err := durable.Create(out, append(op.Bytes(), '\n'), 0o600); err != nil {
			return err
		}
	}
	a.Say("signed. Send it between %s and %s: dcann submit %s", from.Format(time.RFC3339), until.Format(time.RFC3339),
		cmp.Or(out, "FILE"))
	return a.Show(v, func(w io.Writer) {
		if out == "" {
			fmt.Fprintln(w, v.Operation)
		}
	})
}

// sendingTime returns when a registry with this policy takes an operation.
func sendingTime(op *registry.Operation, p registry.Policy) (from, until time.Time) {
	return time.Unix(op.Iat-p.MaxClockSkew, 0).UTC(), time.Unix(op.Iat+p.MaxClockSkew, 0).UTC()
}
