package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/wallet"
)

func newStrandCommand(a *app) *cobra.Command {
	return cli.Group("strand", "say where your data lives, and confirm it as a vault",
		`A strand is one stream of a person's data in one vault: "my purchases are with this
provider, under this path". The holder adds and removes it; the provider accepts or
withdraws. Anyone is led to the vault once both have spoken. If the provider runs a gate,
dcann vault add does all that in one command.`,
		append(writing(a.asking(a.own(ownDID|ownKey, newStrandAddCommand(a))),
			a.asking(a.own(ownDID|ownKey, newStrandRemoveCommand(a))),
			newStrandAcceptCommand(a), newStrandWithdrawCommand(a)),
			a.own(ownDID, newStrandListCommand(a)), newStrandEditCommand(a), newStrandMoveCommand(a))...)
}

// strandFlags are the flags that describe a strand.
type strandFlags struct {
	id, provider, path, visibility string
	class, tags                    []string
}

func (s *strandFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&s.id, "id", "", "name of the strand in the passport, such as purchases")
	f.StringVar(&s.provider, "provider", "", "identifier of the vault provider")
	f.StringVar(&s.path, "path", "", "where in the vault, such as s/8f3c")
	s.addDescription(c)
}

// addDescription adds the flags that say what a strand holds, and who may know of it.
func (s *strandFlags) addDescription(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&s.visibility, "visibility", string(registry.Granted), "public (needs --class), or granted: shown only with your permission")
	f.StringSliceVar(&s.class, "class", nil, "kinds of data, terms of "+dpv.PersonalDataPrefix+" (which may be left out)")
	f.StringSliceVar(&s.tags, "tag", nil, "words of your own, such as frequent-flyer")
	cli.Choices(c, "visibility", string(registry.Public), string(registry.Granted))
}

func (s *strandFlags) given() bool { return s.id != "" || s.provider != "" || s.path != "" }

func (s *strandFlags) disclosure() (registry.Disclosure, error) {
	if s.id == "" || s.provider == "" || s.path == "" {
		return registry.Disclosure{}, cli.Usagef("a strand needs --id, --provider and --path")
	}
	strand := registry.Strand{
		ID: s.id, Provider: registry.ID(s.provider), Path: s.path,
		Visibility: registry.Visibility(s.visibility), Class: expand(dpv.PersonalDataPrefix, s.class), Tags: s.tags,
	}
	d, err := registry.NewDisclosure(strand)
	if err != nil {
		return d, cli.Usage(err)
	}
	return d, nil
}

// expand puts base before the terms that are not full addresses, because flags may leave it out.
func expand(base string, terms []string) []string {
	full := make([]string, len(terms))
	for i, term := range terms {
		full[i] = term
		if !strings.Contains(term, ":") {
			full[i] = base + term
		}
	}
	return full
}

// strandResult is the result of strand add and strand remove.
type strandResult struct {
	client.Result
	Digest     registry.Digest `json:"digest"`
	Disclosure string          `json:"disclosure,omitzero"`
}

func newStrandAddCommand(a *app) *cobra.Command {
	var keyFile string
	var strand strandFlags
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
	c.Flags().StringVar(&keyFile, "key", "", keyHelp)
	strand.add(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		disclosure, err := strand.disclosure()
		if err != nil {
			return err
		}
		add := func(ctx context.Context, at desk, _ *registry.Replay, d *wallet.Draft) error {
			if err := a.checkProvider(ctx, at, disclosure.Strand.Provider); err != nil {
				return err
			}
			placer := holder.Placer{Inventory: at.inventory, Client: at.Client, Key: at.key, Say: a.Say}
			if a.yes || a.Interactive() {
				placer.Ask = func(lines []string, question string) (bool, error) { return a.confirm(ctx, lines, question) }
			}
			return placer.Add(ctx, d, disclosure)
		}
		sent, result, err := a.placeStrands(c.Context(), args[0], keyFile, add)
		if err != nil {
			return err
		}
		op, err := registry.ParseOperation([]byte(sent.Object)) // may be an earlier one, with another salt
		if err != nil {
			return err
		}
		disclosure = op.Disclosures[0]
		a.Say("added; now the provider accepts it: dcann strand accept --key FILE --provider %s --strand=%s %s",
			strand.provider, disclosure.Digest, args[0])
		v := strandResult{result, disclosure.Digest, disclosure.Text}
		return a.Show(v, func(w io.Writer) { _ = cli.PrintLine(w, "%s", v.Digest) })
	}
	cli.Required(c, "key")
	return c
}

