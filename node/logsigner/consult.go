package logsigner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/note"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file implements the check that a new leader makes before it signs a checkpoint of the registry's log. The leader asks the
// witnesses whether they have cosigned a checkpoint that the leader's log does not contain. If they have, the registry has lost
// entries, and signing would fork the log. A witness's report of such a checkpoint is called an objection.

// LogConfirmationRequest is the input of WitnessClient.ConfirmLogIsCurrent.
type LogConfirmationRequest struct {
	Next          proof.Checkpoint // the checkpoint that the leader wants to sign
	MaxSignedSize int64            // the largest size that an earlier leader can have signed
	Published     string           // the last signed checkpoint of the same origin; empty if there is none
	Keys          []string         // note verifier keys that have signed the log
	Log           StoredLog

	// Empty is the signed checkpoint of size 0 (Signer.SignEmptyCheckpoint). A witness reports its latest size only in response
	// to a checkpoint with a signature that the witness accepts. Empty is sent if Published is "", or if the witness rejects
	// Published's key.
	Empty string

	// EndsInSeal reports whether the log ended in a seal when it had the given size. A false result means that no checkpoint of
	// that size was ever signed. EndsInSeal can be nil.
	EndsInSeal func(size int64) bool
}

// ErrWitnessAhead means that a witness holds a checkpoint, signed with the log's key, which this node's log does not contain.
var ErrWitnessAhead = errors.New("a witness has a checkpoint that this log lacks")

// ConfirmLogIsCurrent returns nil once a quorum of witnesses has confirmed that they have seen nothing beyond this node's log. If
// all of a registry's disks were rolled back, this check detects the rollback before the registry signs a fork.
//
// The trust file may have two quorums, one from the node's settings and one from the root zone (proof.Trust.WithWitnessesOf). The
// first is always required. If either were enough, two signers could fork the log by each satisfying a different quorum. However,
// the first quorum's witnesses may have been rolled back together with the registry. The call therefore also waits for the second
// quorum, unless too few of its witnesses are responsive. Any witness can object.
//
// If a witness presents a conflicting checkpoint with the log's own signature, this call and later calls return ErrWitnessAhead
// for as long as the log lacks that checkpoint. A witness may also claim a size that the log never signed, without presenting a
// checkpoint. That witness does not count toward the quorum. Both cases are recorded as objections. The caller must check
// ws.Objections before it signs.
func (ws *WitnessClient) ConfirmLogIsCurrent(ctx context.Context, request LogConfirmationRequest) error {
	type answer struct {
		name string
		err  error
	}

	all := ws.trust.Witnesses(request.Next.Origin)
	answers := make(chan answer, len(all))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	pending := CosigningRound{trust: ws.trust, began: time.Now(), working: map[string]time.Duration{}}
	for _, w := range all {
		pending.working[w.Name] = time.Duration(ws.states[w.Name].secondQuorumTimeout.Load())
		ws.work.Go(func() { answers <- answer{w.Name, ws.consult(ctx, w, request)} })
	}

	agree := map[string]bool{} // whether each witness, by name, has confirmed the log
	failures := ""
	for range all {
		if ws.trust.IsFirstQuorum(agree) { // enough witnesses have confirmed, so the others get only a short time to object
			timer := time.AfterFunc(max(objectionGrace, pending.waitForSecondQuorum(agree)), cancel)
			defer timer.Stop()
		}
		a := <-answers
		agree[a.name] = a.err == nil
		delete(pending.working, a.name)
		if a.err != nil && ctx.Err() != nil && ws.trust.IsFirstQuorum(agree) && !ws.trust.IsQuorum(agree) {
			ws.states[a.name].secondQuorumTimeout.Store(0) // the witness hangs, so do not wait for it again
		}
		if a.err != nil {
			failures += fmt.Sprintf("; %s: %v", a.name, a.err)
			ws.states[a.name].prompt.Store(false) // the next checkpoint does not wait for this witness
		}
	}

	// ws.ahead holds a checkpoint that a witness presented in this call or an earlier one. The log lacked that checkpoint at the
	// time. Look for the checkpoint in the log again: another leader may have signed it, and this node may have received the
	// entries since.
	if c := ws.ahead.Load(); c != nil && c.Origin == request.Next.Origin {
		lacks, err := request.lacks(*c)
		if err != nil {
			return err
		}
		if lacks {
			return fmt.Errorf("%w, of size %d. This can happen if the nodes' files were restored from a copy. "+
				"Recover with dcann backup and dcann restore, which begin a new log", ErrWitnessAhead, c.Size)
		}
	}

	if !ws.trust.IsFirstQuorum(agree) {
		return fmt.Errorf("too few witnesses have confirmed that they never saw a longer log than this one, of %d entries%s",
			request.Next.Size, failures)
	}
	return nil
}

