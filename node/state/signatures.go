package state

import (
	"bytes"
	"crypto/sha256"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file verifies the signatures in the Raft entries that this node did not propose.
//
// From versionWithSignatures on, the result decides what ApplyBatch writes, so all nodes must reach the same result. The
// verification therefore depends only on the command's bytes and on the record version that the command names in its Pins field.
// testdata/signatures.json has the edge cases.

// receivedObject holds the results of parsing and verifying the signed object in a decoded command.
type receivedObject struct {
	object   registry.Signed // nil if parseErr is set
	parseErr error

	message jws.Message // zero if formErr is set
	formErr error       // set if the bytes are not a JWS, or if the payload lacks an attached disclosure's digest

	key       jws.Multikey // the key against which the signature was checked
	signature error        // the verification error; nil if the signature is valid
}

// decodeEntries decodes the batch of each command entry that is not applied yet. It parses and verifies the commands on all
// cores. The batch of a damaged entry is nil.
func (s *Store) decodeEntries(entries []Entry) []*Batch {
	applied, _ := s.AppliedIndexAndTerm()
	batches := make([]*Batch, len(entries))
	changed := make([]*Batch, len(entries)) // batches that this node proposed, but whose bytes have changed since
	var unchecked []*Command
	for i, e := range entries {
		if e.Configuration || e.Index <= applied {
			continue
		}

		own, intact := s.own.take(e.Data)
		if intact {
			batches[i] = own
			continue
		}
		changed[i] = own

		batch, err := DecodeBatch(e.Data)
		if err != nil {
			continue // applyEntry reports the error
		}
		batches[i] = batch
		for j := range batch.Commands {
			c := &batch.Commands[j]
			if spec := specOf(c.Type); spec != nil && spec.replay != nil {
				unchecked = append(unchecked, c)
			}
		}
	}
	s.receiveAll(unchecked)

	// If an entry that this node proposed was damaged after encoding, it may be fatal to all other nodes. This node then applies
	// its cached, undamaged batch and keeps running, so that the operator can recover the cluster from it.
	for i, own := range changed {
		if own != nil && s.isFatalToApply(batches[i]) {
			batches[i] = own
		}
	}
	return batches
}

// isFatalToApply reports whether the batch b is so damaged that a node would stop rather than apply it. b is nil if it could not
// be decoded.
func (s *Store) isFatalToApply(b *Batch) bool {
	if b == nil {
		return true
	}
	unparsed := func(c Command) bool { return c.received != nil && c.received.parseErr != nil }
	return s.ClusterVersion() < versionWithSignatures && slices.ContainsFunc(b.Commands, unparsed)
}

// receiveAll parses and verifies the commands in parallel, and stores each result in the command's "received" field.
func (s *Store) receiveAll(commands []*Command) {
	var next atomic.Int64
	work := func() {
		for i := next.Add(1); i <= int64(len(commands)); i = next.Add(1) {
			c := commands[i-1]
			c.received = receive(committed{s.db}, c)
		}
	}

	var workers sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(commands)) - 1 {
		workers.Go(work)
	}
	work()
	workers.Wait()
}

// receive parses a command's object, and verifies the object's signature with the key currently stored in r. An earlier command
// may still change that key before c is applied, so checkSignature looks the key up again.
func receive(r reader, c *Command) *receivedObject {
	o := new(receivedObject)
	o.object, o.parseErr = specOf(c.Type).replay(c.Bytes)
	if o.parseErr == nil {
		o.message = o.object.Message()
	} else {
		o.message, o.formErr = parseEnvelope(c.Bytes)
	}

	key, _ := signingKey(r, c, o.message) // checkSignature reports any database error
	o.verify(key)
	return o
}

// parseEnvelope returns the JWS of an object without interpreting its payload. The signature covers the attached disclosures only
// through their digests, so parseEnvelope also checks that the payload contains each digest.
func parseEnvelope(raw []byte) (jws.Message, error) {
	parts := bytes.Split(bytes.TrimSuffix(raw, []byte("~")), []byte("~"))
	message, err := jws.Parse(parts[0], registry.MaxOperation)
	if err != nil {
		return jws.Message{}, err
	}

	isOperation := message.Header().Typ == registry.TypOperation
	if isOperation != bytes.HasSuffix(raw, []byte("~")) {
		return jws.Message{}, registry.Errorf(registry.Invalid, "expected ~ at the end of an operation, and of nothing else")
	}
	for _, disclosure := range parts[1:] {
		digest := registry.DigestOf(sha256.Sum256(disclosure))
		if !bytes.Contains(message.Payload(), []byte(digest)) {
			return jws.Message{}, registry.Errorf(registry.Invalid, "the signed payload lacks the digest of a disclosure")
		}
	}
	return message, nil
}

// signingKey returns the key that the header's kid names, or "" if there is no such key. A kid is either the key itself, or has
// the form <DID>#<key id>. In the second case, the DID must be that of the record in c.Pins.
func signingKey(r reader, c *Command, message jws.Message) (jws.Multikey, error) {
	kid := message.Header().Kid
	did, keyID, listed := strings.Cut(kid, "#")
	if !listed {
		return jws.Multikey(kid), nil
	}
	if len(c.Pins) != 1 || c.Pins[0].ID != registry.ID(did) {
		return "", nil
	}

	issuer, err := loadRecord(r, c.Pins[0].ID)
	if err != nil || issuer == nil {
		return "", err
	}
	for _, key := range issuer.Keys {
		if key.ID == keyID {
			return key.Key, nil
		}
	}
	return "", nil
}

func (o *receivedObject) verify(key jws.Multikey) {
	o.key = key
	if o.formErr != nil {
		o.signature = o.formErr
		return
	}

	public, err := jws.ParseMultikey(string(key))
	if err == nil {
		err = o.message.Verify(public)
	}
	o.signature = err
}

// checkSignature reports whether the current command has a bad signature. The caller has already checked that the records in
// c.Pins are unchanged.
func (a *applier) checkSignature(c *Command) (bad bool, err error) {
	o := c.received
	if o == nil { // either this node proposed the command, or the command carries no signed object
		return false, nil
	}

	key, err := signingKey(a.w, c, o.message)
	if err != nil {
		return false, err
	}
	if key != o.key {
		o.verify(key)
	}

	if o.signature != nil {
		a.onBadSignature(BadSignature{Index: a.w.applied.Index, What: c.Type, Why: o.signature, Rejected: a.rejectsBadSignatures()})
	}
	return o.signature != nil, nil
}

func (a *applier) rejectsBadSignatures() bool {
	return a.counters.ClusterVersion >= versionWithSignatures
}

// BadSignature describes a committed command whose signature does not verify.
type BadSignature struct {
	Index    uint64 // index of the Raft entry
	What     CommandType
	Why      error
	Rejected bool // false below cluster version 8, where the command is applied despite its bad signature
}

// errDamaged is the result of a command with a bad signature. The leader verified the client's signature before proposing the
// command, so the command must have been damaged afterwards, inside the registry.
var errDamaged = registry.Errorf(registry.Unavailable, "the request was not applied, "+
	"because it was damaged inside the registry: send the request again")
