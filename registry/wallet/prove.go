package wallet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Proved is a verified proof of a record that extends the kept one.
type Proved struct {
	Bundle *proof.Bundle
	Answer *proof.Answer
	Kept   Kept // what the wallet knew before
	News   News

	// Loss is set if a restore of the registry has lost a part of Kept. Until that is signed again, Prove also returns an error.
	Loss *Loss

	// Untimely says why the proof is too old or too new by this machine's clock. Accept and KeepKnown refuse such a proof.
	Untimely error

	pages []byte
	trust Trusted
}

// Accept keeps a proof in the place of the earlier one. Its news count as known from then on. After a Loss, the
// earlier proof stays in the directory proofs/lost.
func (w *Wallet) Accept(t Proved) error {
	w.sayNews(t)
	return w.keep(t)
}

// KeepKnown keeps a proof unless it has news. Then the old proof stays, so that each check tells of them again,
// and the error's kind is Conflict, or Gone for an erasure. It is Unverifiable while a Loss is not repaired.
func (w *Wallet) KeepKnown(t Proved) error {
	if err := t.Loss.unfinished(); err != nil {
		w.sayNews(t)
		return err
	}

	switch w.sayNews(t); {
	case t.News.Erasure:
		return errtag.ErasedElsewhere.Of(registry.Errorf(registry.Gone, "the record was erased, but not by this wallet"))
	case len(t.News.Operations) > 0:
		return t.changedElsewhere()
	}
	return w.keep(t)
}

// changedElsewhere is the error for operations that this wallet has not sent. That is routine for an organisation that
// signs its renames on another machine.
func (t Proved) changedElsewhere() error {
	id := t.Bundle.Record.ID
	err := registry.Errorf(registry.Conflict, "the record was changed, but not by this wallet")
	history := t.Answer.Record(id).History()
	if history == nil || history.Lineage().Kind != registry.Organisation {
		return errtag.ChangedElsewhere.Of(err, id)
	}

	var names []string
	for _, o := range t.News.Operations {
		names = append(names, string(o.Operation.Name))
	}
	return errtag.OrganisationChanged.Of(err, strings.Join(names, ","), id)
}

func (w *Wallet) keep(t Proved) error {
	if t.Untimely != nil {
		return t.Untimely
	}
	if w.Dir == "" {
		return nil
	}

	if t.Loss != nil {
		if err := w.Dir.setAside(t.Bundle.Record.ID, t.Kept.Proof.Seal.Epoch); err != nil {
			return err
		}
	}
	return w.Dir.KeepProof(t.Bundle.Record.ID, t.Kept, t.pages, t.trust.Text)
}

func (w *Wallet) sayNews(t Proved) {
	id := t.Bundle.Record.ID
	for _, o := range t.News.Operations {
		op := o.Operation
		w.say("%s has a change that is new to this wallet: operation %d (%s) %s, made at %s, signed by %s",
			id, op.Seq, op.Act, op.Name,
			wire.Time(o.Time), op.Signer)
	}
	if t.News.Erasure {
		w.say("%s has a change that is new to this wallet: the record was erased, which cannot be undone", id)
	}
}

// Prove fetches and verifies the proof of a record, and compares it with the one that the wallet keeps.
// It keeps nothing but notes of the news: call Accept or KeepKnown. The error's kind is Unverifiable if the
// registry has lost or rewritten anything, and Misdirected if the record lives in another country.
func (w *Wallet) Prove(ctx context.Context, c *client.Client, id registry.ID) (Proved, error) {
	return w.prove(ctx, c, id)
}

// ProveAnyAge is Prove for revoking a grant, which is safe on old facts. It also returns a proof that fails only on its age,
// with Untimely set. Nothing of such a proof is kept. Untimely can also be set beside the error of a later check.
func (w *Wallet) ProveAnyAge(ctx context.Context, c *client.Client, id registry.ID) (Proved, error) {
	t, err := w.fetchProof(ctx, c, id, nil)
	if err != nil {
		return t, err
	}
	return w.review(ctx, c, id, t)
}