// CopyStateFrom copies the state that must survive a change of the witness list. That state consists of the Retry-After pauses,
// and of any conflicting checkpoint that a witness has presented. oldClient is the client that ws replaces. It can be nil.
func (ws *WitnessClient) CopyStateFrom(oldClient *WitnessClient) {
	if oldClient == nil {
		return
	}

	ws.ahead.Store(oldClient.ahead.Load())
	for name, a := range oldClient.states {
		if ws.states[name] != nil {
			ws.states[name].pauseEnd.Store(a.pauseEnd.Load())
		}
	}
}

// InitFromCheckpoint initializes the witnesses' state from the last published checkpoint. Another leader may have collected that
// checkpoint's cosignatures. The witnesses that cosigned it are treated as working, and the others as down. Call
// InitFromCheckpoint before the first request.
func (ws *WitnessClient) InitFromCheckpoint(published proof.Checkpoint) {
	for name, cosigned := range CosignatureStatusByWitness(ws.trust, published) {
		ws.states[name].secondQuorumTimeout.Store(0)
		if cosigned {
			ws.states[name].secondQuorumTimeout.Store(int64(secondQuorumWait))
			ws.states[name].size = published.Size
		}
	}
}

// objectionGrace is how long ConfirmLogIsCurrent waits for the other witnesses once it has a quorum.
const objectionGrace = time.Second

// The method lacks reports whether the checkpoint c is missing from the log. If there is an error, the result is meaningless.
func (q LogConfirmationRequest) lacks(c proof.Checkpoint) (bool, error) {
	if c.Size > q.Next.Size {
		return true, nil
	}
	err := q.Log.CheckRoot(c.Size, c.Root)
	if err == nil {
		return false, nil
	}
	if errors.Is(err, proof.ErrOtherRoot) {
		return true, nil
	}
	return false, fmt.Errorf("cannot compare the checkpoint of a witness with this node's log: %w", err)
}

// The method consult asks one witness for the log size that the witness has cosigned. In parallel, the method reads the witness's
// monitoring endpoint, which serves the last cosigned checkpoint. That endpoint is optional and may lag. Its response can
// therefore raise an objection, but never confirms the log.
func (ws *WitnessClient) consult(ctx context.Context, w proof.Witness, q LogConfirmationRequest) error {
	latest := make(chan error, 1)
	ws.work.Go(func() { latest <- ws.checkLatest(ctx, w, q) })

	err := ws.askSize(ctx, w, q)
	select {
	case latestErr := <-latest:
		return cmp.Or(latestErr, err)
	case <-time.After(objectionGrace):
		return err
	}
}

// checkLatest returns an error if the monitoring endpoint of a witness shows a checkpoint that the log does not contain,
// or if the log cannot be read for the comparison.
func (ws *WitnessClient) checkLatest(ctx context.Context, w proof.Witness, q LogConfirmationRequest) error {
	c, ok := ws.fetchLatest(ctx, w, q.Next.Origin)
	if !ok {
		return nil
	}

	lacks, readErr := q.lacks(c)
	if !lacks && readErr == nil {
		return nil
	}

	// A witness could fabricate a checkpoint, so only a checkpoint with the log's own signature proves the conflict.
	if c.Origin == q.Next.Origin && signedByAny(c.Note, q.Keys) {
		ws.ahead.Store(&c)
		if lacks {
			const proved = true
			ws.addObjection(w, c.Origin, c.Size, proved)
		}
	}
	return cmp.Or(readErr, fmt.Errorf("the witness shows a different log, of size %d, which conflicts with this node's log",
		c.Size))
}

