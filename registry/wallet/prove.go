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

// Proved is a record's verified proof, together with the result of comparing it with the saved proof.
type Proved struct {
	Bundle *proof.Bundle
	Answer *proof.Answer
	Kept   Kept // the wallet's saved state before this proof
	News   News

	// Loss is set if a restore of the registry has lost changes that the wallet had saved (see the field Kept). Until the lost
	// changes are signed again, Prove also returns an error.
	Loss *Loss

	// Untimely is set if the proof is too old or too new according to this machine's clock. Accept and KeepKnown reject such a
	// proof.
	Untimely error

	pages []byte
	trust Trusted
}

// Accept saves the given proof in place of the previous one, and so acknowledges its News. After a Loss, the previous proof is
// preserved in the directory proofs/lost.
func (w *Wallet) Accept(proved Proved) error {
	w.sayNews(proved)
	return w.keep(proved)
}

// KeepKnown saves a proof only if it has no News. If there is News, the error's kind is Conflict, or Gone for an erasure. The old
// proof then stays in place, so that every check reports the News again. While a Loss is unrepaired, the error's kind is
// Unverifiable.
func (w *Wallet) KeepKnown(proved Proved) error {
	if err := proved.Loss.unfinished(); err != nil {
		w.sayNews(proved)
		return err
	}

	switch w.sayNews(proved); {
	case proved.News.Erasure:
		return errtag.ErasedElsewhere.Wrap(registry.Errorf(registry.Gone, "the record was erased, but not by this wallet"))
	case len(proved.News.Operations) > 0:
		return proved.changedElsewhere()
	}
	return w.keep(proved)
}

// changedElsewhere returns the error for operations that this wallet has not sent. Such operations are routine for an
// organisation that signs its renames on another machine.
func (t Proved) changedElsewhere() error {
	id := t.Bundle.Record.ID
	err := registry.Errorf(registry.Conflict, "the record was changed, but not by this wallet")
	history := t.Answer.Record(id).History()
	if history == nil || history.Lineage().Kind != registry.Organisation {
		return errtag.ChangedElsewhere.Wrap(err, id)
	}

	var names []string
	for _, o := range t.News.Operations {
		names = append(names, string(o.Operation.Name))
	}
	return errtag.OrganisationChanged.Wrap(err, strings.Join(names, ","), id)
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

// Prove fetches and verifies a record's proof, and compares it with the saved one. It notes the operations in News, but does not
// save the proof: call Accept or KeepKnown for that. The error's kind is Unverifiable if the registry has lost or rewritten
// anything, and Misdirected if the record lives in another country.
func (w *Wallet) Prove(ctx context.Context, c *client.Client, id registry.ID) (Proved, error) {
	return w.prove(ctx, c, id)
}

// ProveAnyAge is like Prove, but also accepts a proof whose only fault is its age. It then sets Untimely in the result, and saves
// nothing from the proof. Use ProveAnyAge when revoking a grant, because stale data does no harm there. Untimely may be set even
// if a later check returns an error.
func (w *Wallet) ProveAnyAge(ctx context.Context, c *client.Client, id registry.ID) (Proved, error) {
	t, err := w.fetchProof(ctx, c, id, nil)
	if err != nil {
		return t, err
	}
	return w.review(ctx, c, id, t)
}

// The method prove implements Prove. The "believed" parameter lists registries whose keys are trusted on first use: see trustFor.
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

// fetchProof fetches and verifies a proof. If only its age is wrong, fetchProof sets Untimely instead of returning an error.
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
	clocks := skew.CompareClocks(w.now(), c)
	if err != nil {
		return t, clocks.AnnotateError(err, "registry") // a wrong clock can also invalidate the root zone
	}

	t.Answer, err = proof.VerifyAt(t.Kept.Home, t.Bundle, t.trust.Trust, nil, clocks.Local)
	if err == nil {
		return t, nil
	}

	refusal := err
	t.Answer, err = proof.VerifyAt(t.Kept.Home, t.Bundle, t.trust.Trust, nil, t.Bundle.Seal.Time.Time())
	if err != nil {
		return t, errtag.ProofUntrusted.Wrap(fmt.Errorf("%w (checked against %s)", err, t.trust.From))
	}
	t.Untimely = clocks.AnnotateError(refusal, "registry")
	return t, nil
}