// prove is Prove. For believed, see trustFor.
func (w *Wallet) prove(ctx context.Context, c *client.Client, id registry.ID, believed ...*client.Client) (Proved, error) {
	t, err := w.fetchProof(ctx, c, id, believed)
	if err != nil {
		return t, err
	}
	if t.Untimely != nil {
		t.Answer = nil
		return t, t.Untimely
	}
	return w.review(ctx, c, id, t)
}

// fetchProof fetches and verifies a proof. If only its age is wrong, that is no error, and Untimely is set.
func (w *Wallet) fetchProof(ctx context.Context, c *client.Client, id registry.ID, believed []*client.Client) (t Proved, err error) {
	if w.Dir != "" {
		if t.Kept, err = w.Dir.Kept(id); err != nil {
			return t, err
		}
	}

	if t.Bundle, t.pages, err = c.Bundle(ctx, id, proof.Query{}, true); err != nil {
		return t, err
	}
	t.trust, err = w.trustFor(ctx, c, t.Bundle, believed)
	clocks := skew.Read(w.now(), c)
	if err != nil {
		return t, clocks.Explain(err, "registry") // a root zone has dates too
	}

	t.Answer, err = proof.VerifyAt(t.Kept.Home, t.Bundle, t.trust.Trust, nil, clocks.Local)
	if err == nil {
		return t, nil
	}

	refusal := err
	t.Answer, err = proof.VerifyAt(t.Kept.Home, t.Bundle, t.trust.Trust, nil, t.Bundle.Seal.Time.Time())
	if err != nil {
		return t, errtag.ProofUntrusted.Of(fmt.Errorf("%w (checked against %s)", err, t.trust.From))
	}
	t.Untimely = clocks.Explain(refusal, "registry")
	return t, nil
}

// review compares a verified proof with the kept one, and sets its News.
func (w *Wallet) review(ctx context.Context, c *client.Client, id registry.ID, t Proved) (_ Proved, err error) {
	if to := t.Bundle.Record.To; to != "" {
		return t, errtag.Emigrated.Of(&registry.Error{Kind: registry.Misdirected, Country: to,
			Detail: fmt.Sprintf("%s has moved to country %s: ask its registry", id, to)})
	}
	if err := t.checkLostMove(c); err != nil {
		return t, err
	}
	if _, left := leftBeforeRestore(t.Bundle, t.Kept.Proof); left { // the kept proof is from a country that had lost the move
		t.News = News{Operations: t.Kept.unknownIn(t.Answer.Record(id).History())}
		return t, nil
	}

	t.News, err = t.Kept.Review(t.Bundle, t.Answer.Record(id))
	if err == nil && t.Kept.Proof != nil {
		err = t.checkConsistency(ctx, c)
	}
	if t.Untimely != nil { // an old proof that lacks later changes is no evidence against the registry
		return t, err
	}

	if err != nil {
		t.Loss = w.lossIn(id, t)
	}
	if t.Loss != nil {
		t.News = News{Operations: t.Kept.unknownIn(t.Loss.Now)}
		return t, t.Loss.refusal()
	}

	for _, o := range t.News.Operations {
		_ = w.Dir.NoteSeen(o.Operation) // a full disk must not keep the news from the user
	}
	return t, w.withEvidence(id, err)
}

// withEvidence adds to an error of kind Unverifiable where the kept proof is, and how to go on.
func (w *Wallet) withEvidence(id registry.ID, err error) error {
	if !errors.Is(err, registry.Unverifiable) {
		return err
	}
	file, _ := w.Dir.ProofFiles(id)
	return errtag.HistoryRewritten.Of(fmt.Errorf("%w. Keep %s as evidence. To continue with what the registry has now, "+
		"move that file away", err, file), id)
}

