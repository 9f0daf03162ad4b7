package wallet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

// Submission tells Send how to sign, submit and store one operation or statement.
type Submission struct {
	// Sign signs the object with the given iat. It is called again if the object has become too old.
	Sign func(ctx context.Context, iat time.Time) (Letter, error)

	// Submit sends the object. Default: client.Client.Submit.
	Submit func(*client.Client, context.Context, []byte) (client.Result, error)

	// Outbox stores the object until the registry responds. If it is nil, nothing is stored.
	Outbox *Outbox
}

// Unanswered is the error for a submission whose outcome is unknown: the registry may have accepted it. Call Send with the same
// outbox to find out.
type Unanswered struct {
	Cause  error
	Letter Letter
}

func (u Unanswered) Error() string { return u.Cause.Error() }
func (u Unanswered) Unwrap() error { return u.Cause }

// mayBeTaken wraps err in an Unanswered with the cause "outcome-unknown". It also sets that cause on a wrapped registry.Error.
func mayBeTaken(err error, l Letter) Unanswered {
	if e, ok := errors.AsType[*registry.Error](err); ok {
		e.Cause = cause.OutcomeUnknown
	}
	return Unanswered{cause.OutcomeUnknown.Attach(err), l}
}

// Send signs an object, saves its private strands, writes it to the outbox, and submits it. For an operation, Send then waits for
// the proof and saves it. c should read with wire.Linearizable.
//
// If the outbox already holds an object, Send resubmits that object, which is safe because submission is idempotent. Send then
// signs a new object only in two cases. In the first, the registry definitively rejects the old object, usually as too old. Such
// a rejection shows that the object was never accepted. In the second, the old object is an accepted statement that a newer
// statement may have replaced.
//
// After a success, the object is still in the outbox: call Outbox.Empty once the result is safely recorded. The error is
// Unanswered if the outcome is unknown.
func (w *Wallet) Send(ctx context.Context, c *client.Client, s Submission) (Letter, client.Result, error) {
	if s.Submit == nil {
		s.Submit = (*client.Client).Submit
	}
	if s.Outbox == nil {
		s.Outbox = new(Outbox)
	}

	for iat := w.now().Unix(); ; iat = w.later(ctx, iat) {
		l, again, err := w.prepare(ctx, s, iat)
		if err != nil {
			return l, client.Result{}, err
		}

		result, err := s.Submit(c, ctx, []byte(l.Object))
		if err == nil && result.Op != l.Op {
			err = registry.Errorf(registry.Unverifiable, "the wallet sent the change %s, "+
				"but the registry answered about a different one, %.80q: it is not known whether the change took effect",
				l.Op, result.Op)
		}
		known := err == nil && result.Known
		if known {
			err = w.stillHolds(ctx, c, l, result)
		}

		switch {
		case err == nil:
			w.keepProof(ctx, c, l)
			return l, result, nil
		case ctx.Err() != nil:
			return l, result, mayBeTaken(registry.Errorf(registry.Unavailable, "interrupted before the registry answered"), l)
		case known && registry.KindOf(err) != registry.Conflict, !known && !isFinal(err, again):
			if again || result.Op != "" { // otherwise, package client has already set "outcome-unknown" if needed
				return l, result, mayBeTaken(err, l)
			}
			return l, result, Unanswered{err, l}
		case known && l.IsStatement():
			w.say("%s: the registry refused the statement (%v): signing again", l.ID, err)
		case known || !again && w.now().Unix()-iat < int64(registry.DefaultClockSkew.Seconds()):
			s.Outbox.Empty()
			if registry.KindOf(err) == registry.Conflict && !l.IsStatement() {
				err = fmt.Errorf("%w (somebody changed the record meanwhile: "+
					"run the command again to build on its latest version)",
					err)
			}
			return l, result, w.explainRefusal(c, err)
		default:
			w.say("%s: the registry has not accepted the earlier attempt %s, and now rejects it (%v): signing the change again",
				l.ID, l.Op, err)
		}
		s.Outbox.Empty()
	}
}

