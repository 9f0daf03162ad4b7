package resolver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// largest is the largest verified checkpoint of a log.
type largest struct {
	Sealed proof.Sealed  `json:"sealed"`
	Trust  proof.Bytes32 `json:"trust"` // sum of the trust file whose witnesses were asked
}

// advance checks that a verified checkpoint is of the same log as all before it, and remembers the largest.
// restarted is as for enterLog.
func (l *lookup) advance(ctx context.Context, s proof.Sealed, c proof.Checkpoint) (restarted string, _ error) {
	for done := false; !done; { // another call, or another process, may store a checkpoint meanwhile
		var known largest
		before, err := l.cache.read(Logs, keyOf(c.Origin), &known)
		if err != nil {
			return "", err
		}
		next := largest{s, l.signers.Sum()}
		behind, err := l.compare(ctx, known.Sealed, s, c)
		if err == nil && known.Trust != next.Trust {
			err = l.askWitnesses(ctx, c)
		}
		if err != nil {
			return "", err
		}
		if behind {
			next.Sealed = known.Sealed
		}
		if next == known {
			break
		}
		if done, err = l.cache.swap(ctx, Logs, keyOf(c.Origin), before, next); err != nil {
			return "", err
		}
	}
	return l.cache.enterLog(ctx, c, l.signers)
}