// checkProvider asks the registry whether id is a provider. Nobody could accept a strand whose provider is
// mistyped. It only warns, because a provider may register later, or in a country to which the registry cannot
// refer (DESIGN 14).
func (a *app) checkProvider(ctx context.Context, at desk, id registry.ID) error {
	r, err := at.Record(ctx, id)
	switch {
	case registry.KindOf(err) == registry.Misdirected:
		a.Say("provider %s is of another country: this registry does not know whether it exists, and cannot lead to it yet", id)
	case registry.KindOf(err) == registry.NotFound:
		a.Say("WARNING: --provider %s is not known to the registry, so the strand leads nowhere: "+
			"see dcann org list --role provider", id)
	case err != nil:
		return fmt.Errorf("--provider: %w", err)
	case !slices.Contains(shown(r).Roles, string(registry.RoleProvider)):
		a.Say("WARNING: --provider %s is no organisation with the role provider, so the strand leads nowhere: "+
			"see dcann org list --role provider", id)
	}
	return nil
}

// placeStrands submits an update of a passport in which edit has added or removed a strand.
func (a *app) placeStrands(ctx context.Context, arg, keyFile string,
	edit func(context.Context, desk, *registry.Replay, *wallet.Draft) error) (wallet.Letter, client.Result, error) {
	return a.operate(ctx, arg, keyFile, func(ctx context.Context, at desk, history *registry.Replay) (*wallet.Draft, error) {
		if err := expect(history, registry.Passport); err != nil {
			return nil, err
		}
		d := wallet.Update(history)
		return d, cli.ConfigError(edit(ctx, at, history, d))
	})
}

func newStrandRemoveCommand(a *app) *cobra.Command {
	var keyFile string
	var which whichStrand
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
	c.Flags().StringVar(&keyFile, "key", "", keyHelp)
	which.add(c.Flags())
	a.holderFlags(c, false)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := which.check(); err != nil {
			return err
		}
		if !a.asks() {
			a.revokeStrand(c.Context(), args[0], which)
		}
		remove := func(ctx context.Context, at desk, _ *registry.Replay, d *wallet.Draft) error {
			digest, err := which.among(ctx, at)
			if err == nil {
				err = d.RemoveStrand(at.key, digest)
			}
			if err != nil || !a.asks() {
				return err
			}
			// A revocation is final, so the question comes first. A key that the registry will refuse is not asked.
			if err = a.preview(ctx, at, d); err == nil && a.approved != nil {
				a.revokeStrand(ctx, args[0], which)
			}
			return err
		}
		sent, result, err := a.placeStrands(c.Context(), args[0], keyFile, remove)
		if err != nil {
			return err
		}
		a.Say("removed: the registry forgets it once the change can no longer be undone")
		v := strandResult{result, sent.Strand, ""}
		return a.Show(v, func(w io.Writer) { _ = cli.PrintLine(w, "%s", v.Op) })
	}
	cli.Required(c, "key")
	return c
}

// among returns the digest of a strand in force. It asks the registry for a granted one that this device does not know.
func (w whichStrand) among(ctx context.Context, at desk) (registry.Digest, error) {
	if w.digest != "" {
		return registry.ParseDigest(w.digest)
	}
	inv := at.inventory
	named := func(d registry.Disclosure) bool { return d.Strand.ID == w.id }
	if !slices.ContainsFunc(inv.InForce(), named) {
		if err := inv.Fetch(ctx, at.Client, at.key); err != nil {
			return "", fmt.Errorf("this device knows no strand %.40q, and the registry does not show the granted ones: %w", w.id, err)
		}
	}
	var names []string
	for _, d := range inv.InForce() {
		if named(d) {
			return d.Digest, nil
		}
		names = append(names, d.Strand.ID)
	}
	return "", registry.Errorf(registry.NotFound, "the passport has no strand %.40q: it has %s", w.id,
		cmp.Or(strings.Join(names, ", "), "none"))
}
