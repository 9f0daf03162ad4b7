package holdercmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// HolderFlags adds the flags of commands that reach her vaults. With asks, the command may ask a question.
func HolderFlags(s *cli.Session, c *cobra.Command, asks bool) {
	s.Zone.Add(c.Flags())
	c.Flags().BoolVar(&s.AllowPrivate, "allow-private", false,
		"reach a vault at a private or loopback address, such as your own (DCANN_ALLOW_PRIVATE)")
	if asks {
		c.Flags().BoolVarP(&s.Yes, "yes", "y", false, "do not ask: needed without a terminal")
	}
}

// holding completes a command that acts for the wallet's passport.
func holding(s *cli.Session, c *cobra.Command, asks bool, run func(context.Context, *holder.Holder, []string) error) *cobra.Command {
	HolderFlags(s, c, asks)
	c.RunE = func(c *cobra.Command, args []string) error {
		return withHolder(c.Context(), s, func(h *holder.Holder) error {
			if err := h.Open(c.Context()); err != nil {
				return err
			}
			return run(c.Context(), h, args)
		})
	}
	return c
}

func withHolder(ctx context.Context, s *cli.Session, run func(*holder.Holder) error) (err error) {
	if s.Wallet == "" {
		return cli.ErrNoWallet
	}
	if f := s.Command.Flags().Lookup("allow-private"); f != nil {
		if err := s.FromEnv(f); err != nil {
			return err
		}
	}
	h := &holder.Holder{Wallet: signing.Wallet(s), Send: func(ctx context.Context, key jws.PrivateKey, about registry.ID, next func() (*wallet.Draft, error), taken func(registry.ID) error) error {
		return send(ctx, s, key, about, next, taken)
	}, ReadKey: s.Keyring().ReadKey, Patience: s.Timeout, StallLimit: s.Timeout}
	if s.Timeout == cli.DefaultTimeout { // a gate may need longer to store a large file
		h.StallLimit = time.Minute
	}
	h.Confirm = func(lines []string, question string) (bool, error) { return signing.Confirm(ctx, s, lines, question) }
	h.Attended = s.Yes || s.Interactive()
	h.Preview = func(e holder.Effects) error { return signing.Approve(ctx, s, e) }
	h.Transport = func(provider registry.ID) (http.RoundTripper, error) {
		return s.Network().GateTransport(h.Owner.Passport, provider, s.AllowPrivate)
	}
	if h.Owner, err = holder.ReadOwner(s.Wallet); err != nil {
		return cli.ConfigError(err)
	}
	signing.UseRegistryOf(s, h.Owner)
	h.Owner.Registry = s.Registry
	if h.Client, err = s.Network().ClientThatReads(wire.Linearizable); err != nil {
		return err
	}
	defer h.Client.Close()
	if err = run(h); err != nil && ctx.Err() != nil {
		return registry.Errorf(registry.Unavailable, "interrupted: type the same command again to go on")
	}
	if _, told := errors.AsType[cli.Unanswered](err); !told && (vault.Temporary(err) || errors.Is(err, registry.Unavailable)) {
		return fmt.Errorf("%w (it is safe to type the same command again)", err)
	}
	if errors.Is(err, vault.InvitationNeeded) {
		return fmt.Errorf("%w, and give it with --invitation", err)
	}
	if errors.Is(err, vault.Invalid) {
		return cli.Usage(err)
	}
	return cli.ConfigError(err)
}

// send is holder.Holder.Send. A command finishes what the same command has left, whatever its flags were: the holder
// looks at the record afterwards.
func send(ctx context.Context, s *cli.Session, key jws.PrivateKey, about registry.ID, next func() (*wallet.Draft, error),
	taken func(registry.ID) error) error {
	sign := func(_ context.Context, at signing.Context) (wallet.Letter, error) {
		d, err := next()
		if err != nil {
			return wallet.Letter{}, err
		}
		return at.Sign(d)
	}
	e := signing.Submission{Key: cli.Signer{PrivateKey: key, Kept: true}, About: about, Sign: sign, Same: s.Command.CommandPath()}
	l, _, err := signing.Write(ctx, s, e)
	if err == nil {
		err = taken(l.ID)
	}
	signing.CloseOutbox(s, err == nil)
	return err
}
