package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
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
	t, err := a.proveToday(ctx, c, id)
	if err != nil {
		return err
	}
	if t.answer.Record(id).Status() == "" {
		return registry.Errorf(registry.NotFound, "the log %s proves that %s does not exist", t.answer.Origin, id)
	}
	v := viewOfProof(t.bundle, t.answer)
	switch changed := a.sayNews(id, t.news); {
	case t.kept.Proof == nil:
		v.notProved("that you made all its operations: this wallet had no proof to compare with, so read its history once")
	case !changed:
		v.proved("no operation stands that this wallet does not know")
	case !accept && t.news.Erasure:
		return registry.Errorf(registry.Gone, "the record was erased without this wallet. With --accept, the wallet gives up its proof of the earlier operations")
	case !accept:
		return changedElsewhere(id)
	}
	if err := a.Wallet.KeepProof(id, t.kept, t.pages, t.trust.text); err != nil {
		return cli.ConfigError(err)
	}
	return a.Show(v, v.write)
}

func changedElsewhere(id registry.ID) error {
	return registry.Errorf(registry.Conflict, "the record was changed without this wallet. If that was not you, undo it with a stronger key: "+
		"see dcann passport recover --help. If it was, type: dcann passport check --accept %s", id)
}

// keepProof waits until an accepted operation is published, and keeps its proof in the wallet directory. The
// operation holds whatever happens here. So a failure is only reported.
func (a *app) keepProof(ctx context.Context, c *client.Client, l wallet.Letter) {
	if a.Wallet == "" || l.IsStatement() {
		return
	}
	op, err := registry.ParseOperation([]byte(l.Object))
	if err == nil {
		err = a.Wallet.NoteMade(op)
	}
	if err == nil && a.proofWait == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, a.proofWait)
	defer cancel()
	if err == nil {
		err = a.proveWrite(ctx, c, op)
	}
	switch file, _ := a.Wallet.ProofFiles(l.ID); {
	case err == nil:
		a.Say("%s: the registry has published it; the proof is in %s", l.ID, file)
	case errors.Is(err, registry.Unverifiable) || errors.Is(err, registry.Conflict):
		a.Say("WARNING: %s: accepted, but %v", l.ID, err)
	case ctx.Err() != nil && a.proofWait > 0:
		a.Say("%s: accepted, but no proof came in time: dcann passport check %[1]s fetches it later", l.ID)
	default:
		a.Say("%s: accepted, but no proof is kept: %v", l.ID, err)
	}
}

func (a *app) proveWrite(ctx context.Context, c *client.Client, op *registry.Operation) error {
	if who, err := c.Registry(ctx); err != nil || who.CheckpointKey == "" { // then it is no use to wait
		return cmp.Or(err, client.ErrNoLog)
	}
	t, err := a.proveToday(ctx, c, op.ID)
	if err != nil {
		return err
	}
	s := t.answer.Record(op.ID)
	shown := op.Act == registry.Erase && s.Status() == registry.Erased
	if s.History() != nil {
		shown = slices.ContainsFunc(s.History().Operations(), func(o registry.Accepted) bool { return o.Operation.Name == op.Name })
	}
	switch {
	case !shown:
		return registry.Errorf(registry.Unverifiable, "the published log lacks operation %s", op.Name)
	case a.sayNews(op.ID, t.news): // the old proof stays, so that each check tells of them again
		return changedElsewhere(op.ID)
	}
	return a.Wallet.KeepProof(op.ID, t.kept, t.pages, t.trust.text)
}

// sayNews lists the news, and reports whether there are any.
func (a *app) sayNews(id registry.ID, news wallet.News) bool {
	for _, o := range news.Operations {
		op := o.Operation
		a.Say("%s: new to this wallet: operation %d (%s) %s of %s, signed by %s", id, op.Seq, op.Act, op.Name, wire.Time(o.Time), op.Signer)
	}
	if news.Erasure {
		a.Say("%s: new to this wallet: its erasure, which cannot be undone", id)
	}
	return news.Erasure || len(news.Operations) > 0
}

// today is a verified proof of a record that extends the kept one.
type today struct {
	bundle *proof.Bundle
	pages  []byte
	trust  trusted
	answer *proof.Answer
	kept   wallet.Kept
	news   wallet.News
}

// proveToday fetches and verifies the proof of a record, and compares it with the one that the wallet keeps.
// For believed, see trustFor.
func (a *app) proveToday(ctx context.Context, c *client.Client, id registry.ID, believed ...*client.Client) (t today, err error) {
	if t.kept, err = a.Wallet.Kept(id); err != nil {
		return t, err
	}
	if t.bundle, t.pages, err = c.Bundle(ctx, id, proof.Query{}, true); err != nil {
		return t, err
	}
	if t.trust, err = a.trustFor(ctx, c, t.bundle, believed); err != nil {
		return t, err
	}
	if t.answer, err = proof.VerifyAt(t.kept.Home, t.bundle, t.trust.Trust, nil, a.Now()); err != nil {
		return t, fmt.Errorf("%w (checked against %s; if the operator has announced a restore or a new key, name the new trust file with --trust)", err, t.trust.from)
	}
	if to := t.bundle.Record.To; to != "" {
		return t, registry.Errorf(registry.Misdirected,
			"%s has moved to country %s: ask its registry, or go on with dcann passport move", id, to)
	}
	if t.news, err = t.kept.Review(t.bundle, t.answer.Record(id)); err == nil && t.kept.Proof != nil {
		err = t.checkGrowth(ctx, c)
	}
	for _, o := range t.news.Operations {
		_ = a.Wallet.NoteSeen(o.Operation) // a full disk must not keep the news from the user
	}
	return t, a.withEvidence(id, err)
}

// withEvidence adds to an error of kind Unverifiable where the kept proof is, and how to go on.
func (a *app) withEvidence(id registry.ID, err error) error {
	if !errors.Is(err, registry.Unverifiable) {
		return err
	}
	file, _ := a.Wallet.ProofFiles(id)
	return fmt.Errorf("%w. Keep %s and the output of dcann prove %s as evidence. To go on with what the registry has now, move that file away", err, file, id)
}

// replay fetches and verifies the history of a record, on which an operation is to be signed. The history
// must have what the wallet has seen proved.
func (a *app) replay(ctx context.Context, c *client.Client, id registry.ID) (*registry.Replay, error) {
	var kept wallet.Kept
	if a.Wallet != "" {
		kept, _ = a.Wallet.Kept(id) // a damaged proof must not stand in the way of a recovery; keepProof reports it
	}
	history, _, err := c.Replay(ctx, id)
	if err != nil {
		return nil, err
	}
	return history, a.withEvidence(id, kept.CheckHistory(history))
}

// checkGrowth checks that the log has only grown since the kept proof. After a restore there is another log,
// which cannot be compared.
func (t today) checkGrowth(ctx context.Context, c *client.Client) error {
	older, err := t.kept.Proof.Checkpoint()
	if err != nil || older.Origin != t.answer.Origin {
		return err
	}
	return c.CheckGrowth(ctx, older, t.answer.Checkpoint)
}
