package signing

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
	"github.com/dcann/dcann/registry/wire"
)

// Submission describes a signed object, such as an operation, that a command submits to the registry.
type Submission struct {
	Key      keyring.Signer // signs the object; the outbox's location depends on this key
	RecordID registry.ID    // the record that is changed; empty for a new one
	Sign     func(context.Context, Context) (wallet.Letter, error)

	// Submit sends the object. If Submit is nil, the object goes to --registry.
	Submit func(*client.Client, context.Context, []byte) (client.Result, error)

	// RerunKey identifies the command, so that a rerun can be distinguished from a different command. It defaults to
	// cli.HashCommandLine.
	RerunKey string

	// ChangedElsewhere, if set, replaces the warning that the passport also has changes from another wallet.
	ChangedElsewhere string
}

// Context holds the client, key and time that Submission.Sign needs to sign an object.
type Context struct {
	*client.Client
	Key      jws.PrivateKey
	IssuedAt int64 // the time that the object must carry, in Unix seconds

	Inventory *walletdir.StrandInventory // the changed record's strands; set only by Change
	// MoveLost is true if the passport has moved abroad, but this registry has lost the transfer. Only Change sets it.
	MoveLost bool

	awaitZone func() error // nil if the object will not be submitted
}

// Sign signs a draft with at.Key and at.IssuedAt. It first waits for any refresh of the root zone to finish.
func (at Context) Sign(d *wallet.Draft) (wallet.Letter, error) {
	if at.awaitZone != nil {
		if err := at.awaitZone(); err != nil {
			return wallet.Letter{}, err
		}
	}

	l, err := d.Letter(at.Key, time.Unix(at.IssuedAt, 0))
	return l, program.ClassifyConfigError(err)
}

// SignAndSubmit signs and submits an object through its outbox (wallet.Wallet.Send). If the outcome is unknown, the error is a
// cli.UnknownOutcomeError. The outbox stays open until CloseOutbox is called. A command can therefore be rerun if it fails to
// print its result.
func SignAndSubmit(ctx context.Context, s *program.Session, sub Submission) (wallet.Letter, client.Result, error) {
	if s.TrustFile != "" { // reject a bad trust file before anything is sent
		if _, err := proving.LoadTrustFile(s.TrustFile); err != nil {
			return wallet.Letter{}, client.Result{}, err
		}
	}

	// The new object must build on the newest record, even if an earlier command wrote to another node.
	c, err := s.Network().ClientWithConsistency(wire.Linearizable)
	if err != nil {
		return wallet.Letter{}, client.Result{}, err
	}
	defer c.Close()
	if err := proving.VerifyRegistryCheckpoint(ctx, s, c); err != nil {
		return wallet.Letter{}, client.Result{}, err
	}

	if sub.RerunKey == "" {
		sub.RerunKey = cli.HashCommandLine(s)
	}
	if s.Outbox, err = openOutbox(ctx, s, sub); err != nil {
		return wallet.Letter{}, client.Result{}, err
	}

	// Context.Sign normally waits for the root zone refresh. Resending a saved object skips Context.Sign, so wait here instead.
	if hasLetter(s.Outbox) {
		if err := s.AwaitZoneRefresh(ctx); err != nil {
			return wallet.Letter{}, client.Result{}, err
		}
	}

	sign := func(ctx context.Context, iat time.Time) (wallet.Letter, error) {
		at := Context{Client: c, Key: sub.Key.PrivateKey, IssuedAt: iat.Unix()}
		at.awaitZone = func() error { return s.AwaitZoneRefresh(ctx) }

		l, err := sub.Sign(ctx, at)
		l.Command = cli.FormatCommandLine(s.Args)
		l.Same = sub.RerunKey
		return l, err
	}

	w := NewWallet(s)
	w.Say = func(format string, args ...any) { sub.say(s, format, args) }
	l, result, err := w.Send(ctx, c, wallet.Submission{Sign: sign, Submit: sub.Submit, Outbox: s.Outbox})
	if u, ok := errors.AsType[wallet.Unanswered](err); ok {
		err = cli.UnknownOutcomeError{Cause: u.Cause, Outbox: s.Outbox, Letter: u.Letter}
	}

	if err == nil {
		// Ignore errors, because only "dcann passport list" reads what is recorded here.
		_ = walletdir.RememberSentOperation(s.Wallet, s.Registry, l)
	}
	return l, result, err
}

// The method say prints a message from the wallet library, but rewords the warning about changes made elsewhere. The library's
// wording could make the user think that their own change had failed, although it was accepted.
func (sub Submission) say(s *program.Session, format string, args []any) {
	for _, arg := range args {
		err, _ := arg.(error)
		switch {
		case errors.Is(err, errtag.ChangedElsewhere) && sub.ChangedElsewhere != "":
			s.Say("%s", sub.ChangedElsewhere)
			return
		case errors.Is(err, errtag.ChangedElsewhere), errors.Is(err, errtag.OrganisationChanged):
			s.Say("WARNING: the registry accepted your change. Separately, %v", err)
			return
		case errors.Is(err, registry.Unverifiable):
			s.RecordProofFailure(err)
		}
	}
	s.Say(format, args...)
}

// hasLetter reports whether an earlier run has left an object in the outbox, which may be nil.
func hasLetter(b *wallet.Outbox) bool {
	if b == nil {
		return false
	}
	_, ok := b.Letter()
	return ok
}

// beginTrust starts to refresh the root zone, if the command will verify the proof of its operation.
func beginTrust(s *program.Session) {
	if s.ProofWait > 0 {
		proving.PrefetchTrust(s)
	}
}

// NewWallet returns a wallet.Wallet configured from the shared flags.
func NewWallet(s *program.Session) *wallet.Wallet {
	return &wallet.Wallet{
		Dir: s.Wallet, ProofWait: s.ProofWait, Say: s.Say, Now: s.Now,
		Trust: func(ctx context.Context, b *proof.Bundle) (wallet.Trusted, error) {
			return proving.LoadTrustForBundle(ctx, s, b)
		},
		Unkept: func(d registry.Disclosure, cause error) error { return onUnsavedStrand(s, d, cause) },
	}
}

// onUnsavedStrand is called if a private strand cannot be saved in the wallet directory. It returns an error, so that the strand
// is not sent. With --yes it only warns, unless the user has chosen the directory with --wallet.
func onUnsavedStrand(s *program.Session, d registry.Disclosure, cause error) error {
	flags := s.Command.Flags()
	refusal := errtag.Usagef("nothing is sent, because strand %s cannot be saved in the wallet directory: %w: "+
		"name another directory with --wallet", d.Strand.ID, cause)
	if flags.Changed("wallet") {
		return refusal
	}
	if !s.Yes {
		return fmt.Errorf("%w, or add --yes to send it unsaved", refusal)
	}

	s.Say("WARNING: strand %s was not saved on this machine (%v). Note its digest, %s: you need it to remove the strand. "+
		"Next time, name a wallet directory with --wallet", d.Strand.ID, cause, d.Digest)
	return nil
}

// PrintChangeResult prints the result of an operation on an existing record.
func PrintChangeResult(s *program.Session, result client.Result) error {
	s.Say("changed: operation %d of %s", result.Seq, result.ID)
	return s.PrintIdentifier(result, "operation", string(result.Op))
}
