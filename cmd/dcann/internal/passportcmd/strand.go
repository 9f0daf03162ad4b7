package passportcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/holdercmd"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/cmd/dcann/internal/strands"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
)

func NewStrandCommand(s *cli.Session) *cobra.Command {
	return cli.Group("strand", "say where your data lives, and confirm it as a vault",
		`A strand is one stream of a person's data in one vault: "my purchases are with this
provider, under this path". The holder adds and removes it; the provider accepts or
withdraws. Anyone is led to the vault once both have spoken. If the provider runs a gate,
dcann vault add does all that in one command.`,
		append(signing.Writing(signing.WithYes(s, own(s, ownDID|ownKey, newStrandAddCommand(s))),
			signing.WithYes(s, own(s, ownDID|ownKey, newStrandRemoveCommand(s)))),
			own(s, ownDID, newStrandListCommand(s)))...)
}

// strandResult is the result of strand add and strand remove.
type strandResult struct {
	client.Result
	Digest     registry.Digest `json:"digest"`
	Disclosure string          `json:"disclosure,omitzero"`
}

func newStrandAddCommand(s *cli.Session) *cobra.Command {
	var keyFile string
	var strand strands.Flags
	c := &cobra.Command{
		Use:   "add --key FILE --id NAME --provider DID --path PATH DID",
		Short: "add a strand to a passport; prints its digest",
		Long: `Adds a strand and prints its digest, by which the provider accepts it. In the record it
stands among decoys, so that nobody sees how many strands there are; a granted one is
told to nobody but the registry and the parties you permit. Your wallet directory keeps it,
since nothing proves that a registry gives all of them back. A public one needs --class, and none of the special categories
of data.`,
		Example: `  dcann strand add --key alice.pem --id purchases --provider did:dcann:xz:b… \
      --path s/8f3c --visibility public --class PurchasesAndSpendingHabit did:dcann:xz:b…`,
		Args: cli.Exactly("DID"),
	}
	c.Flags().StringVar(&keyFile, "key", "", signing.KeyHelp)
	strand.Add(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		disclosure, err := strand.Disclosure()
		if err != nil {
			return err
		}
		add := func(ctx context.Context, at signing.Context, _ *registry.Replay, d *wallet.Draft) error {
			if err := signing.CheckProvider(ctx, s, at, disclosure.Strand.Provider); err != nil {
				return err
			}
			placer := holder.Placer{Inventory: at.Inventory, Client: at.Client, Key: at.Key, Say: s.Say}
			if s.Yes || s.Interactive() {
				placer.Ask = func(lines []string, question string) (bool, error) { return signing.Confirm(ctx, s, lines, question) }
			}
			return placer.Add(ctx, d, disclosure)
		}
		sent, result, err := placeStrands(c.Context(), s, args[0], keyFile, add)
		if err != nil {
			return err
		}
		op, err := registry.ParseOperation([]byte(sent.Object)) // may be an earlier one, with another salt
		if err != nil {
			return err
		}
		disclosure = op.Disclosures[0]
		s.Say("added; now the provider accepts it: dcann strand accept --key FILE --provider %s --strand=%s %s",
			strand.Provider, disclosure.Digest, args[0])
		v := strandResult{result, disclosure.Digest, disclosure.Text}
		return s.Show(v, func(w io.Writer) { _ = cli.PrintLine(w, "%s", v.Digest) })
	}
	cli.Required(c, "key")
	return c
}

// placeStrands submits an update of a passport in which edit has added or removed a strand.
func placeStrands(ctx context.Context, s *cli.Session, arg, keyFile string,
	edit func(context.Context, signing.Context, *registry.Replay, *wallet.Draft) error) (wallet.Letter, client.Result, error) {
	return signing.Operate(ctx, s, arg, keyFile, func(ctx context.Context, at signing.Context, history *registry.Replay) (*wallet.Draft, error) {
		if err := signing.Expect(history, registry.Passport); err != nil {
			return nil, err
		}
		d := wallet.Update(history)
		return d, cli.ConfigError(edit(ctx, at, history, d))
	})
}

func newStrandRemoveCommand(s *cli.Session) *cobra.Command {
	var keyFile string
	var which strands.Which
	c := &cobra.Command{
		Use:   "remove --key FILE (--id NAME | --strand DIGEST) DID",
		Short: "remove a strand from a passport",
		Long: `Removes a strand; a decoy takes its place. The registry shows --key the granted strands of
your other devices too: see dcann strand list. For the passport of dcann wallet init, it first
revokes the strand's grants, if the vault answers. The files stay in the vault: dcann vault rm
deletes them too.`,
		Example: `  dcann strand remove --key alice.pem --id purchases did:dcann:xz:b…`,
		Args:    cli.Exactly("DID"),
	}
	c.Flags().StringVar(&keyFile, "key", "", signing.KeyHelp)
	which.Add(c.Flags())
	holdercmd.HolderFlags(s, c, false)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := which.Check(); err != nil {
			return err
		}
		if !signing.Asks(s) {
			holdercmd.RevokeStrand(c.Context(), s, args[0], which)
		}
		remove := func(ctx context.Context, at signing.Context, _ *registry.Replay, d *wallet.Draft) error {
			digest, err := digestOf(ctx, at, which)
			if err == nil {
				err = d.RemoveStrand(at.Key, digest)
			}
			if err != nil || !signing.Asks(s) {
				return err
			}
			// A revocation is final, so the question comes first. A key that the registry will refuse is not asked.
			if err = signing.Preview(ctx, s, at, d); err == nil && s.Approved != nil {
				holdercmd.RevokeStrand(ctx, s, args[0], which)
			}
			return err
		}
		sent, result, err := placeStrands(c.Context(), s, args[0], keyFile, remove)
		if err != nil {
			return err
		}
		s.Say("removed: the registry forgets it once the change can no longer be undone")
		v := strandResult{result, sent.Strand, ""}
		return s.Show(v, func(w io.Writer) { _ = cli.PrintLine(w, "%s", v.Op) })
	}
	cli.Required(c, "key")
	return c
}

// digestOf returns the digest of a strand in force. It asks the registry for a granted one that this device does not know.
func digestOf(ctx context.Context, at signing.Context, w strands.Which) (registry.Digest, error) {
	if w.Digest != "" {
		return registry.ParseDigest(w.Digest)
	}
	inv := at.Inventory
	named := func(d registry.Disclosure) bool { return d.Strand.ID == w.ID }
	if !slices.ContainsFunc(inv.InForce(), named) {
		if err := inv.Fetch(ctx, at.Client, at.Key); err != nil {
			return "", fmt.Errorf("this device knows no strand %.40q, and the registry does not show the granted ones: %w", w.ID, err)
		}
	}
	var names []string
	for _, d := range inv.InForce() {
		if named(d) {
			return d.Digest, nil
		}
		names = append(names, d.Strand.ID)
	}
	return "", registry.Errorf(registry.NotFound, "the passport has no strand %.40q: it has %s", w.ID,
		cmp.Or(strings.Join(names, ", "), "none"))
}
