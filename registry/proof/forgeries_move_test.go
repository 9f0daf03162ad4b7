package proof

import (
	"strings"

	"github.com/dcann/dcann/registry"
)

// moveForgeries violate FORMAT.md's verification steps for moves between countries.
var moveForgeries = map[string]forgery{
	"a closing by an unknown log": {24, func(q *verifyArgs) {
		q.move()
		q.trust = strings.Replace(q.trust, FormerLogLine(logKey(originFR)), "", 1)
	}, "which the trust file does not name"},
	"a bad signature of a closing": {24, func(q *verifyArgs) {
		q.move()
		c := &q.b.Record.Closings[0]
		c.Log = breakNoteSignature(c.Log, originFR)
	}, "proof of its move 1: the signature"},
	"a closing with another seal": {24, func(q *verifyArgs) {
		q.move()
		c := &q.b.Record.Closings[0]
		c.Seal.Time++
	}, "proof of its move 1: the seal"},
	"a closing with a wrong map proof": {24, func(q *verifyArgs) {
		q.move()
		c := &q.b.Record.Closings[0]
		c.Map[len(c.Map)-1] ^= 1
	}, "proof of its move 1"},
	"a closing with a forged policy": {24, func(q *verifyArgs) {
		q.setPolicy(q.nextPolicy("thief"), "thief")
		q.move()
	}, "proof of its move 1: the policy"},
	"a closing by a third country": {24, func(q *verifyArgs) {
		q.leave()
		history := q.subject(recordKey(q.alice))
		q.enter("it")
		q.subjects[recordKey(q.alice)] = history
		q.prove(q.alice)
		q.arrive("de", q.signed(q.arrival(), "safe"))
		q.trust += FormerLogLine(logKey("registry.example/it"))
	}, "from the log of country"},
	"a move without its closing": {24, func(q *verifyArgs) {
		q.move()
		q.b.Record.Closings = nil
	}, "belongs to country"},
	"a closing too many": {24, func(q *verifyArgs) {
		q.b.Record.Closings = []Closing{q.closing()}
	}, "proves 1 closings: expected 0"},
	"a closing without entries": {24, func(q *verifyArgs) {
		q.leave()
		q.b.Record.Closings = []Closing{q.closing()}
		q.b.Record.Entries = nil
	}, "proves 1 closings: expected 0"},

	"a closing within the recovery window": {25, func(q *verifyArgs) {
		q.transfer()
		q.closePassport()
	}, "its transfer is not final"},

	"an arrival without a closing": {26, func(q *verifyArgs) {
		t := newTraveller(q)
		t.transfer("de")
		q.memRegistry.now += 3 * day
		q.prove(q.alice)
		t.arrive()
	}, "dcann-op+sd-jwt"},
	"an arrival of a thief": {26, func(q *verifyArgs) {
		q.leave()
		q.arrive("de", q.signed(q.arrival(), "thief"))
	}, "expected a rotation key"},
	"a bad signature of an arrival": {26, func(q *verifyArgs) {
		q.leave()
		q.arrive("de", breakSignature(q.signed(q.arrival(), "safe")))
	}, "signature"},
	"an arrival of another passport": {26, func(q *verifyArgs) {
		q.leave()
		c := q.arrival()
		c.Sub = unusedID(0)
		q.arrive("de", q.signed(c, "safe"))
	}, "is about passport"},
	"an arrival from another country": {26, func(q *verifyArgs) {
		q.leave()
		c := q.arrival()
		c.From = "it"
		q.arrive("de", q.signed(c, "safe"))
	}, "comes from it"},
	"an arrival that names another seal": {26, func(q *verifyArgs) {
		q.leave()
		c := q.arrival()
		c.Seal = registry.DigestOf([32]byte{1})
		q.arrive("de", q.signed(c, "safe"))
	}, "names another seal"},
	"an arrival in a third country": {26, func(q *verifyArgs) {
		q.leave()
		q.arrive("it", q.signed(q.arrival(), "safe"))
	}, "from the log of country"},
	"a history that the old country has not closed": {26, func(q *verifyArgs) {
		q.move()
		q.b.Record.Entries[1].Salt[0] ^= 1
	}, "is not the one that country fr has closed"},

	"a destination without a move": {27, func(q *verifyArgs) {
		q.b.Record.To = "de"
	}, "expected another country"},
	"a move without a destination": {27, func(q *verifyArgs) {
		q.leave()
		q.b.Record.Entries = nil
		q.b.Record.To = ""
	}, "expected another country"},
	"a move to the same country": {27, func(q *verifyArgs) {
		q.leave()
		q.b.Record.Entries = nil
		q.b.Record.To = "fr"
	}, "expected another country"},
	"a destination that the transfer does not name": {27, func(q *verifyArgs) {
		q.leave()
		q.b.Record.To = "it"
	}, "names another country"},
}
