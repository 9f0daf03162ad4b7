package main

import (
	"context"
	"fmt"
	"io"
	"reflect"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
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
	key   cli.Signer  // signs the object; outboxPath says where its outbox is
	about registry.ID // the record that is changed; empty for a new one
	sign  func(context.Context, desk) (wallet.Letter, error)

	// submit sends the object. If it is nil, the object goes to --registry.
	submit func(*client.Client, context.Context, []byte) (client.Result, error)
}

// desk is what an errand's sign function works with: a client of the registry, a key, and the time that the
// object must carry.
type desk struct {
	*client.Client
	key jws.PrivateKey
	iat int64
}

// write signs an object, puts it into the outbox, and submits it.
//
// If the same command left an object in the outbox, write submits that object again. This is safe, because a
// registry takes an object only once. If the registry refuses the old object for good, it has never taken it.
// The usual reason is that the object is too old. write then signs a new one.
//
// A statement that the registry has taken may have been replaced by a newer one. write then signs it again,
// too.
//
// The outbox stays open. run closes it after the command has shown its result.
func (a *app) write(ctx context.Context, e errand) (wallet.Letter, client.Result, error) {
	if a.trustFile != "" { // a wrong one should show before anything is sent
		if _, err := readTrust(a.trustFile); err != nil {
			return wallet.Letter{}, client.Result{}, err
		}
	}
	// The new object must build on the newest record, even if an earlier command wrote to another node.
	c, err := a.ClientThatReads(wire.Linearizable)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	defer c.Close()
	if err := a.openOutbox(ctx, e); err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	if e.submit == nil {
		e.submit = (*client.Client).Submit
	}
	for iat := a.Clock(); ; iat = a.later(ctx, iat) {
		l, again := a.outbox.Letter()
		what := "again what the same command signed before"
		if !again {
			what = "what was signed"
			if l, err = e.sign(ctx, desk{c, e.key.PrivateKey, iat}); err != nil {
				return l, client.Result{}, err
			}
		}
		if err := a.keepStrands(l); err != nil {
			if again {
				err = unanswered{err, a.outbox.Path(), l}
			}
			return l, client.Result{}, err
		}
		if !again {
			if err := a.keep(l); err != nil {
				return l, client.Result{}, err
			}
			l, _ = a.outbox.Letter()
		}
		a.Say("%s: sending %s, which is kept in %s until it is answered", l.ID, what, a.outbox.Path())
		result, err := e.submit(c, ctx, []byte(l.Object))
		if err == nil && result.Op != l.Op {
			err = registry.Errorf(registry.Unverifiable, "sent %s: the registry answered about %.80q", l.Op, result.Op)
		}
		known := err == nil && result.Known
		if known {
			err = a.stillHolds(ctx, c, l, result)
		}
		switch {
		case err == nil:
			a.keepProof(ctx, c, l)
			return l, result, nil
		case ctx.Err() != nil:
			interrupted := registry.Errorf(registry.Unavailable, "interrupted before the registry answered")
			return l, result, unanswered{interrupted, a.outbox.Path(), l}
		case known && registry.KindOf(err) != registry.Conflict, !known && !isFinal(err, again, result.Tries):
			return l, result, unanswered{err, a.outbox.Path(), l}
		case known && l.IsStatement():
			a.Say("%s: %v: signing anew", l.ID, err)
		case known || !again && a.Clock()-iat < int64(registry.DefaultClockSkew.Seconds()):
			a.outbox.Empty()
			if registry.KindOf(err) == registry.Conflict && !l.IsStatement() {
				err = fmt.Errorf("%w (somebody changed the record meanwhile: run the command again to build on the new head)", err)
			}
			return l, result, err
		default:
			a.Say("%s: the registry has not taken %s, and will not (%v): signing anew", l.ID, l.Op, err)
		}
		a.outbox.Empty()
	}
}

