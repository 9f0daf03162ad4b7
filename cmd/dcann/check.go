package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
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
the first time, and demands the same key from then on.

The exit code is 0 if all is as the wallet knows it, and 1 if not.`,
		Example: fmt.Sprintf("  dcann %s check did:dcann:xz:b…\n  dcann %[1]s check --accept did:dcann:xz:b…", of),
		Args:    cli.Exactly("DID"),
	}
	c.Flags().BoolVar(&accept, "accept", false, "the changes that the wallet does not know are yours: keep the new proof")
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
	v, news := viewOfProof(t.bundle, t.answer), t.news("")
	switch {
	case t.kept == nil:
		v.notProved("that you made all its operations: this wallet had no proof to compare with, so read its history once")
	case len(news) == 0:
		v.proved("it has the operations that this wallet knew, and no other")
	case !accept:
		a.sayNews(id, news)
		return registry.Errorf(registry.Conflict, "%s was changed without this wallet. If that was you, type this command again with --accept. "+
			"If not, undo it with a stronger key: see dcann passport recover --help", id)
	}
	a.sayNews(id, news)
	if err := a.Wallet.KeepProof(id, t.pages, t.trust.text); err != nil {
		return cli.ConfigError(err)
	}
	return a.Show(v, v.write)
}

// keepProof waits until an accepted operation is published, and keeps its proof in the wallet directory. The
// operation holds whatever happens here. So a failure is only reported.
func (a *app) keepProof(ctx context.Context, c *client.Client, l wallet.Letter) {
	if a.proofWait == 0 || a.Wallet == "" || l.IsStatement() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, a.proofWait)
	defer cancel()
	err := a.proveWrite(ctx, c, l)
	switch file, _ := a.Wallet.ProofFiles(l.ID); {
	case err == nil:
		a.Say("%s: the registry has published it; the proof is in %s", l.ID, file)
	case errors.Is(err, registry.Unverifiable):
		a.Say("WARNING: %s: accepted, but the registry's proof is refused: %v", l.ID, err)
	case ctx.Err() != nil:
		a.Say("%s: accepted, but no proof came in time: dcann passport check --accept %[1]s fetches it later", l.ID)
	default:
		a.Say("%s: accepted, but no proof is kept: %v", l.ID, err)
	}
}

func (a *app) proveWrite(ctx context.Context, c *client.Client, l wallet.Letter) error {
	if who, err := c.Registry(ctx); err != nil || who.CheckpointKey == "" { // then it is no use to wait
		return cmp.Or(err, client.ErrNoLog)
	}
	t, err := a.proveToday(ctx, c, l.ID)
	if err != nil {
		return err
	}
	s := t.answer.Record(l.ID)
	if s.Status() != registry.Erased {
		isOwn := func(o registry.Accepted) bool { return o.Operation.Name == l.Op }
		if s.History() == nil || !slices.ContainsFunc(s.History().Operations(), isOwn) {
			return registry.Errorf(registry.Unverifiable, "the published log lacks operation %s", l.Op)
		}
		a.sayNews(l.ID, t.news(l.Op))
	}
	return a.Wallet.KeepProof(l.ID, t.pages, t.trust.text)
}

func (a *app) sayNews(id registry.ID, news []string) {
	for _, text := range news {
		a.Say("%s: new to this wallet: %s", id, text)
	}
}

// today is a verified proof of a record that agrees with the kept one.
type today struct {
	bundle *proof.Bundle
	pages  []byte
	trust  trusted
	answer *proof.Answer
	kept   *proof.Bundle // nil if the wallet had none
}

// proveToday fetches and verifies the proof of a record, and compares it with the one that the wallet keeps.
func (a *app) proveToday(ctx context.Context, c *client.Client, id registry.ID) (t today, err error) {
	if t.trust, err = a.trust(id); errors.Is(err, errNoTrust) {
		t.trust, err = firstTrust(ctx, c)
	}
	if err != nil {
		return t, err
	}
	// Read before the bundle is fetched: another process may keep a newer proof meanwhile.
	if t.kept, err = a.Wallet.Proof(id); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return t, err
	}
	if t.bundle, t.pages, err = c.Bundle(ctx, id, proof.Query{}, true); err != nil {
		return t, err
	}
	if t.answer, err = proof.Verify(t.bundle, t.trust.Trust, nil, a.Now()); err != nil {
		return t, fmt.Errorf("%w (checked against %s; if the operator has announced a restore or a new key, name the new trust file with --trust)", err, t.trust.from)
	}
	if t.kept == nil {
		return t, nil
	}
	if err = t.compare(ctx, c); errors.Is(err, registry.Unverifiable) {
		file, _ := a.Wallet.ProofFiles(id)
		err = fmt.Errorf("%w. The evidence is %s and the output of dcann prove %s. To go on with what the registry has now, move that file away", err, file, id)
	}
	return t, err
}

// firstTrust takes the registry's word for its key.
func firstTrust(ctx context.Context, c *client.Client) (trusted, error) {
	t := trusted{from: "the key that the registry states"}
	key, err := c.CheckpointKey(ctx)
	if err == nil {
		t.text, err = proof.TrustOnly(key)
	}
	if err == nil {
		t.Trust, err = proof.ParseTrust(t.text)
	}
	return t, err
}

// compare checks that the record and the log have only grown since the kept proof. After a restore there is
// another log, and only the record is compared.
func (t today) compare(ctx context.Context, c *client.Client) error {
	if err := wallet.Compare(t.kept, t.bundle); err != nil {
		return err
	}
	older, err := t.kept.Checkpoint()
	if err != nil || older.Origin != t.answer.Origin {
		return err
	}
	return c.CheckGrowth(ctx, older, t.answer.Checkpoint)
}

// news describes the operations that the kept proof lacks, except own.
func (t today) news(own registry.OpID) (list []string) {
	if t.kept == nil || len(t.kept.Record.Entries) == 0 {
		return nil
	}
	history := t.answer.Record(t.bundle.Record.ID).History()
	if history == nil {
		return []string{"its erasure"}
	}
	known := make(map[string]bool)
	for _, e := range t.kept.Record.Entries {
		known[e.JWS] = true
	}
	for _, o := range history.Operations() {
		if op := o.Operation; op.Name != own && !known[op.Message().Compact()] {
			list = append(list, fmt.Sprintf("operation %d (%s) %s of %s, signed by %s", op.Seq, op.Act, op.Name, wire.Time(o.Time), op.Signer))
		}
	}
	return list
}
