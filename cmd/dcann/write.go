package main

import (
	"context"
	"errors"
	"io"
	"reflect"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// writing extends the help of commands that submit something to a registry. It adds what to do when the
// answer is lost.
func writing(commands ...*cobra.Command) []*cobra.Command {
	for _, c := range commands {
		if c.Long == "" {
			c.Long = c.Short + "."
		}
		c.Long += `

If no answer comes, or it was interrupted, type the same command again: what was signed is
kept in a file beside the key until it is answered, and nothing is done twice.`
	}
	return commands
}

// errand is one signed object that a command submits.
type errand struct {
	key   cli.Signer  // signs the object; findOutbox says where its outbox is
	about registry.ID // the record that is changed; empty for a new one
	sign  func(context.Context, desk) (wallet.Letter, error)

	// submit sends the object. If it is nil, the object goes to --registry.
	submit func(*client.Client, context.Context, []byte) (client.Result, error)

	same string // stands in for the result of sameCommand, unless it is empty
}

// desk is what an errand's sign function works with: a client of the registry, a key, and the time that the
// object must carry.
type desk struct {
	*client.Client
	key jws.PrivateKey
	iat int64

	inventory *holder.Inventory // of the record that is changed; only operate sets it
}

// write submits an object by way of its outbox (wallet.Wallet.Send). The outbox stays open. run closes it after
// the command has shown its result.
func (a *app) write(ctx context.Context, e errand) (wallet.Letter, client.Result, error) {
	if a.trustFile != "" { // a wrong one should show before anything is sent
		if _, err := readTrust(a.trustFile); err != nil {
			return wallet.Letter{}, client.Result{}, err
		}
	}
	// The new object must build on the newest record, even if an earlier command wrote to another node.
	c, err := a.Network().ClientThatReads(wire.Linearizable)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	defer c.Close()
	if err := a.openOutbox(ctx, e); err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	sign := func(ctx context.Context, iat time.Time) (wallet.Letter, error) {
		l, err := e.sign(ctx, desk{Client: c, key: e.key.PrivateKey, iat: iat.Unix()})
		l.Command, l.Same = commandLine(a.args), a.same
		return l, err
	}
	l, result, err := a.wallet().Send(ctx, c, wallet.Submission{Sign: sign, Submit: e.submit, Outbox: a.outbox})
	if u, ok := errors.AsType[wallet.Unanswered](err); ok {
		err = unanswered{u.Cause, a.outbox, u.Letter}
	}
	if err == nil {
		_ = holder.NoteSent(a.Wallet, a.Registry, l) // only dcann passport list needs it
	}
	return l, result, err
}

// wallet returns the wallet that the shared flags describe.
func (a *app) wallet() *wallet.Wallet {
	return &wallet.Wallet{Dir: a.Wallet, ProofWait: a.proofWait, Trust: a.demandedTrust, Unkept: a.unkept, Say: a.Say, Now: a.Now}
}

// unkept decides about a granted strand that the wallet directory cannot keep. It is sent only if the user has
// not asked for a wallet directory.
func (a *app) unkept(d registry.Disclosure, cause error) error {
	if a.command.Flags().Changed("wallet") {
		return cli.Usagef("nothing is sent, because strand %s cannot be kept: %w: name another directory with --wallet",
			d.Strand.ID, cause)
	}
	a.Say("WARNING: strand %s is not kept on this machine (%v). Note its digest, %s: you need it to remove the strand. "+
		"Next time, name a wallet directory with --wallet", d.Strand.ID, cause, d.Digest)
	return nil
}

// makeNext makes the operation that follows a history.
type makeNext func(context.Context, desk, *registry.Replay) (*wallet.Draft, error)

// operate submits the operation that next makes from the verified history of the record that arg names.
// It says first what that changes, and may ask. With --unsigned, the error is errPrepared.
func (a *app) operate(ctx context.Context, arg, keyFile string, next makeNext) (wallet.Letter, client.Result, error) {
	id, err := cli.ParseID(arg)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	if a.unsigned != "" {
		return wallet.Letter{}, client.Result{}, a.prepare(ctx, id, next)
	}
	key, err := a.Key(keyFile)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	sign := func(ctx context.Context, at desk) (wallet.Letter, error) {
		history, err := a.wallet().History(ctx, at.Client, id)
		if err != nil {
			return wallet.Letter{}, err
		}
		at.inventory = a.inventory(ctx, at.Client, history)
		d, err := next(ctx, at, history)
		if err != nil {
			return wallet.Letter{}, err
		}
		l, err := at.sign(d) // first, so that nobody is asked about a draft that is malformed
		if err != nil {
			return l, err
		}
		return l, a.preview(ctx, at, d)
	}
	return a.write(ctx, errand{key: key, about: id, sign: sign})
}

func (at desk) sign(d *wallet.Draft) (wallet.Letter, error) {
	l, err := d.Letter(at.key, time.Unix(at.iat, 0))
	return l, cli.ConfigError(err)
}

// expect returns a usage error if the record is of another kind. It is called before anything is signed.
func expect(history *registry.Replay, kind registry.RecordKind) error {
	if l := history.Lineage(); l.Kind != kind {
		return cli.Usagef("%s is of kind %s: expected %s", l.ID, l.Kind, kind)
	}
	return nil
}

// change submits an update of a record. edit changes a copy of the record, and the update carries all of it.
func (a *app) change(ctx context.Context, arg, keyFile string, kind registry.RecordKind,
	edit func(*registry.Record) error) error {
	return a.changeAt(ctx, arg, keyFile, kind, func(_ desk, _ *registry.Replay, r *registry.Record) error { return edit(r) })
}

// changeAt is change for an edit that needs the time of signing, or the history.
func (a *app) changeAt(ctx context.Context, arg, keyFile string, kind registry.RecordKind,
	edit func(desk, *registry.Replay, *registry.Record) error) error {
	_, result, err := a.operate(ctx, arg, keyFile, func(_ context.Context, at desk, history *registry.Replay) (*wallet.Draft, error) {
		if err := expect(history, kind); err != nil {
			return nil, err
		}
		d := wallet.Update(history)
		if err := edit(at, history, d.Record); err != nil {
			return nil, cli.ConfigError(err)
		}
		if history.Lineage().Status == registry.Active && reflect.DeepEqual(d.Record, history.InForce()) {
			a.Say("WARNING: this update changes nothing: %s is so already. It counts for the quotas all the same", d.ID)
		}
		return d, nil
	})
	if err != nil {
		return err
	}
	return a.changed(result)
}

// done prints the result of an operation or statement: all of it with -o json, otherwise text.
func (a *app) done(result client.Result, text string) error {
	return a.Show(result, func(w io.Writer) { _ = cli.PrintLine(w, "%s", text) })
}

func (a *app) changed(result client.Result) error {
	a.Say("changed: operation %d of %s", result.Seq, result.ID)
	return a.done(result, string(result.Op))
}
