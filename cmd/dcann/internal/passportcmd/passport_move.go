package passportcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// mover is one run of dcann passport move.
type mover struct {
	session             *cli.Session
	id                  registry.ID
	to                  registry.Country
	keyFile, toRegistry string
	wait                time.Duration
	discreet            bool

	signer           cli.Signer
	donor, recipient *client.Client
}

func newPassportMoveCommand(s *cli.Session) *cobra.Command {
	m := mover{session: s}
	c := &cobra.Command{
		Use:   "move --key FILE --to COUNTRY DID",
		Short: "move a passport to the registry of another country",
		Long: `Moves a passport, which keeps its identifier, its history and its strands. --registry is the
registry that it leaves. There are four steps:

  1. You sign a transfer. For 72 hours the passport resolves as before, and cannot be changed.
     A key that is stronger than --key can undo it (dcann passport recover).
  2. The old registry closes the passport. It does not resolve until step 3, so do not be late.
  3. This command brings the proof of that to the new registry, with all granted strands, also
     those of your other devices. What their providers have accepted stays accepted, unless they
     declare a theft. The new log shows how many strands that are: see --discreet.
  4. It shows the old registry that the passport has arrived. That one purges it 30 days later.

Type the same command again at any time: it goes on with the next step. While step 1 lasts, the
exit code is 3. A passport can move four times.`,
		Example: `  dcann passport move --key alice.pem --to de did:dcann:fr:b…
  dcann passport move --key alice.pem --to de --wait 73h did:dcann:fr:b…`,
		Args: cli.Exactly("DID"),
	}
	f := c.Flags()
	f.StringVar(&m.keyFile, "key", "", signing.KeyHelp)
	to := f.String("to", "", "the country to move to: two letters")
	f.StringVar(&m.toRegistry, "to-registry", "",
		"base URL of its registry (default: as the old registry has it from the root zone)")
	f.DurationVar(&m.wait, "wait", time.Minute, "wait for step 2 if it is at most so far away")
	f.BoolVar(&m.discreet, "discreet", false,
		"granted strands leave no trace in the new log; their providers must accept them again")
	s.Zone.Add(f)
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if m.to, err = input.Country(*to); err != nil {
			return cli.Usagef("--to: %w", err)
		}
		if m.id, err = cli.ParseID(args[0]); err != nil {
			return err
		}
		if m.signer, err = s.Keyring().Key(m.keyFile); err != nil {
			return err
		}
		if m.donor, err = s.Network().ClientThatReads(wire.Linearizable); err != nil {
			return err
		}
		defer m.donor.Close()
		if err = m.run(c.Context()); err != nil && c.Context().Err() != nil {
			err = registry.Errorf(registry.Unavailable, "interrupted")
		}
		if errors.Is(err, registry.Unavailable) {
			err = fmt.Errorf("%w: type the same command again to go on", err)
		}
		return err
	}
	cli.Required(c, "key", "to")
	return c
}

func (m *mover) run(ctx context.Context) error {
	from, err := m.donor.Registry(ctx)
	if err != nil {
		return err
	}
	if from.Country == m.to {
		return cli.Usagef("--registry is that of country %s, and so is --to: "+
			"expected the registry that the passport leaves", m.to)
	}
	if err := m.findRecipient(ctx); err != nil {
		return err
	}
	defer m.recipient.Close()
	result, err := signing.Wallet(m.session).Move(ctx, wallet.Move{
		ID: m.id, To: m.to, Key: m.signer.PrivateKey, Donor: m.donor, Recipient: m.recipient, Transfer: m.transfer,
		Wait: m.wait, Overdue: m.session.Timeout, Discreet: m.discreet,
	})
	if err != nil {
		return err
	}
	if o, err := holder.ReadOwner(m.session.Wallet); err == nil && o.Passport == m.id {
		o.Registry = m.recipient.Base()
		if err := o.Write(m.session.Wallet); err != nil {
			return err
		}
	}
	m.session.Say("4/4: country %s will purge its copy. From now on, change the passport with --registry %s", from.Country,
		m.recipient.Base())
	shown := map[string]any{"id": m.id, "country": m.to, "registry": m.recipient.Base(), "arrival": result.Op}
	return m.session.Show(shown, func(w io.Writer) { _ = cli.PrintLine(w, "%s", m.recipient.Base()) })
}

// findRecipient makes sure that the new registry takes passports. After step 2 there is no way back.
func (m *mover) findRecipient(ctx context.Context) (err error) {
	if _, _, err := proving.InZone(ctx, m.session, m.to); err != nil && !errors.Is(err, cli.ErrNoZone) { // the nodes may not know yet
		return err
	}
	if m.recipient, err = registryOf(ctx, m.session, m.donor, m.to, m.toRegistry, "--to-registry"); err != nil {
		return err
	}
	who, err := m.recipient.Registry(ctx)
	switch {
	case err != nil:
		return err
	case who.Country != m.to:
		return cli.Usagef("%s is the registry of country %s: expected that of %s", m.recipient.Base(), who.Country, m.to)
	case !who.Federated:
		return registry.Errorf(registry.Forbidden,
			"the registry of country %s takes no passports now: it is not an active member "+
				"of a root zone, or has to be upgraded", m.to)
	}
	return nil
}

// registryOf returns a client of another country: at url, which is the value of a flag, or where c refers to.
func registryOf(ctx context.Context, s *cli.Session, c *client.Client, country registry.Country, url, flag string) (*client.Client,
	error) {
	if url != "" {
		return s.Network().ClientAt(url, flag, client.Options{Timeout: s.Timeout, Retry: s.Retry, Consistency: wire.Linearizable})
	}
	_, err := c.History(ctx, registry.NewID(country, registry.OpIDOf([32]byte{1})), nil, 1) // nobody has this one
	if next := c.Follow(err); next != nil {
		return next, nil
	}
	if err == nil || errors.Is(err, registry.Misdirected) {
		err = registry.Errorf(registry.Forbidden,
			"%s knows no active country %s: it follows no root zone, or the zone has none", c.Base(), country)
	}
	return nil, err
}

func (m *mover) transfer(ctx context.Context) error {
	_, _, err := signing.Operate(ctx, m.session, string(m.id), m.keyFile,
		func(_ context.Context, _ signing.Context, history *registry.Replay) (*wallet.Draft, error) {
			return wallet.Transfer(history, m.to), signing.Expect(history, registry.Passport)
		})
	signing.CloseOutbox(m.session, err == nil)
	return err
}
