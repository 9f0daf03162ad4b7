package notary

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Consultation is the question that a new leader puts to the witnesses.
type Consultation struct {
	Next      proof.Checkpoint // is to be signed
	Inherited int64            // size of this leader's first seal; no earlier leader has signed more
	Published string           // the last signed checkpoint of the same origin; empty if there is none
	Keys      []string         // note verifier keys that have signed the log
	Log       Log
}

// ErrAhead says that the log's key has signed what this node's log lacks.
var ErrAhead = errors.New("a witness has a checkpoint that this log lacks")

// Consult returns nil once a quorum of witnesses has seen nothing that the log lacks (DESIGN 11). That finds
// a registry whose disks were all rolled back, before it signs a fork.
//
// One witness is enough to stop the log if it shows a checkpoint with the log's own signature: the error is
// then ErrAhead, also at later calls. A witness that only claims a larger size does not count for the quorum.
func (ws *Witnesses) Consult(ctx context.Context, q Consultation) error {
	type answer struct {
		name string
		err  error
	}
	all := ws.trust.Witnesses(q.Next.Origin)
	answers := make(chan answer, len(all))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, w := range all {
		ws.work.Go(func() { answers <- answer{w.Name, ws.consult(ctx, w, q)} })
	}
	agree, failures := map[string]bool{}, ""
	for range all {
		if ws.trust.IsQuorum(agree) {
			defer time.AfterFunc(lateObjections, cancel).Stop()
		}
		a := <-answers
		if agree[a.name] = a.err == nil; a.err != nil {
			failures += fmt.Sprintf("; %s: %v", a.name, a.err)
		}
	}
	// Check again each time: a deposed leader may receive these entries later.
	if c := ws.ahead.Load(); c != nil && c.Origin == q.Next.Origin && !q.holds(*c) {
		return fmt.Errorf("%w, of size %d: were the nodes' files put back from a copy? "+
			"Go on with dcann backup and dcann restore, which begin a new log", ErrAhead, c.Size)
	}
	if !ws.trust.IsQuorum(agree) {
		return fmt.Errorf("too few witnesses have confirmed that they saw no more than %d entries%s", q.Next.Size, failures)
	}
	return nil
}

// Remember takes over what earlier witnesses have shown against the log. before can be nil.
func (ws *Witnesses) Remember(before *Witnesses) {
	if before != nil {
		ws.ahead.Store(before.ahead.Load())
	}
}

// lateObjections is how long the other witnesses may take to answer Consult once a quorum has.
const lateObjections = time.Second

func (q Consultation) holds(c proof.Checkpoint) bool {
	return c.Size <= q.Next.Size && q.Log.Holds(c.Size, c.Root) == nil
}

func (ws *Witnesses) consult(ctx context.Context, w proof.Witness, q Consultation) error {
	signed, err := ws.client(w).Latest(ctx, q.Next.Origin)
	if shows := signed != "" && err == nil; !shows && !errors.Is(err, registry.Unavailable) {
		return ws.askSize(ctx, w, q)
	}
	if err != nil {
		return err
	}
	c, err := proof.ParseCheckpoint(signed)
	if err != nil || q.holds(c) {
		return err
	}
	for _, key := range q.Keys {
		if v, err := note.NewVerifier(key); err == nil && c.Origin == q.Next.Origin {
			if _, err := note.Open([]byte(signed), note.VerifierList(v)); err == nil {
				ws.ahead.Store(&c)
			}
		}
	}
	return fmt.Errorf("it shows another log, of size %d", c.Size)
}

// askSize consults a witness that shows no checkpoint. It must tell its size if it is sent an old one.
func (ws *Witnesses) askSize(ctx context.Context, w proof.Witness, q Consultation) error {
	if q.Published == "" {
		return nil
	}
	_, err := ws.client(w).Add(ctx, wire.AddCheckpoint{Checkpoint: q.Published})
	if size, told := errors.AsType[wire.WitnessSize](err); told && int64(size) <= q.Inherited {
		return nil
	}
	if errors.Is(err, registry.Unverifiable) { // an auditor that has cosigned nothing refuses an old seal
		return nil
	}
	return err
}