// signedByAny reports whether the note has a valid signature by one of the verifier keys.
func signedByAny(signed string, keys []string) bool {
	for _, key := range keys {
		verifier, err := note.NewVerifier(key)
		if err != nil {
			continue
		}
		if _, err := note.Open([]byte(signed), note.VerifierList(verifier)); err == nil {
			return true
		}
	}
	return false
}

// fetchLatest returns the checkpoint at the monitoring endpoint of a witness, if there is one. It verifies no signature.
func (ws *WitnessClient) fetchLatest(ctx context.Context, w proof.Witness, origin string) (c proof.Checkpoint, ok bool) {
	if ws.states[w.Name].checkPause() != nil {
		return c, false
	}
	signed, err := ws.client(w).Latest(ctx, origin)
	if err == nil {
		c, err = proof.ParseCheckpoint(signed)
	}
	return c, err == nil
}

// askSize finds out which log size a witness has cosigned, and checks that size against the log. It submits an earlier
// checkpoint, and sets the request's "old size" to 0. A witness must respond to such a request with the size that it has actually
// cosigned (status 409 in C2SP tlog-witness).
func (ws *WitnessClient) askSize(ctx context.Context, w proof.Witness, q LogConfirmationRequest) (err error) {
	for _, signed := range []string{q.Published, q.Empty} {
		if signed == "" {
			continue
		}
		_, err = ws.add(ctx, w, wire.AddCheckpoint{Checkpoint: signed})
		if !errors.Is(err, registry.Forbidden) { // Forbidden means that the witness does not know the key, so try the next checkpoint
			break
		}
	}

	size, reported := errors.AsType[wire.WitnessSize](err)
	switch {
	case reported && q.neverSigned(int64(size)):
		const proved = false
		ws.addObjection(w, q.Next.Origin, int64(size), proved)
		return fmt.Errorf("the witness has cosigned a checkpoint of size %d, which this log has not signed", size)
	case reported:
		return nil
	case errors.Is(err, registry.Unverifiable):
		// The witness did not dispute the old size of 0, so it has cosigned nothing. It rejected the request for another reason.
		// For example, an auditor rejects a checkpoint with an old timestamp.
		return nil
	case errors.Is(err, registry.Forbidden) && q.Published == "": // the witness does not know the new log yet
		return nil
	}
	return err
}

// neverSigned reports whether no leader of this log can have signed a checkpoint of this size.
func (q LogConfirmationRequest) neverSigned(size int64) bool {
	if size > q.MaxSignedSize {
		return true
	}
	return size > 0 && q.EndsInSeal != nil && !q.EndsInSeal(size)
}

// addObjection records an objection, which Objections then returns.
func (ws *WitnessClient) addObjection(w proof.Witness, origin string, size int64, proved bool) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	delete(ws.cosigned, w.Key)
	ws.objections = merge(ws.objections, Objection{Origin: origin, Witness: w.Name, Key: w.Key, Size: size, Proved: proved})
}

// Objections returns the objections received so far. It may be called from any goroutine. An objection is valid only if this node
// stayed the leader while the witness was queried. Otherwise the witness may have cosigned a later leader's valid checkpoint,
// which covers entries that this node does not have yet.
func (ws *WitnessClient) Objections() []Objection {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	return slices.Clone(ws.objections)
}

// ExpireOverruledObjections marks each overruled objection as ended if its witness has cosigned the log again. The leader ignores
// a witness while that witness's objection is overruled. Once the objection has ended, a new objection blocks signing again. Any
// error comes from ObjectionStore.Add.
func (ws *WitnessClient) ExpireOverruledObjections(store *ObjectionStore, origin string) error {
	ws.mu.Lock()
	defer ws.mu.Unlock()

	var ended []Objection
	for _, o := range store.ForOrigin(origin) {
		if o.Overruled && ws.cosigned[o.Key] == origin {
			// Remove the objection from ws.objections, where it would otherwise count as a new one.
			ws.objections = slices.DeleteFunc(ws.objections, o.same)
			o.Ended = true
			ended = append(ended, o)
		}
	}
	return store.Add(ended...)
}