// compare holds a signed seal against the known one. behind is true if the known one is larger.
func (l *lookup) compare(ctx context.Context, known, s proof.Sealed, c proof.Checkpoint) (behind bool, err error) {
	if known == s {
		return false, nil
	}
	k, err := known.Open(l.signers)
	switch {
	case err == nil:
		err = audit.CompareSeals(l.signers, known, s)
	case known.Log != "" && known.Seal.Epoch == c.Epoch: // the log has another key now
		k, err = (&proof.Bundle{Log: known.Log}).Checkpoint()
	default: // none is known, or the user has trusted another registry of the same name
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return k.Size > c.Size, l.sameLog(ctx, k, c, "this resolver")
}

// sameLog has the node prove that two signed checkpoints are of one log. source says who has the first.
func (l *lookup) sameLog(ctx context.Context, other, c proof.Checkpoint, source string) error {
	err := audit.Compare(other, c, func(larger proof.Checkpoint) merkle.Tiles { return l.node.Tiles(ctx, larger) })
	if err == nil || isLie(err) {
		return err
	}
	// Keep both: the tiles of the larger log could later prove a fork.
	both := audit.Evidence{Claim: audit.Fork, Checkpoints: []string{other.Note, c.Note}}.Line()
	_ = l.cache.Update(Unproved, keyOf(c.Origin), func([]byte) []byte { return both })
	return errorf(classify(err).Kind, "%s has a checkpoint of the log %s at size %d, and the node does not prove that its own, at size %d, is of the same log: %v",
		source, c.Origin, other.Size, c.Size, err)
}

// lateWitnesses is how long the other witnesses may take once one has shown a checkpoint.
const lateWitnesses = 2 * time.Second

// askWitnesses compares c with the checkpoints that the witnesses have. They are believed no more than a
// node: only what the log has signed counts.
func (l *lookup) askWitnesses(ctx context.Context, c proof.Checkpoint) error {
	all := slices.DeleteFunc(l.signers.Witnesses(c.Origin), func(w proof.Witness) bool { return w.URL == "" })
	seen := make([]proof.Checkpoint, len(all))
	errs := make([]error, len(all))
	asking, cancel := context.WithTimeout(ctx, l.options.Timeout/2)
	defer cancel()
	late := time.AfterFunc(l.options.Timeout, cancel)
	defer late.Stop()
	var work sync.WaitGroup
	for i, w := range all {
		work.Go(func() {
			seen[i], errs[i] = l.askWitness(asking, w, c.Origin)
			if seen[i].Size > 0 {
				late.Reset(lateWitnesses)
			}
		})
	}
	work.Wait()
	// A witness need not have a page. If one says so, the quorum's cosignatures are all that there is to compare.
	cosigned := slices.Contains(errs, nil) && !l.signers.IsQuorum(nil)
	if err := cmp.Or(errs...); err != nil && cmp.Or(seen...).Size == 0 && !cosigned {
		return errorf(Unreachable, "cannot trust the log %s yet: its first checkpoint must be compared with that of a witness, "+
			"and no witness has one: %v", c.Origin, err)
	}
	for i, w := range all {
		if err := l.sameLog(ctx, seen[i], c, "witness "+w.Name); err != nil {
			return err
		}
	}
	return nil
}

// askWitness returns the zero Checkpoint if the witness has none.
func (l *lookup) askWitness(ctx context.Context, w proof.Witness, origin string) (c proof.Checkpoint, err error) {
	signed, err := client.Witness{URL: w.URL, Transport: l.transport}.Latest(ctx, origin)
	if err != nil || signed == "" {
		return c, err
	}
	if !strings.HasPrefix(signed, origin+"\n") {
		return c, fmt.Errorf("the witness at %s answered with something other than a checkpoint of this log", w.URL)
	}
	return l.signers.Open(signed)
}

// explain looks for the cause of a refusal by proof.Verify. A forked log mostly lacks its quorum, and a node
// that is behind seems to hide a change.
func (l *lookup) explain(ctx context.Context, s proof.Sealed, refusal error) error {
	c, err := s.Open(l.signers)
	if err != nil {
		return l.unknownSigner(s, refusal)
	}
	var known largest
	if _, err := l.cache.read(Logs, keyOf(c.Origin), &known); err != nil {
		return err
	}
	behind, err := l.compare(ctx, known.Sealed, s, c)
	behind = behind && errors.Is(refusal, proof.ErrFewer)
	if behind && err == nil {
		return errBehind
	}
	if !isLie(err) && (known.Trust != l.signers.Sum() || l.mayConsult()) {
		if theirs := l.askWitnesses(ctx, c); err == nil || isLie(theirs) {
			err = theirs
		}
	}
	if err != nil && (behind || classify(err).Kind == Unverifiable) { // a node that is cut off is behind, and has no tiles
		return err
	}
	if _, epoch := proof.SplitOrigin(c.Origin); epoch != 0 && errors.Is(refusal, proof.ErrFewer) {
		return fmt.Errorf("%w, or has lost it in a restore; the change's author must sign it again", refusal)
	}
	return cmp.Or(audit.CompareClocks(l.signers, s), refusal)
}

// unknownSigner explains a checkpoint that no key of the trust file has signed. A restored registry has a later
// log, which the trust file or the root zone names only some time after. Until then, that is an outage.
func (l *lookup) unknownSigner(s proof.Sealed, refusal error) error {
	if l.zone != nil {
		l.zone.Behind()
	}
	refusal = fmt.Errorf("%w (if the registry was restored from a backup or has a new signing key, "+
		"get the new trust file from the operator)", refusal)
	c, _ := (&proof.Bundle{Log: s.Log}).Checkpoint() // verify has parsed it
	host, _, _ := strings.Cut(c.Origin, "/")
	_, epoch := proof.SplitOrigin(c.Origin)
	restored := false
	for _, log := range l.signers.Logs() {
		if _, known := proof.SplitOrigin(log.Origin); log.Country == l.country && known >= epoch {
			return refusal
		}
		restored = restored || log.Country == l.country && strings.HasPrefix(log.Origin, host+"/")
	}
	if restored {
		return errorf(Unreachable, "%v", refusal)
	}
	return refusal
}

func isLie(err error) bool { return err != nil && classify(err).Lie != nil }

// mayConsult limits how often a refusal makes the resolver ask the witnesses of a country: once a second.
func (l *lookup) mayConsult() bool {
	now := l.options.Now().Unix()
	before, _ := l.consulted.Swap(l.country, now)
	return before != now
}

// present is the newest log of a country.
type present struct {
	Origin    string `json:"origin"`
	Epoch     uint64 `json:"epoch"`
	Restarted string `json:"restarted,omitzero"` // origin of the log before
}

// enterLog notes that c is of the present log of its country, and returns the origin of the log before. It
// refuses a log that has a successor. Otherwise a registry could go on with both.
func (s shelves) enterLog(ctx context.Context, c proof.Checkpoint, signers *proof.Trust) (restarted string, err error) {
	country, _ := proof.SplitOrigin(c.Origin)
	for {
		var p present
		before, err := s.read(Logs, keyOf(string(country)), &p)
		next := present{c.Origin, c.Epoch, p.Restarted}
		switch {
		case err != nil || p == next:
			return p.Restarted, err
		case p.Origin == c.Origin: // of a key that is no longer trusted
		case p.Epoch > c.Epoch && signers.Names(p.Origin):
			return "", errorf(Stale, "the answer is from the log %s, which has ended: %s has replaced it", c.Origin, p.Origin)
		case p.Epoch != c.Epoch:
			next.Restarted = p.Origin
		}
		if _, err := s.swap(ctx, Logs, keyOf(string(country)), before, next); err != nil {
			return "", err
		}
	}
}

// EvidenceKey returns the key under which the evidence of a lie is kept, on the shelf Evidence. Evidence of a
// wrong clock has a key of its own, because it does not end the trust in a log.
func EvidenceKey(origin string, claim audit.Claim) Key {
	if claim == audit.Clock {
		return keyOf(origin + "\nclock")
	}
	return keyOf(origin)
}

// keepEvidence keeps the evidence that err may have, unless there is good evidence already. It returns err.
func (s shelves) keepEvidence(err error, signers *proof.Trust) error {
	lie, ok := errors.AsType[*audit.Lie](err)
	if !ok {
		return err
	}
	k := EvidenceKey(lie.Origin, lie.Evidence.Claim)
	if old, _ := s.evidence(k, signers); old != nil {
		return err
	}
	if failed := s.Update(Evidence, k, func([]byte) []byte { return lie.Evidence.Line() }); failed != nil {
		return fmt.Errorf("%w (the evidence could not be kept: %v)", err, failed)
	}
	return err
}

// checkEvidence returns the *audit.Lie of a log that is known to have forked.
func (s shelves) checkEvidence(origin string, signers *proof.Trust) error {
	lie, err := s.evidence(EvidenceKey(origin, audit.Fork), signers)
	if lie != nil {
		return lie
	}
	return err
}

// evidence returns the lie that kept evidence proves. Evidence against a key which is no longer trusted
// proves none.
func (s shelves) evidence(k Key, signers *proof.Trust) (lie *audit.Lie, err error) {
	text, err := s.read(Evidence, k, new(audit.Evidence))
	if text != nil {
		lie, _ = audit.Check(bytes.NewReader(text), signers)
	}
	return lie, err
}
