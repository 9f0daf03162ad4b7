package passportcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/jws"
)

func NewSignCommand(s *cli.Session) *cobra.Command {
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
	c.Flags().StringVar(&keyFile, "key", "", signing.KeyHelp)
	c.Flags().StringVar(&out, "out", "", "new `file` for the signed operation (default: standard output)")
	c.Flags().DurationVar(&later, "send-in", 0, "how long it takes until you can send it")
	c.RunE = func(c *cobra.Command, args []string) error {
		if later < 0 {
			return cli.Usagef("--send-in is %v: expected 0 or more", later)
		}
		if err := cli.CheckNewFile(out); err != nil {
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
		key, err := s.Keyring().Key(keyFile)
		if err != nil {
			return err
		}
		return signOffline(c.Context(), s, u, key.PrivateKey, later, out)
	}
	cli.Required(c, "key")
	return signing.WithYes(s, c)
}

func signOffline(ctx context.Context, s *cli.Session, u holder.Unsigned, key jws.PrivateKey, later time.Duration, out string) error {
	if _, err := u.Sign(key, s.Now().Add(later)); err != nil { // before she is asked
		return err
	}
	s.Say("%s, operation %d (%s)", u.Draft.ID, u.Draft.Seq, u.Draft.Act)
	effects := u.Inventory.Would(u.Draft.Content)
	if err := signing.Approve(ctx, s, effects); err != nil {
		return err
	}
	if !effects.Loses() { // the file comes from a machine that is trusted less, so even a new key needs her yes
		if err := signing.Agree(ctx, s, "Do you want that?"); err != nil {
			return err
		}
	}
	op, err := u.Sign(key, s.Now().Add(later))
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
	s.Say("signed. Send it between %s and %s: dcann submit %s", from.Format(time.RFC3339), until.Format(time.RFC3339),
		cmp.Or(out, "FILE"))
	return s.Show(v, func(w io.Writer) {
		if out == "" {
			fmt.Fprintln(w, v.Operation)
		}
	})
}

// sendingTime returns when a registry with this policy takes an operation.
func sendingTime(op *registry.Operation, p registry.Policy) (from, until time.Time) {
	return time.Unix(op.Iat-p.MaxClockSkew, 0).UTC(), time.Unix(op.Iat+p.MaxClockSkew, 0).UTC()
}