// History fetches and verifies the history of a record, on which an operation is to be signed. The history
// must have what the wallet has seen proved: the error's kind is Unverifiable if it does not, unless a restore has lost
// that, and the owner has signed since.
func (w *Wallet) History(ctx context.Context, c *client.Client, id registry.ID) (*registry.Replay, error) {
	var kept Kept
	if w.Dir != "" {
		kept, _ = w.Dir.Kept(id) // a damaged proof must not stand in the way of a recovery; keepProof reports it
	}
	history, _, err := c.Replay(ctx, id)
	if err != nil {
		return nil, err
	}
	lacking := kept.CheckHistory(history)
	if lacking == nil && !kept.missesNoted(history) {
		return history, nil
	}

	t, err := w.Prove(ctx, c, id)
	switch {
	case errors.Is(err, errtag.ProofUntrusted): // as after a restore, with the old trust file
		return history, errors.Join(lacking, err)
	case errors.Is(err, errtag.TransferLost), errors.Is(err, errtag.Emigrated):
		return history, err
	case t.Loss == nil:
		return history, w.withEvidence(id, lacking)
	case t.Loss.needs.Owner != "" || len(t.Loss.Unsaved) > 0:
		return history, err
	}
	return history, Kept{Proof: t.Bundle}.CheckHistory(history)
}

// checkConsistency checks that the log has only grown since the kept proof. After a restore there is another log,
// which cannot be compared.
func (t Proved) checkConsistency(ctx context.Context, c *client.Client) error {
	older, err := t.Kept.Proof.Checkpoint()
	if err != nil || older.Origin != t.Answer.Origin {
		return err
	}
	return c.CheckConsistency(ctx, older, t.Answer.Checkpoint)
}

// keepProof waits until an accepted operation is published, and keeps its proof in the wallet directory. The
// operation holds whatever happens here. So a failure is only reported.
func (w *Wallet) keepProof(ctx context.Context, c *client.Client, l Letter) {
	if w.Dir == "" || l.IsStatement() {
		return
	}

	op, err := registry.ParseOperation([]byte(l.Object))
	if err == nil {
		err = w.checkHome(ctx, c, op.ID)
	}
	if errors.Is(err, errtag.TransferLost) || errors.Is(err, errtag.Emigrated) { // the kept history does not get this operation
		return
	}

	if err == nil {
		err = w.Dir.NoteMade(op)
	}
	if err == nil && w.ProofWait == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, w.ProofWait)
	defer cancel()
	if err == nil {
		err = w.proveWrite(ctx, c, op)
	}

	switch {
	case err == nil:
	case errors.Is(err, registry.Unverifiable) || errors.Is(err, registry.Conflict):
		w.say("WARNING: %s: the registry accepted the change, but %v", l.ID, err)
	case ctx.Err() != nil && w.ProofWait > 0:
		w.say("%s: the registry accepted the change, but %v",
			l.ID, errtag.ProofLate.Of(errors.New("the registry sent no proof in time"), l.ID))
	default:
		w.say("%s: the registry accepted the change, but no proof was saved: %v", l.ID, err)
	}
}

func (w *Wallet) proveWrite(ctx context.Context, c *client.Client, op *registry.Operation) error {
	if who, err := c.Registry(ctx); err != nil || who.CheckpointKey == "" { // then it is no use to wait
		return cmp.Or(err, client.ErrNoLog)
	}

	t, err := w.Prove(ctx, c, op.ID)
	if err != nil {
		return err
	}

	s := t.Answer.Record(op.ID)
	shown := op.Act == registry.Erase && s.Status() == registry.Erased
	if s.History() != nil {
		shown = slices.ContainsFunc(s.History().Operations(),
			func(o registry.Accepted) bool { return o.Operation.Name == op.Name })
	}
	if !shown {
		return registry.Errorf(registry.Unverifiable, "operation %s cannot be verified: "+
			"it is missing from the registry's published log", op.Name)
	}
	return w.KeepKnown(t)
}
