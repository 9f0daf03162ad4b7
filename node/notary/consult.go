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
	// A leader that was deposed without knowing it also finds such a checkpoint. Its log has it later.
	if c := ws.ahead.Load(); c != nil && c.Origin == q.Next.Origin && !q.holds(*c) {
		return fmt.Errorf("%w, of size %d: were the nodes' files put back from a copy? "+
			"Go on with dcann backup and dcann restore, which begin a new log", ErrAhead, c.Size)
	}
	if !ws.trust.IsQuorum(agree) {
		return fmt.Errorf("too few witnesses have confirmed that they saw no more than %d entries%s", q.Next.Size, failures)
	}
	return nil
}

// lateObjections is how long the other witnesses may take to answer Consult once a quorum has.
const lateObjections = time.Second

func (q Consultation) holds(c proof.Checkpoint) bool {
	return c.Size <= q.Next.Size && q.Log.Holds(c.Size, c.Root) == nil
}

func (ws *Witnesses) consult(ctx context.Context, w proof.Witness, q Consultation) error {
	signed, err := ws.client(w).Latest(ctx, q.Next.Origin)
	if signed == "" && q.Published != "" && err == nil { // a witness need not show checkpoints, but must tell its size
		_, err = ws.client(w).Add(ctx, wire.AddCheckpoint{Checkpoint: q.Published})
		size, told := errors.AsType[wire.WitnessSize](err)
		if told && int64(size) <= q.Next.Size || errors.Is(err, registry.Forbidden) { // as an auditor refuses an old seal
			return nil
		}
	}
	if signed == "" || err != nil {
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
