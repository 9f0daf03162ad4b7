package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func newCheckCommand(a *app, of string) *cobra.Command {
	var accept bool
	c := &cobra.Command{
		Use:   "check DID",
		Short: "compare what your wallet knows of a record with what is proved today",
		Long: `Fetches and verifies the proof of a record, and compares it with the proof that your wallet
directory kept at the last change or check. It finds operations that were made without this
wallet, and a registry that has lost or rewritten what it proved. Run it at least every
other day: what a thief did can be undone for 72 hours only.

Without a trust file (see dcann trust), the wallet takes the registry's word for its key
at the first proof of each record, and demands the same key for that record from then on.

The exit code is 0 if all is as the wallet knows it, and 1 if not.`,
		Example: fmt.Sprintf("  dcann %s check did:dcann:xz:b…\n  dcann %[1]s check --accept did:dcann:xz:b…", of),
		Args:    cli.Exactly("DID"),
	}
	c.Flags().BoolVar(&accept, "accept", false, "the changes that the wallet does not know are yours: keep the new proof")
	a.zone.Add(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := cli.ParseID(args[0])
		if err != nil {
			return err
		}
		if a.Wallet == "" {
			return cli.Usagef("there is no wallet directory to compare with: name one with --wallet")
		}
		return a.checkRecord(c.Context(), id, accept)
	}
	return c
}

func (a *app) checkRecord(ctx context.Context, id registry.ID, accept bool) error {
	c, err := a.ClientThatReads(wire.Linearizable)
	if err != nil {
		return err
	}
	defer c.Close()
	w := a.wallet()
	t, err := w.Prove(ctx, c, id)
	if err != nil {
		return err
	}
	if t.Answer.Record(id).Status() == "" {
		return registry.Errorf(registry.NotFound, "the log %s proves that %s does not exist", t.Answer.Origin, id)
	}
	v := viewOfProof(t.Bundle, t.Answer)
	switch {
	case t.Kept.Proof == nil:
		v.notProved("that you made all its operations: this wallet had no proof to compare with, so read its history once")
	case !t.News.Erasure && len(t.News.Operations) == 0:
		v.proved("no operation stands that this wallet does not know")
	}
	keep := w.KeepKnown
	if accept {
		keep = w.Accept
	}
	if err := keep(t); err != nil {
		return cli.ConfigError(err)
	}
	return a.Show(v, v.write)
}
