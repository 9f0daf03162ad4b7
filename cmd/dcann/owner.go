package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// What a command takes from the wallet of dcann wallet init if it is left out.
type ownDefaults int

const (
	ownDID ownDefaults = 1 << iota
	ownKey
)

// own lets a command about a passport do without its DID, its --key, or both.
func (a *app) own(defaults ownDefaults, c *cobra.Command) *cobra.Command {
	if defaults&ownDID != 0 {
		c.Use = strings.TrimSuffix(c.Use, "DID") + "[DID]"
		c.Args = cli.AtMost("DID")
	}
	if defaults&ownKey != 0 {
		c.Use = strings.Replace(c.Use, "--key FILE", "[--key FILE]", 1)
		c.Flags().Lookup("key").Usage += " (default: that of dcann wallet init)"
	}
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		keyless := defaults&ownKey != 0 && !c.Flags().Changed("key")
		if len(args) > 0 && !keyless {
			return run(c, args)
		}
		o, err := holder.ReadOwner(a.Wallet)
		switch {
		case err != nil:
			return cli.ConfigError(err)
		case len(args) == 0 && !o.Ready():
			return cli.Usagef("%s expects DID, since your wallet has no passport: see %[1]s --help, or dcann wallet init",
				c.CommandPath())
		case len(args) == 0:
			args = []string{string(o.Passport)}
		case !o.Ready() || args[0] != string(o.Passport):
			return run(c, args)
		}
		if a.useRegistryOf(o); keyless {
			a.ownKey, _ = a.Wallet.KeyFile(o.Keys.Rotation)
			if err := c.Flags().Set("key", a.ownKey); err != nil {
				return err
			}
		}
		return run(c, args)
	}
	return c
}

// Key is cli.Keyring.Key. The key that own has filled in counts as one of the wallet directory.
func (a *app) Key(name string) (cli.Signer, error) {
	key, err := a.Session.Keyring().Key(name)
	key.Kept = key.Kept || name == a.ownKey
	return key, err
}

func (a *app) useRegistryOf(o holder.Owner) {
	if !a.command.Flags().Changed("registry") && o.Registry != "" {
		a.Registry = o.Registry
	}
}

// holderFlags adds the flags of commands that reach her vaults. With asks, the command may ask a question.
func (a *app) holderFlags(c *cobra.Command, asks bool) {
	a.zone.Add(c.Flags())
	c.Flags().BoolVar(&a.allowPrivate, "allow-private", false,
		"reach a vault at a private or loopback address, such as your own (DCANN_ALLOW_PRIVATE)")
	if asks {
		c.Flags().BoolVarP(&a.yes, "yes", "y", false, "do not ask: needed without a terminal")
	}
}

// holding completes a command that acts for the wallet's passport.
func (a *app) holding(c *cobra.Command, asks bool, run func(context.Context, *holder.Holder, []string) error) *cobra.Command {
	a.holderFlags(c, asks)
	c.RunE = func(c *cobra.Command, args []string) error {
		return a.withHolder(c.Context(), func(h *holder.Holder) error {
			if err := h.Open(c.Context()); err != nil {
				return err
			}
			return run(c.Context(), h, args)
		})
	}
	return c
}

func (a *app) withHolder(ctx context.Context, run func(*holder.Holder) error) (err error) {
	if a.Wallet == "" {
		return errNoWallet
	}
	if f := a.command.Flags().Lookup("allow-private"); f != nil {
		if err := a.FromEnv(f); err != nil {
			return err
		}
	}
	h := &holder.Holder{Wallet: a.wallet(), Send: a.send, ReadKey: a.Keyring().ReadKey, Patience: a.Timeout, StallLimit: a.Timeout}
	if a.Timeout == defaultTimeout { // a gate may need longer to store a large file
		h.StallLimit = time.Minute
	}
	h.Confirm = func(lines []string, question string) (bool, error) { return a.confirm(ctx, lines, question) }
	h.Attended = a.yes || a.Interactive()
	h.Preview = func(e holder.Effects) error { return a.approve(ctx, e) }
	h.Transport = func(provider registry.ID) (http.RoundTripper, error) {
		return a.Network().GateTransport(h.Owner.Passport, provider, a.allowPrivate)
	}
	if h.Owner, err = holder.ReadOwner(a.Wallet); err != nil {
		return cli.ConfigError(err)
	}
	a.useRegistryOf(h.Owner)
	h.Owner.Registry = a.Registry
	if h.Client, err = a.Network().ClientThatReads(wire.Linearizable); err != nil {
		return err
	}
	defer h.Client.Close()
	if err = run(h); err != nil && ctx.Err() != nil {
		return registry.Errorf(registry.Unavailable, "interrupted: type the same command again to go on")
	}
	if _, told := errors.AsType[unanswered](err); !told && (vault.Temporary(err) || errors.Is(err, registry.Unavailable)) {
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
func (a *app) send(ctx context.Context, key jws.PrivateKey, about registry.ID, next func() (*wallet.Draft, error),
	taken func(registry.ID) error) error {
	sign := func(_ context.Context, at desk) (wallet.Letter, error) {
		d, err := next()
		if err != nil {
			return wallet.Letter{}, err
		}
		return at.sign(d)
	}
	e := errand{key: cli.Signer{PrivateKey: key, Kept: true}, about: about, sign: sign, same: a.command.CommandPath()}
	l, _, err := a.write(ctx, e)
	if err == nil {
		err = taken(l.ID)
	}
	a.closeOutbox(err == nil)
	return err
}

// confirm is holder.Holder.Confirm.
func (a *app) confirm(ctx context.Context, lines []string, question string) (bool, error) {
	for _, line := range lines {
		a.Say("%s", line)
	}
	switch {
	case a.yes:
		return true, nil
	case !a.Interactive():
		return false, cli.Usagef("there is no terminal to ask at. %s If so, add --yes", question)
	}
	return a.Ask(ctx, question)
}