// later returns a later second than iat. If the clock has not reached it, later waits for at most a second.
// An object that is signed twice in the same second could be identical. A statement that is dated ahead of
// the clock would make the registry refuse the next one as older.
func (a *app) later(ctx context.Context, iat int64) int64 {
	if ahead := time.Unix(iat+1, 0).Sub(a.Now()); ahead > 0 {
		select {
		case <-time.After(min(ahead, time.Second)):
		case <-ctx.Done():
		}
	}
	return max(a.Clock(), iat+1)
}

// stillHolds checks an object that the registry took before, perhaps days ago. The error's kind is Conflict
// if the object is an operation that was undone since, or a statement that a newer one may have replaced.
func (a *app) stillHolds(ctx context.Context, c *client.Client, l wallet.Letter, taken client.Result) error {
	outdated := func(why string) error {
		return registry.Errorf(registry.Conflict, "the registry took %s before, and %s", l.Op, why)
	}
	if l.IsStatement() {
		// A record does not show whether the provider of a granted strand accepts it. So the record's
		// position never matches, and the statement is always signed again.
		record, err := c.Record(ctx, l.ID)
		if err == nil && record.Position != taken.Position {
			err = outdated("may have newer word since")
		}
		return err
	}
	if taken.Seq == 0 { // a create cannot be undone
		return nil
	}
	before := taken.Seq - 1
	page, err := c.History(ctx, l.ID, &before, 2)
	switch {
	case registry.KindOf(err) == registry.Gone: // an erased record has no history to check
		return nil
	case err != nil:
		return err
	case len(page.Operations) > 0 && page.Operations[0].Undone:
		return outdated("it was undone since")
	case len(page.Operations) > 1:
		a.Say("%s: the registry took %s before, and other operations since: see the history", l.ID, l.Op)
	}
	return nil
}

// isFinal reports whether err proves that the registry has not taken an object. Two kinds of error prove this
// only if the object was not sent before.
//
// Misdirected comes from the registry of another country. The right registry may have taken the object at an
// earlier try.
//
// Quota may come from a limit on this client's address. The registry then has not looked whether it took the
// object at an earlier try.
func isFinal(err error, sentBefore bool, tries int) bool {
	switch registry.KindOf(err) {
	case registry.Invalid, registry.TooLarge, registry.Unauthorised, registry.Forbidden, registry.BadSignature,
		registry.NotFound, registry.Conflict, registry.Gone:
		return true
	case registry.Misdirected:
		return !sentBefore
	case registry.Quota:
		return !sentBefore && tries == 1
	}
	return false
}

// makeNext makes the operation that follows a history.
type makeNext func(context.Context, desk, *registry.Replay) (*wallet.Draft, error)

// operate submits the operation that next makes from the verified history of the record that arg names.
func (a *app) operate(ctx context.Context, arg, keyFile string, next makeNext) (wallet.Letter, client.Result, error) {
	id, err := cli.ParseID(arg)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	key, err := a.Key(keyFile)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	sign := func(ctx context.Context, at desk) (wallet.Letter, error) {
		history, err := a.replay(ctx, at.Client, id)
		if err != nil {
			return wallet.Letter{}, err
		}
		d, err := next(ctx, at, history)
		if err != nil {
			return wallet.Letter{}, err
		}
		return at.sign(d)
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
// If edit changes nothing in an active record, change returns a usage error and sends nothing, because an
// update counts for the quotas.
func (a *app) change(ctx context.Context, arg, keyFile string, kind registry.RecordKind,
	edit func(*registry.Record) error) error {
	_, result, err := a.operate(ctx, arg, keyFile, func(_ context.Context, _ desk, history *registry.Replay) (*wallet.Draft, error) {
		if err := expect(history, kind); err != nil {
			return nil, err
		}
		d := wallet.Update(history)
		if err := edit(d.Record); err != nil {
			return nil, cli.ConfigError(err)
		}
		if history.Lineage().Status == registry.Active && reflect.DeepEqual(d.Record, history.InForce()) {
			return nil, cli.Usagef("nothing to change: %s is so already", d.ID)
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