// The method review compares a verified proof with the saved one, and sets the result's News and Loss.
func (w *Wallet) review(ctx context.Context, c *client.Client, id registry.ID, t Proved) (_ Proved, err error) {
	if to := t.Bundle.Record.To; to != "" {
		return t, errtag.Emigrated.Wrap(&registry.Error{Kind: registry.Misdirected, Country: to,
			Detail: fmt.Sprintf("%s has moved to country %s: ask its registry", id, to)})
	}
	if err := t.checkLostMove(c); err != nil {
		return t, err
	}
	if _, left := leftBeforeRestore(t.Bundle, t.Kept.Proof); left { // the saved proof is from a country that had lost the move
		t.News = News{Operations: t.Kept.unknownIn(t.Answer.Record(id).History())}
		return t, nil
	}

	t.News, err = t.Kept.Review(t.Bundle, t.Answer.Record(id))
	if err == nil && t.Kept.Proof != nil {
		err = t.checkConsistency(ctx, c)
	}
	// An outdated proof may simply predate some changes, so it does not show that the registry has lost them.
	if t.Untimely != nil {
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
		_ = w.Dir.NoteSeen(o.Operation) // a full disk must not hide the change from the user
	}
	return t, w.withEvidence(id, err)
}

// withEvidence extends an error of kind Unverifiable with the path of the saved proof, and advice on how to continue.
func (w *Wallet) withEvidence(id registry.ID, err error) error {
	if !errors.Is(err, registry.Unverifiable) {
		return err
	}
	file, _ := w.Dir.ProofFiles(id)
	return errtag.HistoryRewritten.Wrap(fmt.Errorf("%w. Keep %s as evidence. To continue with what the registry has now, "+
		"move that file away", err, file), id)
}

// History fetches and verifies a record's history, in preparation for signing an operation. It fails with kind Unverifiable if
// the history lacks an operation from an earlier proof. The exception is an operation that was lost in a restore: if the owner
// has signed a new operation since, the history is accepted.
func (w *Wallet) History(ctx context.Context, c *client.Client, id registry.ID) (*registry.Replay, error) {
	var kept Kept
	if w.Dir != "" {
		// Ignore a damaged proof here, because it must not block a recovery. keepProof reports the damage.
		kept, _ = w.Dir.Kept(id)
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
	case errors.Is(err, errtag.ProofUntrusted): // for example, the trust file predates a restore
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

// checkConsistency checks that the log has only grown since the saved proof. It skips the check after a restore, which starts a
// new log.
func (t Proved) checkConsistency(ctx context.Context, c *client.Client) error {
	older, err := t.Kept.Proof.Checkpoint()
	if err != nil || older.Origin != t.Answer.Origin {
		return err
	}
	return c.CheckConsistency(ctx, older, t.Answer.Checkpoint)
}

// keepProof waits until an accepted operation is published, and saves its proof in the wallet directory. The operation has
// already taken effect, so a failure is only reported to the user.
func (w *Wallet) keepProof(ctx context.Context, c *client.Client, l Letter) {
	if w.Dir == "" || l.IsStatement() {
		return
	}

	op, err := registry.ParseOperation([]byte(l.Object))
	if err == nil {
		err = w.checkHome(ctx, c, op.ID)
	}
	if errors.Is(err, errtag.TransferLost) || errors.Is(err, errtag.Emigrated) { // the operation is not part of the saved history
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
			l.ID, errtag.ProofLate.Wrap(errors.New("the registry sent no proof in time"), l.ID))
	default:
		w.say("%s: the registry accepted the change, but no proof was saved: %v", l.ID, err)
	}
}

func (w *Wallet) proveWrite(ctx context.Context, c *client.Client, op *registry.Operation) error {
	if who, err := c.Registry(ctx); err != nil || who.CheckpointKey == "" { // without a log, no proof will ever come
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
