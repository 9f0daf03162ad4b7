package main

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
)

// asking gives --yes to a command that only a terminal is asked by.
func (a *app) asking(c *cobra.Command) *cobra.Command {
	c.Flags().BoolVarP(&a.yes, "yes", "y", false, "do not ask at a terminal; without one, nothing is asked")
	return c
}

// asks reports whether a person is there to be asked, and wants to be.
func (a *app) asks() bool { return !a.yes && a.Interactive() }

// inventory returns what this device knows of the strands of a record. It names providers as c does, unverified.
func (a *app) inventory(ctx context.Context, c *client.Client, history *registry.Replay,
	more ...registry.Disclosure) *holder.Inventory {
	inv, err := holder.NewInventory(history, a.Wallet, more...)
	if err != nil { // it must not stand in the way of a recovery
		a.Say("WARNING: %v", err)
	}
	names := map[registry.ID]string{}
	inv.Name = func(id registry.ID) string {
		if names[id] == "" {
			names[id] = nameAt(ctx, c, id)
		}
		return names[id]
	}
	return inv
}

// nameAt returns the name of an organisation, or else its identifier.
func nameAt(ctx context.Context, c *client.Client, id registry.ID) string {
	r, err := c.Record(ctx, id)
	if next := c.Follow(err); next != nil {
		r, err = next.Record(ctx, id)
	}
	if err != nil || shown(r).Name == "" {
		return string(id)
	}
	return shown(r).Name
}

// preview shows what a draft changes, before it is signed.
func (a *app) preview(ctx context.Context, at desk, d *wallet.Draft) error {
	record := at.inventory.History.InForce()
	if d.Act != registry.Recover && !record.Entitled(at.key.Public().Multikey()) {
		return nil // the registry refuses it
	}
	e := at.inventory.Would(d.Content, d.Disclosures...)
	if record.Kind == registry.Passport && (e.Unnamed() || d.Record == nil) && at.inventory.Fetch(ctx, at.Client, at.key) == nil {
		e = at.inventory.Would(d.Content)
	}
	return a.approve(ctx, e)
}

// approve says what is about to be signed. If that takes anything away, a terminal is asked, and a script is warned.
// The same change is approved once, even if it has to be signed again.
func (a *app) approve(ctx context.Context, e holder.Effects) error {
	if a.approved != nil && slices.Equal(a.approved, e) {
		return nil
	}
	for _, effect := range e {
		if effect.Loss && !a.yes && !a.Interactive() {
			a.Say("WARNING: to be signed: %s", effect.Text)
		} else {
			a.Say("to be signed: %s", effect.Text)
		}
	}
	if e.Loses() {
		if err := a.agree(ctx, "Do you want that?"); err != nil {
			return err
		}
	}
	a.approved = e
	return nil
}

// agree asks a terminal, unless --yes is given. The error is holder.ErrDeclined after a no.
func (a *app) agree(ctx context.Context, question string) error {
	if !a.asks() {
		return nil
	}
	yes, err := a.Ask(ctx, question)
	switch {
	case errors.Is(err, context.Canceled):
		return cli.Usagef("the question was not answered, so nothing was done")
	case err == nil && !yes:
		return holder.ErrDeclined
	}
	return err
}

// inOneLine returns the words of effects for a sentence.
func inOneLine(e holder.Effects) string { return strings.Join(e.Texts(), "; ") }
