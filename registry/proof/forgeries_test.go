package proof

import (
	"errors"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
)

// forgery is one way in which a registry could deceive a verifier. A forgery must have exactly one flaw. Forged entries are
// therefore logged correctly, so that their proofs are valid.
//
// In the scene, Alice's passport has 4 entries: a create, an update, a theft and its recovery. Her provider, the vault, has 3: a
// create, the status "pending" and its accreditation. The cosigners are two witnesses and an auditor, and the quorum "both" needs
// the auditor and one witness. Verify tolerates five minutes of clock skew, so the cases that must exceed this limit use six
// minutes.
type forgery struct {
	// step is the number of the check that the forgery violates. See "What a reader checks" in FORMAT.md.
	step     int
	tamper   func(*verifyArgs)
	wantText string // a substring of the expected error
}

var forgeries = []map[string]forgery{logForgeries, mapForgeries, historyForgeries, moveForgeries, closingForgeries, strandForgeries}

// validCases are bundles that a verifier must accept.
var validCases = map[string]func(*verifyArgs){
	"whole history":     func(*verifyArgs) {},
	"continued history": (*verifyArgs).continueHistory,
	"two pages":         (*verifyArgs).splitPages,
	"absence":           func(q *verifyArgs) { q.prove(unusedID(0)) },
	"erasure":           (*verifyArgs).erase,
	"deactivation":      func(q *verifyArgs) { q.forge(q.draft(registry.Deactivate, q.alice, nil), "safe") },
	"organisation":      func(q *verifyArgs) { q.prove(q.vault) },
	"provider history":  func(q *verifyArgs) { q.b.Providers[0] = *q.history(q.vault, 0) },
	"successor":         func(q *verifyArgs) { q.takeOver(1) },
	"admitted keys":     func(q *verifyArgs) { q.admitted = q.policy.Accreditation },
	"zone version":      func(q *verifyArgs) { q.logZone(zoneVersion(1)) },
	"subject":           func(q *verifyArgs) { q.proveSubject(q.strandKey()) },
	"departure":         (*verifyArgs).leave,
	"move":              (*verifyArgs).move,

	"status before the first logged policy": func(q *verifyArgs) { q.beginLogWithPolicy(2) },
	"status in the millisecond of a new policy": func(q *verifyArgs) {
		q.batch = true
		q.setPolicy(q.nextPolicy("new desk"), "desk")
		q.logStatus(q.signed(q.status(registry.OrgActive), "desk"))
	},
	"revocation by a restricted key": func(q *verifyArgs) {
		p := q.nextPolicy("desk", "daily")
		p.Service = p.Accreditation[1:]
		q.setPolicy(p, "desk")
		check(q, q.submitStatus(q.status(registry.OrgRevoked), "daily"))
		q.prove(q.vault)
	},
	"recovery in the last millisecond": func(q *verifyArgs) {
		q.batch = true
		q.mustApply("new phone", q.update())
		q.memRegistry.now += 3 * day
		q.forge(q.recovery(), "safe")
	},
	"operation within a larger skew": func(q *verifyArgs) {
		q.setSkew(3600)
		c := q.update()
		c.Iat += 3600
		q.forge(c, "safe")
	},
	"earlier version": func(q *verifyArgs) {
		version := q.records[q.alice].Lineage().Head
		q.mustApply("safe", q.update())
		q.republish()
		q.b.Version = version
	},
	"purged departure": func(q *verifyArgs) {
		q.leave()
		q.b.Record.Entries = nil
	},
	"move whose closing has no quorum": func(q *verifyArgs) {
		q.cosigners = nil
		q.move()
	},
	"update after a move": func(q *verifyArgs) {
		t := newTraveller(q)
		t.moveThrough("de")
		t.operate(t.next(registry.Update), "safe")
	},
	"four moves after an undone transfer": func(q *verifyArgs) {
		t := newTraveller(q)
		t.transfer("nl")
		t.undo()
		t.moveThrough("de", "it", "es", "pt")
	},

	"no quorum required":              (*verifyArgs).requireNoQuorum,
	"100 signatures":                  func(q *verifyArgs) { q.padSignatures(100) },
	"cosignatures in the last moment": func(q *verifyArgs) { q.cosignEarly(499) },
	"bad signature after a good one of its key": func(q *verifyArgs) {
		q.b.Log += breakNoteSignature(signatureLineOf(q.b.Log, "witness.example/2"), "witness.example/2")
	},
	"bad signature of another origin's key": func(q *verifyArgs) {
		const other = "registry.example/de"
		q.trust += "log " + logKey(other) + "\n"
		signed, err := signNote("another text\n", other)
		check(q, err)
		q.b.Log += signatureLineOf(signed, other)
	},

	"version of a deactivated passport": func(q *verifyArgs) {
		version := q.records[q.alice].Lineage().Head
		q.mustApply("safe", q.draft(registry.Deactivate, q.alice, nil))
		q.republish()
		q.b.Version = version
	},
	"two strands with one id": func(q *verifyArgs) {
		twin := disclosure(q, unusedID(0), q.strand.Strand.ID)
		q.forge(q.draft(registry.Update, q.alice, passport([]string{"safe"}, q.strand, twin)), "safe")
		q.b = q.bundle(q.alice, 0, q.strand, twin)
	},
	"second entries of a policy and of statements": func(q *verifyArgs) {
		q.b.Providers[0] = *q.history(q.vault, 0)
		q.b.Providers[0].Entries[1].OrgStatus = &Bytes32{}
		q.b.Policy.Entries[0].OrgStatus = &Bytes32{}
		q.b.Strands[0].Last.OrgStatus = &Bytes32{}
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