// prepare returns the object to send, after saving everything that must survive a crash. The result "again" is true if the outbox
// already held the object.
func (w *Wallet) prepare(ctx context.Context, s Submission, iat int64) (l Letter, again bool, err error) {
	l, again = s.Outbox.Letter()
	if again {
		if err := w.keepStrands(l); err != nil {
			return l, true, mayBeTaken(err, l)
		}
		w.say("%s: resending the change that an earlier run of this command signed", l.ID)
		return l, true, nil
	}

	if l, err = s.Sign(ctx, time.Unix(iat, 0)); err != nil {
		return l, false, err
	}
	if err := w.keepStrands(l); err != nil {
		return l, false, err
	}

	if s.Outbox.file == nil { // without an outbox, this message is the only trace of the change after a crash
		w.say("%s: sending the change %s", l.ID, l.Op)
		return l, false, nil
	}
	if err := s.Outbox.Put(l); err != nil {
		return l, false, err
	}
	return s.Outbox.letter, false, nil
}

// keepStrands saves the disclosures of l's private strands. It runs before l is sent, because the registry may store the strands
// even if its response is lost.
func (w *Wallet) keepStrands(l Letter) error {
	if l.IsStatement() {
		return nil
	}
	op, err := registry.ParseOperation([]byte(l.Object))
	if err != nil {
		return err
	}

	for _, d := range op.Disclosures {
		if d.Strand.Visibility == registry.Public {
			continue
		}
		err := w.Dir.KeepStrand(op.ID, d)
		if err != nil && w.Unkept != nil {
			err = w.Unkept(d, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// The method later returns a Unix time after iat, so that an object that is signed again differs from the original. It waits up
// to a second for the clock to reach that time. Without the wait, a statement could be dated in the future, and the registry
// would then reject the next statement as older.
func (w *Wallet) later(ctx context.Context, iat int64) int64 {
	if ahead := time.Unix(iat+1, 0).Sub(w.now()); ahead > 0 {
		timeutil.Sleep(ctx, min(ahead, time.Second))
	}
	return max(w.now().Unix(), iat+1)
}

// stillHolds checks that an accepted object is still in effect. The registry may have accepted it days ago. The error's kind is
// Conflict for an operation that has been undone, or a statement that a newer one may have replaced.
func (w *Wallet) stillHolds(ctx context.Context, c *client.Client, l Letter, taken client.Result) error {
	outdated := func(why string) error {
		return registry.Errorf(registry.Conflict, "the registry already accepted %s, and %s", l.Op, why)
	}

	if l.IsStatement() {
		// A record's Position does not advance when a private strand is accepted. The comparison below therefore always fails for
		// such an acceptance, and Send signs it again.
		record, err := c.Record(ctx, l.ID)
		if err == nil && record.Position != taken.Position {
			err = outdated("a newer statement may have replaced it since")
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
		w.say("%s: the registry already accepted operation %s, and the record has changed again since then: see its history",
			l.ID, l.Op)
	}
	return nil
}

// isFinal reports whether err proves that the registry has not accepted an object. If the object was sent before, two kinds of
// error prove nothing about the earlier attempt.
//
// Misdirected comes from another country's registry. The right registry may have accepted the earlier attempt.
//
// Quota may come from a rate limit on this client's address. The registry then rejects the request without checking whether the
// earlier attempt was accepted.
func isFinal(err error, sentBefore bool) bool {
	switch registry.KindOf(err) {
	case registry.Invalid, registry.TooLarge, registry.Unauthorised, registry.Forbidden, registry.BadSignature,
		registry.NotFound, registry.Conflict, registry.Gone:
		return true
	case registry.Misdirected:
		return !sentBefore
	case registry.Quota:
		return !sentBefore && cause.Of(err) != cause.OutcomeUnknown
	}
	return false
}
