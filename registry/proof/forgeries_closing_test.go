package proof

import (
	"strings"

	"github.com/transparency-dev/formats/log"
)

// closingForgeries tamper with a closing, which is the source registry's proof of a move. Step 24 of FORMAT.md applies the log
// and policy checks to closings too. Each forgery fails one of those checks.
var closingForgeries = map[string]forgery{
	"a closing with extra data in the proof of its seal": {24, inClosing(func(q *verifyArgs) {
		q.b.Log = strings.Replace(q.b.Log, "index", "extra AAAA\nindex", 1)
	}), "proof of its move 1: log: expected a C2SP tlog-proof without extra data"},
	"a closing whose checkpoint has a fourth line": {24, inClosing(func(q *verifyArgs) {
		q.resign(func(c *log.Checkpoint) string { return string(c.Marshal()) + "more\n" })
	}), "proof of its move 1: checkpoint of registry.example/fr: expected three lines"},
	"a closing that only witnesses signed": {24, inClosing(func(q *verifyArgs) {
		q.b.Log = strings.Replace(q.b.Log, signatureLineOf(q.b.Log, originFR), "", 1)
	}), "proof of its move 1: checkpoint of registry.example/fr: expected a note that a key of the trust file signed"},
	"a closing with a wrong index of its seal": {24, inClosing(func(q *verifyArgs) {
		q.b.Log = strings.Replace(q.b.Log, "index ", "index 1", 1)
	}), "expected the last leaf"},

	"a closing with a wrong map proof of its policy": {24, inClosing(func(q *verifyArgs) {
		q.b.Policy.Map[len(q.b.Policy.Map)-1] ^= 1
	}), "proof of its move 1: the policy: the Merkle map proof does not match"},
	"a closing with a policy from after its seal": {24, inClosing(func(q *verifyArgs) {
		q.memRegistry.now += 5000
		q.setPolicy(q.nextPolicy("desk"), "desk")
		q.memRegistry.now -= 5000
		q.prove(q.alice)
	}), "is not between those of the entry before and of the seal"},
	"a closing with a hidden policy": {24, inClosing(func(q *verifyArgs) {
		q.setPolicy(q.nextPolicy("desk"), "desk")
		q.prove(q.alice)
		q.b.Policy.Entries = q.b.Policy.Entries[:1]
	}), "proof of its move 1: the policy has 2 entries in the map, and 1"},
	"a closing with a wrong salt of its policy": {24, inClosing(func(q *verifyArgs) {
		q.b.Policy.Entries[0].Salt[0] ^= 1
	}), "proof of its move 1: the policy: a time, a salt or a text"},
	"a closing whose policy has no entries": {24, inClosing(func(q *verifyArgs) {
		q.b.Policy.Entries = nil
	}), "proof of its move 1: the policy has 1 entries in the map: the bundle has none of them"},
	"a closing with a bad signature of its policy": {24, inClosing(func(q *verifyArgs) {
		p := q.nextPolicy("desk")
		q.logPolicy(&p, breakSignature(q.signed(&p, "desk")))
		q.prove(q.alice)
	}), "proof of its move 1: the policy, entry 1: the signature"},
	"a closing with a policy of another country": {24, inClosing(func(q *verifyArgs) {
		p := *q.policy
		p.Country = "it"
		q.replaceFirstPolicy(q.signed(&p, "desk"))
		q.prove(q.alice)
	}), "the policy is of country it"},
	"a closing with a skipped version of its policy": {24, inClosing(func(q *verifyArgs) {
		p := q.nextPolicy("desk")
		p.Version++
		q.setPolicy(p, "desk")
		q.prove(q.alice)
	}), "policy.version is 3: expected 2"},
	"a closing whose policy has another log's key": {24, inClosing(func(q *verifyArgs) {
		p := q.nextPolicy("desk")
		p.Checkpoint = []string{verifierKey(originFR, logKeyType, key("other"))}
		q.setPolicy(p, "desk")
		q.prove(q.alice)
	}), "proof of its move 1: the policy names other keys for checkpoints"},
}

// inClosing moves Alice's passport. The given function tampers with the source registry's bundle before that bundle is used as
// the closing.
func inClosing(tamper func(*verifyArgs)) func(*verifyArgs) {
	return func(q *verifyArgs) {
		q.leave()
		tamper(q)
		q.arrive("de", q.signed(q.arrival(), "safe"))
	}
}
