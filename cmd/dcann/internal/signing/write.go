package signing

import (
	"context"
	"errors"
	"io"
	"reflect"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/proving"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// Writing extends the help of commands that submit something to a registry. It adds what to do when the
// answer is lost.
func Writing(commands ...*cobra.Command) []*cobra.Command {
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

// Submission is one signed object that a command submits.
type Submission struct {
	Key   cli.Signer  // signs the object; findOutbox says where its outbox is
	About registry.ID // the record that is changed; empty for a new one
	Sign  func(context.Context, Context) (wallet.Letter, error)

	// submit sends the object. If it is nil, the object goes to --registry.
	Submit func(*client.Client, context.Context, []byte) (client.Result, error)

	Same string // stands in for the result of sameCommand, unless it is empty
}

// Context is what an errand's sign function works with: a client of the registry, a key, and the time that the
// object must carry.
type Context struct {
	*client.Client
	Key      jws.PrivateKey
	IssuedAt int64

	Inventory *holder.Inventory // of the record that is changed; only operate sets it
}

// Write submits an object by way of its outbox (wallet.Wallet.Send). The outbox stays open. run closes it after
// the command has shown its result.
func Write(ctx context.Context, s *cli.Session, e Submission) (wallet.Letter, client.Result, error) {
	if s.TrustFile != "" { // a wrong one should show before anything is sent
		if _, err := proving.ReadTrust(s.TrustFile); err != nil {
			return wallet.Letter{}, client.Result{}, err
		}
	}
	// The new object must build on the newest record, even if an earlier command wrote to another node.
	c, err := s.Network().ClientThatReads(wire.Linearizable)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	defer c.Close()
	if err := openOutbox(ctx, s, e); err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	sign := func(ctx context.Context, iat time.Time) (wallet.Letter, error) {
		l, err := e.Sign(ctx, Context{Client: c, Key: e.Key.PrivateKey, IssuedAt: iat.Unix()})
		l.Command, l.Same = cli.CommandLine(s.Args), s.Same
		return l, err
	}
	l, result, err := Wallet(s).Send(ctx, c, wallet.Submission{Sign: sign, Submit: e.Submit, Outbox: s.Outbox})
	if u, ok := errors.AsType[wallet.Unanswered](err); ok {
		err = cli.Unanswered{Cause: u.Cause, Outbox: s.Outbox, Letter: u.Letter}
	}
	if err == nil {
		_ = holder.NoteSent(s.Wallet, s.Registry, l) // only dcann passport list needs it
	}
	return l, result, err
}

// Wallet returns the wallet that the shared flags describe.
func Wallet(s *cli.Session) *wallet.Wallet {
	return &wallet.Wallet{Dir: s.Wallet, ProofWait: s.ProofWait, Trust: func(ctx context.Context, b *proof.Bundle) (wallet.Trusted, error) {
		return proving.DemandedTrust(ctx, s, b)
	}, Unkept: func(d registry.Disclosure, cause error) error { return unkept(s, d, cause) }, Say: s.Say, Now: s.Now}
}

// unkept decides about a granted strand that the wallet directory cannot keep. It is sent only if the user has
// not asked for a wallet directory.
func unkept(s *cli.Session, d registry.Disclosure, cause error) error {
	if s.Command.Flags().Changed("wallet") {
		return cli.Usagef("nothing is sent, because strand %s cannot be kept: %w: name another directory with --wallet",
			d.Strand.ID, cause)
	}
	s.Say("WARNING: strand %s is not kept on this machine (%v). Note its digest, %s: you need it to remove the strand. "+
		"Next time, name a wallet directory with --wallet", d.Strand.ID, cause, d.Digest)
	return nil
}

// MakeNext makes the operation that follows a history.
type MakeNext func(context.Context, Context, *registry.Replay) (*wallet.Draft, error)

// Operate submits the operation that next makes from the verified history of the record that arg names.
// It says first what that changes, and may ask. With --unsigned, the error is errPrepared.
func Operate(ctx context.Context, s *cli.Session, arg, keyFile string, next MakeNext) (wallet.Letter, client.Result, error) {
	id, err := cli.ParseID(arg)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	if s.Unsigned != "" {
		return wallet.Letter{}, client.Result{}, prepare(ctx, s, id, next)
	}
	key, err := s.Keyring().Key(keyFile)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	sign := func(ctx context.Context, at Context) (wallet.Letter, error) {
		history, err := Wallet(s).History(ctx, at.Client, id)
		if err != nil {
			return wallet.Letter{}, err
		}
		at.Inventory = Inventory(ctx, s, at.Client, history)
		d, err := next(ctx, at, history)
		if err != nil {
			return wallet.Letter{}, err
		}
		l, err := at.Sign(d) // first, so that nobody is asked about a draft that is malformed
		if err != nil {
			return l, err
		}
		return l, Preview(ctx, s, at, d)
	}
	return Write(ctx, s, Submission{Key: key, About: id, Sign: sign})
}

func (at Context) Sign(d *wallet.Draft) (wallet.Letter, error) {
	l, err := d.Letter(at.Key, time.Unix(at.IssuedAt, 0))
	return l, cli.ConfigError(err)
}

// Expect returns a usage error if the record is of another kind. It is called before anything is signed.
func Expect(history *registry.Replay, kind registry.RecordKind) error {
	if l := history.Lineage(); l.Kind != kind {
		return cli.Usagef("%s is of kind %s: expected %s", l.ID, l.Kind, kind)
	}
	return nil
}

// Change submits an update of a record. edit changes a copy of the record, and the update carries all of it.
func Change(ctx context.Context, s *cli.Session, arg, keyFile string, kind registry.RecordKind,
	edit func(*registry.Record) error) error {
	return ChangeAt(ctx, s, arg, keyFile, kind, func(_ Context, _ *registry.Replay, r *registry.Record) error { return edit(r) })
}

// ChangeAt is change for an edit that needs the time of signing, or the history.
func ChangeAt(ctx context.Context, s *cli.Session, arg, keyFile string, kind registry.RecordKind,
	edit func(Context, *registry.Replay, *registry.Record) error) error {
	_, result, err := Operate(ctx, s, arg, keyFile, func(_ context.Context, at Context, history *registry.Replay) (*wallet.Draft, error) {
		if err := Expect(history, kind); err != nil {
			return nil, err
		}
		d := wallet.Update(history)
		if err := edit(at, history, d.Record); err != nil {
			return nil, cli.ConfigError(err)
		}
		if history.Lineage().Status == registry.Active && reflect.DeepEqual(d.Record, history.InForce()) {
			s.Say("WARNING: this update changes nothing: %s is so already. It counts for the quotas all the same", d.ID)
		}
		return d, nil
	})
	if err != nil {
		return err
	}
	return ShowChanged(s, result)
}

// ShowResult prints the result of an operation or statement: all of it with -o json, otherwise text.
func ShowResult(s *cli.Session, result client.Result, text string) error {
	return s.Show(result, func(w io.Writer) { _ = cli.PrintLine(w, "%s", text) })
}

func ShowChanged(s *cli.Session, result client.Result) error {
	s.Say("changed: operation %d of %s", result.Seq, result.ID)
	return ShowResult(s, result, string(result.Op))
}
