package proof

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// historyForgeries violate FORMAT.md's verification steps for policies and records.
var historyForgeries = map[string]forgery{
	"a bad signature of the first policy": {13, func(q *verifyArgs) {
		q.replaceFirstPolicy(breakSignature(q.signed(q.policy, "desk")))
	}, "signature"},
	"a bad signature of a later policy": {13, func(q *verifyArgs) {
		p := q.nextPolicy("thief")
		q.logPolicy(&p, breakSignature(q.signed(&p, "desk")))
		q.republish()
	}, "signature"},
	"a policy of another country": {13, func(q *verifyArgs) {
		q.policy.Country = "de"
		q.replaceFirstPolicy(q.signed(q.policy, "desk"))
	}, "the policy is of country de"},

	"a skipped version of the policy": {14, func(q *verifyArgs) {
		p := q.nextPolicy("desk")
		p.Version++
		q.setPolicy(p, "desk")
		q.republish()
	}, "policy.version is 3: expected 2"},
	"a policy of a thief": {14, func(q *verifyArgs) {
		q.setPolicy(q.nextPolicy("thief"), "thief")
		q.republish()
	}, "expected an accreditation key that the current policy lists"},
	"a shorter recovery window": {14, func(q *verifyArgs) {
		p := q.nextPolicy("desk")
		p.RecoveryWindow++
		q.setPolicy(p, "desk")
		p.Version++
		p.RecoveryWindow--
		q.setPolicy(p, "desk")
		q.republish()
	}, "cannot be shortened"},
	"a successor of a later log": {14, func(q *verifyArgs) {
		q.takeOver(2)
	}, "expected an accreditation key that the current policy lists"},
	"a successor of another country": {14, func(q *verifyArgs) {
		q.trust += SuccessorLine("registry.example/de/1", key("successor").Multikey())
		q.setPolicy(q.nextPolicy("successor"), "successor")
		q.republish()
	}, "expected an accreditation key that the current policy lists"},
	"a successor that takes over twice": {14, func(q *verifyArgs) {
		q.takeOver(1)
		q.setPolicy(q.nextPolicy("desk"), "successor")
		q.setPolicy(q.nextPolicy("successor"), "successor")
		q.republish()
	}, "expected an accreditation key that the current policy lists"},
	"a successor that does not list itself": {14, func(q *verifyArgs) {
		q.trust += SuccessorLine(originFR+"/1", key("successor").Multikey())
		q.setPolicy(q.nextPolicy("desk"), "successor")
		q.republish()
	}, "expected an accreditation key that the current policy lists"},

	"a policy with another log's key": {15, func(q *verifyArgs) {
		p := *q.policy
		p.Version = 2
		p.Checkpoint = []string{verifierKey(originFR, logKeyType, key("other"))}
		q.setPolicy(p, "desk")
		q.republish()
	}, "names other keys for checkpoints"},
	"an accreditation key that the zone lacks": {15, func(q *verifyArgs) {
		q.admitted = multikeys([]string{"other"})
	}, "accredits with the key"},
	"a checkpoint key that the zone lacks": {15, func(q *verifyArgs) {
		p := q.nextPolicy("desk")
		p.Checkpoint = append(p.Checkpoint, logKey("other.example/fr"))
		q.setPolicy(p, "desk")
		q.republish()
		q.admitted = p.Accreditation
	}, "names the checkpoint key"},

	"no policy": {16, func(q *verifyArgs) { q.b.Policy = nil }, "does not prove the policy that its entries are judged by"},
	"the log of another country": {16, func(q *verifyArgs) {
		q.enter("de")
		q.prove(q.alice)
	}, "and the checkpoint is of registry.example/de"},
	"a move that only the old country has proved": {16, func(q *verifyArgs) {
		q.leave()
		q.earlier = q.b
		q.enter("de")
		q.trust = trustText + "log " + logKey(q.origin) + "\n"
		q.prove(q.alice)
	}, "and the checkpoint is of registry.example/de"},
	"an absence in another country with a closing attached": {16, func(q *verifyArgs) {
		q.leave()
		closing := q.closing()
		q.enter("de")
		q.prove(q.alice)
		q.b.Record.Closings = []Closing{closing}
	}, "proves 1 closings: expected 0"},

	"a record for an identifier that is not its own": {17, func(q *verifyArgs) {
		create := q.operation(q.draft(registry.Create, "", passport([]string{"bob"})), "bob")
		q.logEntry(merkle.TypeCreate, recordKey(unusedID(0)), 0, create.Message().Compact())
		q.prove(unusedID(0))
	}, "the operation is about"},
	"an update with another identifier": {17, func(q *verifyArgs) {
		c := q.update()
		c.ID = unusedID(0)
		q.logEntry(merkle.TypeUpdate, recordKey(q.alice), c.Seq, q.operation(c, "safe").Message().Compact())
		q.prove(q.alice)
	}, "the operation is about"},
	"a history without its beginning": {17, func(q *verifyArgs) {
		delete(q.subjects, recordKey(q.alice))
		q.forge(q.update(), "safe")
	}, "is not known here"},
	"an operation twice": {17, func(q *verifyArgs) {
		q.logEntry(merkle.TypeUpdate, recordKey(q.alice), 2, q.b.Record.Entries[2].JWS)
		q.prove(q.alice)
	}, "appears twice"},
	"a wrong predecessor": {17, func(q *verifyArgs) {
		c := q.update()
		c.Prev = q.alice.Create()
		q.forge(c, "safe")
	}, "is not the head"},
	"a skipped seq": {17, func(q *verifyArgs) {
		c := q.update()
		c.Seq++
		q.forge(c, "safe")
	}, "payload.seq is 5"},

	"an operation with an unknown member": {18, func(q *verifyArgs) {
		valid := q.operation(q.update(), "safe").Message()
		payload := append([]byte(`{"note":1,`), valid.Payload()[1:]...)
		msg, err := jws.Sign(key("safe"), valid.Header().Kid, valid.Header().Typ, payload)
		check(q, err)
		q.logEntry(merkle.TypeUpdate, recordKey(q.alice), 4, msg.Compact())
		q.prove(q.alice)
	}, "unknown member"},
	"a bad signature of a create": {18, func(q *verifyArgs) {
		create := q.operation(q.draft(registry.Create, "", passport([]string{"bob"})), "bob")
		q.logBadlySigned(create)
		q.prove(create.ID)
	}, "signature"},
	"a bad signature of an update": {18, func(q *verifyArgs) {
		q.logBadlySigned(q.operation(q.update(), "safe"))
		q.prove(q.alice)
	}, "signature"},
	"a bad signature that was undone": {18, func(q *verifyArgs) {
		update := q.operation(q.update(), "new phone")
		_, err := q.records[q.alice].Apply(update, q.memRegistry.now)
		check(q, err)
		q.logBadlySigned(update)
		q.forge(q.recovery(), "safe")
	}, "signature"},

	"an operation of a thief": {19, func(q *verifyArgs) {
		q.forge(q.update(), "thief")
	}, "expected a key of the record's rotation"},
	"a recovery by a weaker key": {19, func(q *verifyArgs) {
		q.mustApply("safe", q.update())
		q.forge(q.recovery(), "new phone")
	}, "too weak"},
	"a late recovery": {19, func(q *verifyArgs) {
		q.mustApply("new phone", q.update())
		q.memRegistry.now += 3 * day
		q.forge(q.recovery(), "safe")
	}, "cannot undo"},
	"an update after a deactivation": {19, func(q *verifyArgs) {
		q.mustApply("safe", q.draft(registry.Deactivate, q.alice, nil))
		q.forge(q.update(), "safe")
	}, "is deactivated"},
	"an update after a transfer": {19, func(q *verifyArgs) {
		q.transfer()
		q.forge(q.update(), "safe")
	}, "is moving to de"},
	"an update after a closing": {19, func(q *verifyArgs) {
		t := newTraveller(q)
		t.transfer("de")
		t.close()
		t.operate(t.next(registry.Update), "safe")
	}, "dcann-arrival+jwt"},
	"a recovery after a closing": {19, func(q *verifyArgs) {
		t := newTraveller(q)
		t.transfer("de")
		t.close()
		q.lengthenWindow("desk")
		t.undo()
	}, "dcann-arrival+jwt"},
	"a recovery across an arrival": {19, func(q *verifyArgs) {
		t := newTraveller(q)
		t.moveThrough("de")
		q.lengthenWindow("foreign desk")
		t.undo()
	}, "cannot undo"},
	"a transfer of an organisation": {19, func(q *verifyArgs) {
		c := q.draft(registry.Transfer, q.vault, organisation("Vault One", "https://one.example/"))
		c.To = "de"
		q.forge(c, "vault")
	}, "only passports move"},
	"a transfer to the same country": {19, func(q *verifyArgs) {
		newTraveller(q).transfer("fr")
	}, "the passport's current country"},
	"a fifth transfer": {19, func(q *verifyArgs) {
		t := newTraveller(q)
		t.moveThrough("de", "it", "es", "pt")
		t.transfer("nl")
	}, "has moved 4 times"},

	"an operation that was dated ahead": {20, func(q *verifyArgs) {
		c := q.update()
		c.Iat += 601
		q.forge(c, "safe")
	}, "iat is 601 s after the entry: expected at most 600"},
	"an operation beyond a smaller skew": {20, func(q *verifyArgs) {
		q.setSkew(60)
		c := q.update()
		c.Iat += 61
		q.forge(c, "safe")
	}, "expected at most 60"},
	"a status that was dated ahead": {20, func(q *verifyArgs) {
		c := q.status(registry.OrgActive)
		c.Iat += 601
		q.logStatus(q.signed(c, "desk"))
	}, "iat is 601 s"},
	"an arrival that was dated ahead": {20, func(q *verifyArgs) {
		q.leave()
		c := q.arrival()
		c.Iat += 700
		q.arrive("de", q.signed(c, "safe"))
	}, "iat is"},

	"a status signed by an unknown key": {21, func(q *verifyArgs) {
		q.logStatus(q.signed(q.status(registry.OrgActive), "thief"))
	}, "expected an accreditation key of this registry"},
	"a status signed by a withdrawn key": {21, func(q *verifyArgs) {
		q.setPolicy(q.nextPolicy("new desk"), "desk")
		q.logStatus(q.signed(q.status(registry.OrgActive), "desk"))
	}, "expected an accreditation key of this registry"},
	"a status of an unknown key before policy 1": {21, func(q *verifyArgs) {
		q.beginLogWithPolicy(1)
	}, "expected an accreditation key of this registry"},
	"a bad signature of a status": {21, func(q *verifyArgs) {
		q.logStatus(breakSignature(q.signed(q.status(registry.OrgActive), "desk")))
	}, "signature"},
	"a status of another organisation": {21, func(q *verifyArgs) {
		c := q.status(registry.OrgActive)
		c.Sub = unusedID(0)
		q.logStatus(q.signed(c, "desk"))
	}, "the status is about"},
	"a status twice": {21, func(q *verifyArgs) {
		q.logStatus(q.history(q.vault, 0).Entries[1].JWS)
	}, "is there twice"},
	"a status for an earlier identity": {21, func(q *verifyArgs) {
		c := q.status(registry.OrgActive)
		q.mustApply("vault", q.draft(registry.Update, q.vault, organisation("Vault Two", "https://one.example/")))
		q.logStatus(q.signed(c, "desk"))
	}, "has another name"},
	"a status for an unknown operation": {21, func(q *verifyArgs) {
		c := q.status(registry.OrgActive)
		c.Head = q.alice.Create()
		q.logStatus(q.signed(c, "desk"))
	}, "is not an operation of"},
	"a status after a revocation": {21, func(q *verifyArgs) {
		check(q, q.submitStatus(q.status(registry.OrgRevoked), "desk"))
		c := q.status(registry.OrgActive)
		q.logStatus(q.signed(c, "desk"))
	}, "which is final"},
	"an epoch that falls": {21, func(q *verifyArgs) {
		c := q.status(registry.OrgActive)
		c.Epoch = 2
		check(q, q.submitStatus(c, "desk"))
		c.Epoch = 1
		q.logStatus(q.signed(c, "desk"))
	}, "it never falls"},
	"a status older than the one in force": {21, func(q *verifyArgs) {
		c := q.status(registry.OrgActive)
		c.Iat -= 60
		q.logStatus(q.signed(c, "desk"))
	}, "expected no older"},

	"a missing second entry of a changed standing": {22, func(q *verifyArgs) {
		q.forge(q.draft(registry.Update, q.vault, organisation("Vault Two", "https://one.example/")), "vault")
	}, "expected the salt of a second leaf"},
	"a second entry that nothing caused": {22, func(q *verifyArgs) {
		q.b.Record.Entries[0].OrgStatus = &Bytes32{}
	}, "expected no second leaf"},
	"a second entry of a closing": {22, func(q *verifyArgs) {
		q.leave()
		entries := q.b.Record.Entries
		entries[len(entries)-1].OrgStatus = &Bytes32{}
	}, "appears twice"},
	"a second entry of an arrival": {22, func(q *verifyArgs) {
		q.move()
		entries := q.b.Record.Entries
		entries[len(entries)-1].OrgStatus = &Bytes32{}
	}, "dcann-op+sd-jwt"},

	"an erasure without a deactivation": {23, func(q *verifyArgs) {
		before := q.b
		q.logUnchecked(key("safe"), q.draft(registry.Erase, q.alice, nil))
		q.republish()
		q.b = &Bundle{V: 1, Log: q.b.Log, Seal: q.b.Seal, Record: &History{ID: q.alice, Map: q.b.Record.Map}}
		q.earlier = before
	}, "erased by entry 5: expected a deactivation before that"},
	"a revocation that was taken back": {23, func(q *verifyArgs) {
		c := registry.StatusContent{Sub: q.vault, Head: q.records[q.vault].Lineage().Head, Status: registry.OrgRevoked, Epoch: 1}
		check(q, q.submitStatus(c, "desk"))
		q.publish()
		q.earlier = q.bundle(q.vault, 0)
		q.appendLeaf(merkle.TypeActive, merkle.RecordKey(string(q.vault)), 3, "")
		q.republish()
	}, "is active, and was proved to be revoked, which is final"},
	"an erasure right after the create": {23, func(q *verifyArgs) {
		create := q.operation(q.draft(registry.Create, "", passport([]string{"bob"})), "bob")
		check(q, q.submit(create))
		q.logEntry(merkle.TypeErase, recordKey(create.ID), 1, "")
		q.prove(create.ID)
		q.b.Record.Entries = nil
	}, "erased by entry 2"},
	"an erasure right after a move": {23, func(q *verifyArgs) {
		q.leave()
		q.earlier = q.b
		q.logEntry(merkle.TypeErase, recordKey(q.alice), 5, "")
		q.prove(q.alice)
		q.b.Record.Entries = nil
	}, "erased by entry 7"},
	"an erased record with its entries": {23, func(q *verifyArgs) {
		q.erase()
		q.prove(q.alice)
	}, "still has entries"},
	"an erasure that was taken back": {23, func(q *verifyArgs) {
		q.erase()
		q.earlier = q.b
		q.logEntry(merkle.TypeMoved, recordKey(q.alice), 6, "")
		q.prove(q.alice)
		q.b.Record.Entries = nil
		q.b.Record.To = "de"
	}, "proved to be erased"},
	"an unknown standing": {23, func(q *verifyArgs) {
		q.subject(recordKey(q.alice)).opening.Status = 9
		q.prove(q.alice)
		q.b.Record.Entries = nil
	}, "which this version does not know"},
}
