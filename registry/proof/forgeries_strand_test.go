package proof

import (
	"github.com/dcann/dcann/registry"
)

// strandForgeries violate FORMAT.md's verification steps for strands and for the requested subject.
var strandForgeries = map[string]forgery{
	"a strand of somebody else": {28, func(q *verifyArgs) {
		q.b = q.bundle(q.alice, 0, disclosure(q, q.vault, "other"))
	}, "is not in the record"},
	"a strand of a deactivated passport": {28, func(q *verifyArgs) {
		q.mustApply("safe", q.draft(registry.Deactivate, q.alice, nil))
		q.republish()
	}, "without an active record"},
	"a strand that the version lacks": {28, func(q *verifyArgs) {
		q.b.Version = q.alice.Create()
	}, "is not in the record"},
	"a version of another record": {28, func(q *verifyArgs) {
		q.prove(q.alice)
		q.b.Version = q.vault.Create()
	}, "is no operation of"},

	"a missing provider": {29, func(q *verifyArgs) { q.b.Providers = nil },
		"strand purchases: the bundle does not prove its provider"},

	"a hidden withdrawal": {30, func(q *verifyArgs) {
		before := q.b.Strands[0]
		check(q, q.submitAcceptance(q.alice, q.strand, false, "sign-1"))
		q.republish()
		q.b.Strands[0].Last = before.Last
		q.b.Strands[0].Chain = before.Chain
	}, "strand purchases: the statement of its provider is not the last one in the log"},
	"no acceptance": {
		30,
		func(q *verifyArgs) { q.b.Strands[0].Last = nil },
		"the last statement of its provider is missing",
	},
	"an acceptance that is not in the log": {30, func(q *verifyArgs) {
		placed := q.b.Strands[0]
		delete(q.subjects, q.strandKey())
		q.republish()
		q.b.Strands[0].Last = placed.Last
	}, "and the map has none"},
	"a chain without a statement": {30, func(q *verifyArgs) {
		placed := q.b.Strands[0]
		delete(q.subjects, q.strandKey())
		q.republish()
		q.b.Strands[0].Chain = placed.Chain
	}, "and the map has none"},
	"an acceptance for another passport": {30, func(q *verifyArgs) {
		c := q.acceptance()
		c.Sub = unusedID(0)
		q.logAcceptance(c, "sign-1")
	}, "is about another strand, or not by its provider"},
	"an acceptance of another strand": {30, func(q *verifyArgs) {
		c := q.acceptance()
		c.Strand = registry.DigestOf([32]byte{1})
		q.logAcceptance(c, "sign-1")
	}, "is about another strand, or not by its provider"},
	"an acceptance by another provider": {30, func(q *verifyArgs) {
		c := q.acceptance()
		c.Iss = unusedID(0)
		q.logAcceptance(c, "sign-1")
	}, "is about another strand, or not by its provider"},

	"an acceptance that somebody else signed": {31, func(q *verifyArgs) {
		q.logAcceptance(q.acceptance(), "thief")
		q.b.Providers[0] = *q.history(q.vault, 0)
	}, "strand purchases: the signature does not match the key"},

	"an entry with an ordinary subject": {32, func(q *verifyArgs) {
		last := q.b.Strands[0].Last
		q.proveSubject(q.strandKey())
		q.b.Subject.Last = last
	}, "if it is the root zone, and only then"},
	"a chain with an ordinary subject": {32, func(q *verifyArgs) {
		q.proveSubject(q.strandKey())
		q.b.Subject.Chain = new(Bytes32)
	}, "if it is the root zone, and only then"},
	"a zone version that is not in the log": {32, func(q *verifyArgs) {
		q.logZone(zoneVersion(2))
		q.b.Subject.Last.JWS = zoneVersion(1)
	}, "is not the last one in the log"},
	"a malformed zone version": {32, func(q *verifyArgs) {
		q.logZone("{}")
	}, "zone"},

	"another record than the requested one": {33, func(q *verifyArgs) {
		q.id = unusedID(0)
	}, "is not about the requested identifier"},
	"the requested record only as a provider": {33, func(q *verifyArgs) {
		q.id = q.vault
	}, "is not about the requested identifier"},
}
