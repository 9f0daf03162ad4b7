package proof

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// verifyArgs holds the arguments of Verify. It begins with a valid bundle about Alice and her strand, and each case
// tampers with it.
type verifyArgs struct {
	*scene
	b       *Bundle
	trust   string
	earlier *Bundle // what the verifier has proved before; may be nil
	now     time.Time
}

// republish publishes a new seal, and rebuilds the bundle under it.
func (q *verifyArgs) republish() {
	q.publish()
	q.b = q.bundle(q.alice, 0, q.strand)
	q.now = q.clock()
}

// forgeries lists ways in which a registry could deceive a verifier, each with a part of the expected error.
// In the scene, Alice's passport has 4 entries: a create, an update, a theft and its recovery. Her provider, the vault,
// has 3: a create, the standing "pending" and its accreditation. The cosigners are two witnesses and an auditor, and the
// quorum "both" needs the auditor and one witness. Times may be five minutes off, so the cases use six. The number passed
// to bundle is how many entries to leave out at the start.
var forgeries = map[string]struct {
	tamper   func(*verifyArgs)
	wantText string
}{
	// the log
	"another registry's checkpoint": {func(q *verifyArgs) {
		q.origin = "registry.example/de"
		q.republish()
	}, "log \"registry.example/de\", which the trust file does not name"},
	"the log of another country": {func(q *verifyArgs) {
		q.origin = "registry.example/de"
		q.republish()
		q.trust = "log " + verifierKey(q.origin, logKeyType, key(q.origin)) + "\nquorum none"
		q.b.Policy = nil
	}, "belongs to country \"fr\", and the checkpoint is of registry.example/de"},
	"a checkpoint that only witnesses signed": {func(q *verifyArgs) {
		log, cosigned, _ := strings.Cut(q.b.Log, "\n— registry.example/fr ")
		_, cosigned, _ = strings.Cut(cosigned, "\n")
		q.b.Log = log + "\n" + cosigned
	}, "not signed by a key that the trust file names for this log"},
	"an older checkpoint": {func(q *verifyArgs) {
		old := q.b.Log
		q.tick()
		q.republish()
		q.b.Log = old
	}, "the seal is not the last leaf of the log"},
	"an older answer": {func(q *verifyArgs) { q.now = q.now.Add(6 * time.Minute) }, "the answer is 6m0s old"},
	"an answer from before a change that was proved": {func(q *verifyArgs) {
		old := q.b
		q.mustApply("safe", q.draft(registry.Update, q.alice, passport([]string{"safe"})))
		q.publish()
		q.earlier = q.bundle(q.alice, 0)
		q.b = old
	}, "4 entries in the map, and 5 were proved before: the registry hides a change"},
	"a seal that is not the last leaf": {func(q *verifyArgs) {
		q.mustApply("safe", q.draft(registry.Update, q.alice, passport([]string{"safe"})))
		size := q.log.Size()
		q.sign()
		_, checkpoint, _ := strings.Cut(q.proof, "\n\n")
		q.b.Log = q.logProof(size-2, []byte(checkpoint))
	}, "expected the last leaf"},
	"a seal six minutes ahead": {func(q *verifyArgs) { q.now = q.now.Add(-6 * time.Minute) }, "the seal is 6m0s ahead"},
	"a seal of another map":    {func(q *verifyArgs) { q.b.Seal.Root[0] ^= 1 }, "the seal is not the last leaf of the log"},
	"extra data in the proof of the seal": {func(q *verifyArgs) {
		q.b.Log = strings.Replace(q.b.Log, "index", "extra AAAA\nindex", 1)
	}, "expected a C2SP tlog-proof without extra data"},

	// the quorum
	"no auditor": {func(q *verifyArgs) {
		q.cosigners = q.cosigners[:2]
		q.republish()
	}, "2 good cosignatures: expected the quorum \"both\""},
	"a cosigner counted twice": {func(q *verifyArgs) {
		q.trust = strings.Replace(trustText, "witnesses any", "witnesses all", 1)
		q.cosigners = []cosigner{q.cosigners[0], q.cosigners[0], q.cosigners[2]}
		q.republish()
	}, "2 good cosignatures: expected the quorum \"both\""},
	"another origin's cosignature": {func(q *verifyArgs) {
		fr := q.b.Log
		q.origin = "registry.example/de"
		q.sign()
		_, good, _ := strings.Cut(fr, "— auditor.example/1 ")
		_, other, _ := strings.Cut(q.proof, "— auditor.example/1 ")
		q.b.Log = strings.Replace(fr, good, other, 1)
	}, "the signature of auditor.example/1 on the checkpoint is not for this text"},
	"an old seal that is cosigned afresh": {func(q *verifyArgs) {
		for i := range q.cosigners {
			q.cosigners[i].at = q.now.Add(6 * time.Minute)
		}
		q.sign()
		q.b = q.bundle(q.alice, 0, q.strand)
		q.now = q.now.Add(6 * time.Minute)
	}, "that of one does not count, because it was made 6m0s after the seal"},
	"a cosignature from long before the seal": {func(q *verifyArgs) {
		q.cosigners[2].at = q.clock().Add(-6 * time.Minute)
		q.republish()
	}, "that of auditor does not count, because it was made -6m0s after the seal"},
	"a quorum that was complete long ago": {func(q *verifyArgs) {
		for i := range q.cosigners {
			q.cosigners[i].at = q.clock().Add(-4 * time.Minute)
		}
		q.sign()
		q.b = q.bundle(q.alice, 0, q.strand)
		q.now = q.now.Add(2 * time.Minute)
	}, "the answer is 6m"},
	"the country's own cosigner": {func(q *verifyArgs) {
		q.trust = "log " + verifierKey(originFR, logKeyType, key(originFR)) +
			"\nwitness own " + verifierKey("registry.example/witness", cosignerKeyType, key("own")) + "\nquorum own"
		q.cosigners = []cosigner{{name: "registry.example/witness", key: "own"}}
		q.republish()
	}, "0 good cosignatures: expected the quorum \"own\""},

	// the map
	"swapped proofs": {func(q *verifyArgs) {
		q.b.Record.Map, q.b.Policy.Map = q.b.Policy.Map, q.b.Record.Map
	}, "the policy: the Merkle map proof does not match the expected root hash"},
	"a proof of absence for a record that is there": {func(q *verifyArgs) {
		nobody := registry.NewID("fr", registry.OpIDOf([32]byte{1}))
		q.b = q.bundle(q.alice, 0)
		q.b.Record.Map = q.mapProof(merkle.RecordKey(string(nobody)))
		q.b.Record.Entries = nil
	}, "absence"},
	"a record for an identifier that is not its own": {func(q *verifyArgs) {
		q.b.Record.ID = q.vault
	}, "does not match the expected root hash"},
	"bits that do not rise": {func(q *verifyArgs) {
		m := q.b.Record.Map

		// Repeat the last step but one of the path. A step has 33 bytes.
		step := len(m) - 33
		q.b.Record.Map = append(append(m[:step:step], m[step-33:step]...), m[step:]...)
	}, "expected ascending bits"},

	// the history
	"a history without its end": {
		func(q *verifyArgs) { q.b.Record.Entries = q.b.Record.Entries[:3] },
		"4 entries in the map, and 3 in the bundle",
	},
	"a history without its beginning": {func(q *verifyArgs) {
		q.b.Record.Entries = q.b.Record.Entries[1:]
	}, "is not known here"},
	"no history": {func(q *verifyArgs) { q.b.Record.Entries = nil }, "has 4 entries in the map: the bundle has none of them"},
	"a missing recovery": {func(q *verifyArgs) {
		q.b.Record.Entries = append(q.b.Record.Entries[:3:3], q.b.Record.Entries[2])
	}, "appears twice"},
	"a wrong salt": {
		func(q *verifyArgs) { q.b.Record.Entries[0].Salt[0] ^= 1 },
		"a salt or a text of its entries is not the one in the log",
	},
	"a time that falls":     {func(q *verifyArgs) { q.b.Record.Entries[2].Time = start }, "its time 1794900000000 is not between"},
	"a time after the seal": {func(q *verifyArgs) { q.b.Record.Entries[3].Time = q.seal.Time + 1 }, "and of the seal"},
	"an operation of a thief": {func(q *verifyArgs) {
		c := q.draft(registry.Update, q.alice, passport([]string{"thief"}))
		q.logUnchecked(key("thief"), c)
		q.republish()
	}, "expected a key of the record's rotation"},
	"an operation that was dated ahead": {func(q *verifyArgs) {
		c := q.draft(registry.Update, q.alice, passport([]string{"safe"}))
		c.Iat += 601
		q.logUnchecked(key("safe"), c)
		q.republish()
	}, "iat is 601 s after the entry: expected at most 600"},
	"an erasure without a deactivation": {func(q *verifyArgs) {
		before := q.b
		q.logUnchecked(key("safe"), q.draft(registry.Erase, q.alice, nil))
		q.republish()
		q.b = &Bundle{V: 1, Log: q.b.Log, Seal: q.b.Seal, Record: &History{ID: q.alice, Map: q.b.Record.Map}}
		q.earlier = before
	}, "erased by entry 5: expected a deactivation before that"},
	"an erasure without a deactivation, with its entries": {func(q *verifyArgs) {
		q.logUnchecked(key("safe"), q.draft(registry.Erase, q.alice, nil))
		q.republish()
	}, "entry 4: erase: the record must be deactivated"},
	"a hidden status": {func(q *verifyArgs) {
		check(q, q.submitStatus(registry.StatusContent{
			Sub:    q.vault,
			Head:   q.records[q.vault].Lineage().Head,
			Status: registry.OrgRevoked,
			Epoch:  1,
		}, "desk"))

		q.publish()
		q.b = q.bundle(q.vault, 0)
		q.b.Record.Entries = q.b.Record.Entries[:2]
	}, "4 entries in the map, and 3 in the bundle"},
	"a revocation that was taken back": {func(q *verifyArgs) {
		c := registry.StatusContent{Sub: q.vault, Head: q.records[q.vault].Lineage().Head, Status: registry.OrgRevoked, Epoch: 1}
		check(q, q.submitStatus(c, "desk"))
		q.publish()
		q.earlier = q.bundle(q.vault, 0)
		q.appendLeaf(merkle.TypeActive, merkle.RecordKey(string(q.vault)), 3, "")
		q.republish()
	}, "is active, and was proved to be revoked, which is final"},
	"a missing second entry of a changed standing": {func(q *verifyArgs) {
		q.b = q.bundle(q.vault, 0)
		q.b.Record.Entries[0].Standing = nil
	}, "the operation makes the organisation pending: expected the salt of a second leaf"},
	"a second entry that nothing caused": {func(q *verifyArgs) {
		q.b.Record.Entries[0].Standing = &Bytes32{}
	}, "expected no second leaf"},
	"a status signed by an unknown key": {func(q *verifyArgs) {
		q.b = q.bundle(q.vault, 0)
		c := registry.StatusContent{Sub: q.vault, Head: q.vault.Create(), Status: registry.OrgActive, Epoch: 1, Iat: q.now.Unix()}
		msg, err := c.Sign(key("thief"))
		check(q, err)
		q.b.Record.Entries[1].JWS = msg.Compact()
	}, "expected an accreditation key of this registry"},
	"a page of 10,000 operations": {func(q *verifyArgs) {
		for len(q.b.Record.Entries) < 10_000 {
			q.b.Record.Entries = append(q.b.Record.Entries, q.b.Record.Entries...)
		}
	}, "bytes: expected at most 1048576"},
	"a page of 257 small entries": {func(q *verifyArgs) {
		q.b.Record.Entries = make([]Entry, 257)
	}, "257 entries on one page: expected at most 256"},
	"a page after the last": {func(q *verifyArgs) { q.b.Record.More = true }, "the map has no more"},
	"a page without entries": {
		func(q *verifyArgs) { q.b.Providers[0].From = 3 },
		"the bundle has a place in its history, and no entries",
	},
	"a page that is not the last": {func(q *verifyArgs) {
		q.b.Record.Entries = q.b.Record.Entries[:3]
		q.b.Record.More = true
	}, "this page ends after 3 of 4 entries: join it with the next"},

	// a history that the verifier knows in part
	"entries after others that the verifier does not know": {func(q *verifyArgs) {
		q.b = q.bundle(q.alice, 2)
	}, "the entries begin after 2 others, and the asker knows 0"},
	"a forged beginning": {func(q *verifyArgs) {
		other := newScene(q)
		other.rewriteSalt(other.alice, 1)
		q.earlier = other.bundle(other.alice, 0)
		q.mustApply("safe", q.draft(registry.Update, q.alice, passport([]string{"safe"})))
		q.republish()
		q.b = q.bundle(q.alice, 4)
	}, "or what comes before them is not"},
	"a history that was rewritten": {func(q *verifyArgs) {
		other := newScene(q)
		other.rewriteSalt(other.alice, 1)
		q.earlier = other.bundle(other.alice, 0)
	}, "the first 4 entries are not those that were proved before"},

	// the policy
	"a skipped version of the policy": {func(q *verifyArgs) {
		for range 2 {
			p := *q.policy
			p.Version++
			q.setPolicy(p, "desk")
		}
		q.republish()
		q.b.Policy.Entries = append(q.b.Policy.Entries[:1:1], q.b.Policy.Entries[2])
	}, "policy.version is 3: expected 2"},
	"no policy": {func(q *verifyArgs) { q.b.Policy = nil }, "does not prove the policy that its entries are judged by"},
	"a policy with another log's key": {func(q *verifyArgs) {
		p := *q.policy
		p.Version = 2
		p.Checkpoint = []string{verifierKey(originFR, logKeyType, key("other"))}
		q.setPolicy(p, "desk")
		q.republish()
	}, "names other keys for checkpoints"},

	// strands
	"a missing provider": {func(q *verifyArgs) { q.b.Providers = nil }, "strand purchases: the bundle does not prove its provider"},
	"a hidden withdrawal": {func(q *verifyArgs) {
		before := q.b.Strands[0]
		check(q, q.submitAcceptance(q.alice, q.strand, false, "sign-1"))
		q.republish()
		q.b.Strands[0].Last = before.Last
		q.b.Strands[0].Chain = before.Chain
	}, "strand purchases: the statement of its provider is not the last one in the log"},
	"an acceptance that somebody else signed": {func(q *verifyArgs) {
		accepted := true
		c := registry.AcceptanceContent{Iss: q.vault, Sub: q.alice, Strand: q.strand.Digest, Accepted: &accepted, Iat: q.now.Unix()}
		msg, err := c.Sign(key("thief"), "sign-1")
		check(q, err)
		k := merkle.StrandKey(string(q.alice), q.strand.Text)
		salt := q.appendLeaf(merkle.TypeAccepted, k, 1, msg.Compact())
		q.subject(k).entries = append(q.subject(k).entries, Entry{Time: q.memRegistry.now, JWS: msg.Compact(), Salt: salt})
		q.republish()
		q.b.Providers[0] = *q.history(q.vault, 0)
	}, "strand purchases: the signature does not match the key"},
	"no acceptance": {
		func(q *verifyArgs) { q.b.Strands[0].Last = nil },
		"the last statement of its provider is missing",
	},
	"a strand of somebody else": {
		func(q *verifyArgs) { q.b.Strands[0].Disclosure = disclosure(q, q.vault, "other").Text },
		"is not in the record",
	},
	"a strand twice": {
		func(q *verifyArgs) { q.b.Strands = append(q.b.Strands, q.b.Strands[0]) },
		"strand purchases is in the bundle twice",
	},
}

// wantUnverifiable fails the test unless err is of the kind Unverifiable and contains wantText.
func wantUnverifiable(t testing.TB, err error, wantText string) {
	t.Helper()
	switch {
	case err == nil:
		t.Errorf("got no error, want one with %q", wantText)
	case !errors.Is(err, registry.Unverifiable) || !strings.Contains(err.Error(), wantText) || len(err.Error()) > 700:
		t.Errorf("got kind %s: %v\nwant unverifiable with %q, in at most 700 bytes", registry.KindOf(err), err, wantText)
	}
}
