package proof

import (
	"strings"
	"time"

	"github.com/transparency-dev/formats/log"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// logForgeries violate FORMAT.md's verification steps for the bundle's form, the log and the map.
var logForgeries = map[string]forgery{
	"a page of more than 1 MiB": {1, func(q *verifyArgs) {
		q.text = "{" + strings.Repeat(" ", MaxBundle) + string(q.b.JSON()[1:])
	}, "bytes: expected at most 1048576"},
	"a page of 257 small entries": {1, func(q *verifyArgs) {
		record := &registry.Record{Kind: registry.Passport, Rotation: multikeys([]string{"safe"})}
		for range MaxEntries - 3 {
			q.memRegistry.now += day
			q.mustApply("safe", q.draft(registry.Update, q.alice, record))
		}
		q.prove(q.alice)
	}, "257 entries on one page"},
	"a bundle of version 0": {1, func(q *verifyArgs) {
		q.b.V = 0
	}, "version"},
	"an unknown member": {1, func(q *verifyArgs) {
		q.text = strings.TrimSuffix(string(q.b.JSON()), "}") + `,"note":1}`
	}, "not in the form of a bundle"},
	"a salt of 33 bytes": {1, func(q *verifyArgs) {
		salt := jws.EncodeBase64(q.b.Record.Entries[0].Salt[:])
		q.text = strings.Replace(string(q.b.JSON()), salt, salt+"A", 1)
	}, "not in the form of a bundle"},
	"65 providers": {1, func(q *verifyArgs) {
		for i := range registry.MaxStrands {
			q.b.Providers = append(q.b.Providers, *q.history(unusedID(i), 0))
		}
	}, "65 providers"},
	"a policy with an identifier": {1, func(q *verifyArgs) {
		q.b.Policy.ID = q.alice
	}, "members that only a record has"},
	"a policy with a destination": {1, func(q *verifyArgs) {
		q.b.Policy.To = "de"
	}, "members that only a record has"},
	"a policy with a closing": {1, func(q *verifyArgs) {
		q.b.Policy.Closings = []Closing{q.closing()}
	}, "members that only a record has"},
	"a provider without an identifier": {1, func(q *verifyArgs) {
		q.b.Providers = append(q.b.Providers, *q.history("", 0))
	}, "has no id"},

	"pages of two records": {2, func(q *verifyArgs) {
		q.splitPages()
		q.pages[0].Record.ID = q.vault
	}, "not about the same record"},
	"a page with a wrong start": {2, func(q *verifyArgs) {
		q.splitPages()
		q.b.Record.From++
	}, "the page begins after 3 entries: expected 2"},
	"a page that was not announced": {2, func(q *verifyArgs) {
		q.splitPages()
		q.pages[0].Record.More = false
	}, "expected nothing after it"},

	"extra data in the proof of the seal": {3, func(q *verifyArgs) {
		q.b.Log = strings.Replace(q.b.Log, "index", "extra AAAA\nindex", 1)
	}, "expected a C2SP tlog-proof without extra data"},
	"an index with a leading zero": {3, func(q *verifyArgs) {
		q.b.Log = strings.Replace(q.b.Log, "index ", "index 0", 1)
	}, "expected a C2SP tlog-proof"},
	"a checkpoint with a fourth line": {3, func(q *verifyArgs) {
		q.resign(func(c *log.Checkpoint) string { return string(c.Marshal()) + "more\n" })
	}, "expected three lines"},
	"a root of 33 bytes": {3, func(q *verifyArgs) {
		q.resign(func(c *log.Checkpoint) string {
			c.Hash = append(c.Hash, 0)
			return string(c.Marshal())
		})
	}, "a root of 33 bytes"},
	"a checkpoint that is too long": {3, func(q *verifyArgs) {
		q.b.Log += strings.Repeat("— unknown.example "+strings.Repeat("A", 4096)+"\n", 32)
	}, "expected at most 131072"},
	"101 signatures": {3, func(q *verifyArgs) { q.padSignatures(101) }, "malformed note"},

	"another registry's checkpoint": {4, func(q *verifyArgs) {
		q.resign(func(c *log.Checkpoint) string {
			c.Origin = "other.example/fr"
			return string(c.Marshal())
		})
	}, "which the trust file does not name"},
	"a checkpoint that only witnesses signed": {4, func(q *verifyArgs) {
		log, cosigned, _ := strings.Cut(q.b.Log, "\n— registry.example/fr ")
		_, cosigned, _ = strings.Cut(cosigned, "\n")
		q.b.Log = log + "\n" + cosigned
	}, "not signed by a key that the trust file names for this log"},
	"a bad signature of the log": {4, func(q *verifyArgs) {
		q.b.Log = breakNoteSignature(q.b.Log, originFR)
	}, "the signature of registry.example/fr on the checkpoint"},
	"a checkpoint of a former log": {4, func(q *verifyArgs) {
		q.trust = trustAbroad("de")
	}, "which the trust file does not name"},

	"a bad cosignature beside a good quorum": {5, func(q *verifyArgs) {
		q.b.Log = breakNoteSignature(q.b.Log, "witness.example/2")
	}, "the signature of witness.example/2"},
	"a bad signature before a good one of its key": {5, func(q *verifyArgs) {
		good := signatureLineOf(q.b.Log, "witness.example/2")
		q.b.Log = breakNoteSignature(q.b.Log, "witness.example/2") + good
	}, "the signature of witness.example/2"},
	"another origin's cosignature": {5, func(q *verifyArgs) {
		q.trust = strings.Replace(trustText, "quorum both", "quorum witnesses", 1)
		fr := q.b.Log
		q.origin = "registry.example/de"
		q.sign()
		_, good, _ := strings.Cut(fr, "— auditor.example/1 ")
		_, other, _ := strings.Cut(q.proof, "— auditor.example/1 ")
		q.b.Log = strings.Replace(fr, good, other, 1)
	}, "the signature of auditor.example/1 on the checkpoint is not for this text"},
	"a signature in loose base64": {5, func(q *verifyArgs) {
		text := []byte(q.b.Log)
		text[len(text)-len("A==\n")]++ // sets an unused bit
		q.b.Log = string(text)
	}, "not in canonical base64"},

	"an older checkpoint": {6, func(q *verifyArgs) {
		old := q.b.Log
		q.tick()
		q.republish()
		q.b.Log = old
	}, "the seal is not the last leaf of the log"},
	"a seal that is not the last leaf": {6, func(q *verifyArgs) {
		q.mustApply("safe", q.draft(registry.Update, q.alice, passport([]string{"safe"})))
		size := q.log.Size()
		q.sign()
		_, checkpoint, _ := strings.Cut(q.proof, "\n\n")
		q.b.Log = q.logProof(size-2, []byte(checkpoint))
	}, "expected the last leaf"},
	"a seal of another map": {6, func(q *verifyArgs) {
		signed := q.b.Log
		q.rewriteSalt(q.alice, 1)
		q.b = q.bundle(q.alice, 0)
		q.b.Log = signed
	}, "the seal is not the last leaf of the log"},
	"a wrong index of the seal": {6, func(q *verifyArgs) {
		q.b.Log = strings.Replace(q.b.Log, "index ", "index 1", 1)
	}, "expected the last leaf"},

	"no auditor": {7, func(q *verifyArgs) {
		q.cosigners = q.cosigners[:2]
		q.republish()
	}, "2 good cosignatures: expected the quorum \"both\""},
	"a cosigner counted twice": {7, func(q *verifyArgs) {
		q.trust = strings.Replace(trustText, "witnesses any", "witnesses all", 1)
		q.cosigners = []cosigner{q.cosigners[0], q.cosigners[0], q.cosigners[2]}
		q.republish()
	}, "2 good cosignatures: expected the quorum \"both\""},
	"a cosignature from long before the seal": {7, func(q *verifyArgs) {
		q.cosigners[2].at = q.clock().Add(-6 * time.Minute)
		q.republish()
	}, "that of auditor does not count, because it was made -6m0s after the seal"},
	"cosignatures half a second too early": {7, func(q *verifyArgs) { q.cosignEarly(500) }, "it was made -5m1s after the seal"},
	"the country's own cosigner": {7, func(q *verifyArgs) {
		q.trust = "log " + verifierKey(originFR, logKeyType, key(originFR)) +
			"\nwitness own " + verifierKey("registry.example/witness", cosignerKeyType, key("own")) + "\nquorum own"
		q.cosigners = []cosigner{{name: "registry.example/witness", key: "own"}}
		q.republish()
	}, "0 good cosignatures: expected the quorum \"own\""},
	"an old seal that is cosigned afresh": {7, func(q *verifyArgs) {
		for i := range q.cosigners {
			q.cosigners[i].at = q.now.Add(6 * time.Minute)
		}
		q.sign()
		q.b = q.bundle(q.alice, 0, q.strand)
		q.now = q.now.Add(4 * time.Minute)
	}, "that of one does not count, because it was made 6m0s after the seal"},

	"an older answer":          {8, func(q *verifyArgs) { q.now = q.now.Add(6 * time.Minute) }, "the answer is 6m0s old"},
	"a seal six minutes ahead": {8, func(q *verifyArgs) { q.now = q.now.Add(-6 * time.Minute) }, "the seal is 6m0s ahead"},
	"an old seal that needs no quorum": {8, func(q *verifyArgs) {
		q.requireNoQuorum()
		q.now = q.now.Add(6 * time.Minute)
	}, "the answer is 6m0s old"},
	"an old seal with a recent quorum": {8, func(q *verifyArgs) {
		for i := range q.cosigners {
			q.cosigners[i].at = q.clock().Add(4 * time.Minute)
		}
		q.republish()
		q.now = q.now.Add(6 * time.Minute)
	}, "the answer is 6m0s old"},
	"a quorum that was complete long ago": {8, func(q *verifyArgs) {
		for i := range q.cosigners {
			q.cosigners[i].at = q.clock().Add(-4 * time.Minute)
		}
		q.sign()
		q.b = q.bundle(q.alice, 0, q.strand)
		q.now = q.now.Add(2 * time.Minute)
	}, "the answer is 6m"},

	"a proof of absence for a record that is there": {9, func(q *verifyArgs) {
		nobody := registry.NewID("fr", registry.OpIDOf([32]byte{1}))
		q.b = q.bundle(q.alice, 0)
		q.b.Record.Map = q.mapProof(merkle.RecordKey(string(nobody)))
		q.b.Record.Entries = nil
	}, "absence"},
	"bits that do not rise": {9, func(q *verifyArgs) {
		m := q.b.Record.Map

		// Repeat the path's second-to-last step. A step is 33 bytes.
		step := len(m) - 33
		q.b.Record.Map = append(append(m[:step:step], m[step-33:step]...), m[step:]...)
	}, "expected ascending bits"},
	"a strand twice": {
		9,
		func(q *verifyArgs) { q.b.Strands = append(q.b.Strands, q.b.Strands[0]) },
		"strand purchases is in the bundle twice",
	},
	"a map proof under an older root": {9, func(q *verifyArgs) {
		old := q.b.Record
		q.mustApply("safe", q.update())
		q.prove(q.alice)
		q.b.Record = old
	}, "does not match the expected root hash"},
	"a false absence of a subject": {9, func(q *verifyArgs) {
		q.proveSubject(recordKey(q.alice))
		q.b.Subject.Map = Bytes{0}
	}, "the subject: "},

	"an answer from before a change that was proved": {10, func(q *verifyArgs) {
		old := q.b
		q.mustApply("safe", q.draft(registry.Update, q.alice, passport([]string{"safe"})))
		q.publish()
		q.earlier = q.bundle(q.alice, 0)
		q.b = old
	}, "4 entries in the map, and 5 were proved before: the registry hides a change"},
	"a history that was rewritten": {10, func(q *verifyArgs) {
		other := newScene(q)
		other.rewriteSalt(other.alice, 1)
		q.earlier = other.bundle(other.alice, 0)
	}, "the first 4 entries are not those that were proved before"},
	"a longer history that was rewritten": {10, func(q *verifyArgs) {
		other := newScene(q)
		other.rewriteSalt(other.alice, 1)
		q.earlier = other.bundle(other.alice, 0)
		q.mustApply("safe", q.update())
		q.prove(q.alice)
	}, "the first 4 entries are not those"},
	"a rewritten opening of a provider": {10, func(q *verifyArgs) {
		q.earlier = q.b
		q.subject(recordKey(q.vault)).opening.Chain[0] ^= 1
		q.republish()
	}, "the first 3 entries are not those"},

	"a page without entries": {
		11,
		func(q *verifyArgs) { q.b.Providers[0].From = 3 },
		"the bundle has a place in its history, and no entries",
	},
	"entries after others that the verifier does not know": {11, func(q *verifyArgs) {
		q.b = q.bundle(q.alice, 2)
	}, "the entries begin after 2 others, and the asker knows 0"},
	"a page without entries that announces more": {11, func(q *verifyArgs) {
		q.b.Providers[0].More = true
	}, "and no entries"},
	"a wrong count of omitted entries": {11, func(q *verifyArgs) {
		q.continueHistory()
		q.b.Record.From--
	}, "begin after 3 others, and the asker knows 4"},
	"a time that falls": {11, func(q *verifyArgs) {
		q.memRegistry.now -= 5000
		q.logUnchecked(key("safe"), q.update())
		q.memRegistry.now += 5000
		q.prove(q.alice)
	}, "is not between"},
	"a time after the seal": {11, func(q *verifyArgs) {
		q.memRegistry.now += 5000
		q.logUnchecked(key("safe"), q.update())
		q.memRegistry.now -= 5000
		q.prove(q.alice)
	}, "is not between"},

	"a wrong salt": {
		12,
		func(q *verifyArgs) { q.b.Record.Entries[0].Salt[0] ^= 1 },
		"a salt or a text of its entries is not the one in the log",
	},
	"a hidden status": {12, func(q *verifyArgs) {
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
	"a page after the last": {12, func(q *verifyArgs) { q.b.Record.More = true }, "the map has no more"},
	"a forged beginning": {12, func(q *verifyArgs) {
		other := newScene(q)
		other.rewriteSalt(other.alice, 1)
		q.earlier = other.bundle(other.alice, 0)
		q.mustApply("safe", q.draft(registry.Update, q.alice, passport([]string{"safe"})))
		q.republish()
		q.b = q.bundle(q.alice, 4)
	}, "or what comes before them is not"},
	"a history without its end": {12, func(q *verifyArgs) {
		q.prove(q.alice)
		q.b.Record.Entries = q.b.Record.Entries[:3]
	}, "4 entries in the map, and 3 in the bundle"},
	"a page that is not the last": {12, func(q *verifyArgs) {
		q.splitPages()
		q.b = q.pages[0]
		q.pages = nil
	}, "join it with the next"},
	"no history": {12, func(q *verifyArgs) {
		q.prove(q.alice)
		q.b.Record.Entries = nil
	}, "the bundle has none of them"},
	"a deactivation without its history": {12, func(q *verifyArgs) {
		q.mustApply("safe", q.draft(registry.Deactivate, q.alice, nil))
		q.prove(q.alice)
		q.b.Record.Entries = nil
	}, "the bundle has none of them"},
	"a hidden policy": {12, func(q *verifyArgs) {
		q.setPolicy(q.nextPolicy("desk"), "desk")
		q.republish()
		q.b.Policy.Entries = q.b.Policy.Entries[:1]
	}, "the policy has 2 entries in the map, and 1"},
	"a policy without its history": {12, func(q *verifyArgs) {
		q.prove(unusedID(0))
		q.b.Policy.Entries = nil
	}, "the bundle has none of them"},
}
