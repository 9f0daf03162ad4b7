package signing

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// errPrepared is how operate says that it has written the file of --unsigned, and sent nothing.
var errPrepared = errors.New("the change is prepared")

// WithUnsigned gives --yes and --unsigned to a command that calls operate.
func WithUnsigned(s *cli.Session, c *cobra.Command) *cobra.Command {
	c.Flags().StringVar(&s.Unsigned, "unsigned", "", "instead of --key: write the change to this new `file`, for dcann sign")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !c.Flags().Changed("unsigned") {
			return run(c, args)
		}
		key := c.Flags().Lookup("key")
		if key.Changed || s.Unsigned == "" {
			return cli.Usagef("expected either --key, or --unsigned with the name of a new file: dcann sign takes the key then")
		}
		if err := cli.CheckNewFile(s.Unsigned); err != nil {
			return cli.Usagef("--unsigned: %w", err)
		}
		if o, err := holder.ReadOwner(s.Wallet); err == nil && len(args) > 0 && input.Token(args[0]) == string(o.Passport) {
			UseRegistryOf(s, o)
		}
		key.Changed = true
		if err := run(c, args); !errors.Is(err, errPrepared) {
			return err
		}
		return s.Did(map[string]string{"file": s.Unsigned},
			"nothing is changed yet. On the machine with the key: dcann sign --key FILE --out signed.txt %s", s.Unsigned)
	}
	return WithYes(s, c)
}

// prepare is operate for --unsigned.
func prepare(ctx context.Context, s *cli.Session, id registry.ID, next MakeNext) error {
	c, err := s.Network().ClientThatReads(wire.Linearizable)
	if err != nil {
		return err
	}
	defer c.Close()
	history, err := Wallet(s).History(ctx, c, id)
	if err != nil {
		return err
	}
	at := Context{Client: c, IssuedAt: s.Clock(), Inventory: Inventory(ctx, s, c, history)}
	if at.Key, err = jws.GenerateKey(jws.Ed25519); err != nil {
		return err
	}
	if err := FetchGranted(ctx, s, c, at.Inventory, ""); err != nil {
		return err
	}
	d, err := next(ctx, at, history)
	if err != nil {
		return err
	}
	draft, err := at.Sign(d)
	if err != nil {
		return err
	}
	for _, text := range at.Inventory.Would(d.Content).Texts() {
		s.Say("to be signed: %s", text)
	}
	return cmp.Or(holder.WriteUnsigned(ctx, s.Unsigned, c, at.Inventory, draft), errPrepared)
}
