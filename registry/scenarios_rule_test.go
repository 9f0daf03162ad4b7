package registry

import (
	"bytes"
	"crypto/sha256"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// These scenarios cover the sequence of operations, recovery, deactivation and erasure.
//
// TestSampleHistoriesMatchTheirScenarios runs each scenario, and compares its steps with a file in testdata/histories. Arguments
// name test keys: "a" is the key that signs, and "a b" lists a record's rotation keys, strongest first. The helpers are in
// scene_test.go.

// The constant window is the recovery window, 72 hours: how long a stronger key can undo an operation.
const window = DefaultRecoveryWindow

// wantRefused takes the expected error kind, a substring of its message, the signing key and the operation. Each accepted
// operation advances the clock by 1000 ms.
var sequenceScenarios = map[string]scenario{
	"valid_acts": {"every act in its turn", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		s.mustApply("b", s.draft(Update, passport(s, "a b c")))
		s.mustApply("c", s.draft(Update, passport(s, "a b c")))
		deactivation := s.mustApply("c", s.draft(Deactivate, nil))
		s.mustApply("b", s.draftRecover(deactivation, passport(s, "a b")))
		s.mustApply("a", s.draft(Deactivate, nil))
		s.wait(window)
		s.mustApply("b", s.draft(Erase, nil))
	}},
	"invalid_create_signer": {"a create is signed by a key of its own rotation", func(s *scene) {
		s.wantRefused(Forbidden, "its own rotation", "b", s.draft(Create, passport(s, "a")))
		s.wantRefused(Forbidden, "its own rotation", "grant-1", s.draft(Create, passport(s, "a")))
	}},
	"invalid_signer": {"update and deactivate are signed by a key of the rotation in force", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		s.wantRefused(Forbidden, "rotation", "c", s.draft(Update, passport(s, "a b c"))) // key "c" tries to add itself
		s.wantRefused(Forbidden, "rotation", "grant-1", s.draft(Update, passport(s, "a b")))
		s.wantRefused(Forbidden, "rotation", "c", s.draft(Deactivate, nil))
		s.mustApply("a", s.draft(Update, passport(s, "a")))
		s.wantRefused(Forbidden, "rotation", "b", s.draft(Update, passport(s, "a b"))) // key "b" has been removed
	}},
	"invalid_seq": {"seq is one more than that of the head", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		s.mustApply("a", s.draft(Update, passport(s, "a")))
		for _, seq := range []uint64{1, 3, 4, 1 << 40, 1<<64 - 1} {
			content := s.draft(Update, passport(s, "a"))
			content.Seq = seq
			s.wantRefused(Invalid, "expected 2", "a", content)
		}
	}},
	"invalid_prev": {"prev is the head; else it is a conflict that names the head, never a bad signature", func(s *scene) {
		create := s.mustApply("a", s.draft(Create, passport(s, "a")))
		s.mustApply("a", s.draft(Update, passport(s, "a")))
		content := s.draft(Update, passport(s, "a"))
		content.Prev = create.Name
		s.wantRefused(Conflict, string(s.head()), "a", content)
		content.Prev = OpIDOf(sha256.Sum256(nil))
		s.wantRefused(Conflict, string(s.head()), "a", content)
		s.wantRefused(Conflict, string(s.head()), "b", content) // key "b" may not sign, but the conflict is reported first
	}},
	"invalid_race": {"of two operations for one head, one wins", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		one := s.draft(Update, passport(s, "a b"))
		other := s.draft(Update, passport(s, "b a"))
		first := s.mustApply("a", one)
		s.wantRefused(Conflict, string(first.Name), "b", other)
		s.wantRefused(Conflict, string(first.Name), "b", one.shiftIat(1)) // a different iat makes it a new operation
		s.wantKnown(first)
	}},
	"valid_replay": {"the same operation again returns the first result, whatever happened since", func(s *scene) {
		x := disclosure(s, strand("x", Public))
		create := s.mustApply("a", s.draft(Create, passport(s, "a b", x)))
		s.wantKnown(create)
		s.wantKnown(create, x) // the extra disclosure is not stored

		theft := s.mustApply("b", s.draft(Update, passport(s, "b")))
		s.mustApply("a", s.draftRecover(theft, passport(s, "a b", x)), x)
		s.wait(time.Hour) // the iat values are now too old for new operations
		s.wantKnown(create)
		s.wantKnown(theft) // the theft is still a duplicate after it was undone

		s.mustApply("a", s.draft(Deactivate, nil))
		s.wantKnown(create)
		s.wait(window)
		erase := s.mustApply("a", s.draft(Erase, nil))
		s.wantKnown(erase)
	}},
	"valid_replay_of_another_signature": {"a second signature over the same content is the same operation", func(s *scene) {
		k := key(s, "p256-a")
		op := s.mustApply("p256-a", s.draft(Create, passport(s, "p256-a")))
		header, payload, _ := op.Message().Parts()
		r, low, err := k.sign(append(op.Message().SigningInput(), 0)) // a duplicate needs no valid signature
		check(s, err)
		s.submitText(AppendOperation(nil, jws.FromParts(header, payload, rawSignature(r, low)), nil), true, "", "")
	}},
	"invalid_replay_extra_disclosure": {"a replay is judged for its form like any other", func(s *scene) {
		op := s.mustApply("a", s.draft(Create, passport(s, "a")))
		s.wantTextRefused(Invalid, "", AppendOperation(nil, op.Message(), []Disclosure{disclosure(s, strand("x", Public))}))
	}},
	"invalid_iat": {"iat is at most 10 minutes from the leader's clock", func(s *scene) {
		s.wantRefused(Invalid, "payload.iat", "a", s.draft(Create, passport(s, "a")).shiftIat(-660))
		s.wantRefused(Invalid, "payload.iat", "a", s.draft(Create, passport(s, "a")).shiftIat(660))
		s.wantRefused(Invalid, "payload.iat", "a", s.draft(Create, passport(s, "a")).shiftIat(601))
		s.wantRefused(Invalid, "payload.iat", "a", s.draft(Create, passport(s, "a")).shiftIat(-601))

		s.mustApply("a", s.draft(Create, passport(s, "a")))
		s.wantRefused(Invalid, "payload.iat", "a", s.draft(Update, passport(s, "a")).shiftIat(660))
		s.wantRefused(Invalid, "payload.iat", "a", s.draft(Deactivate, nil).shiftIat(-660))

		far := s.draft(Update, passport(s, "a"))
		far.Iat = 1<<63 - 1
		s.wantRefused(Invalid, "payload.iat", "a", far)

		far.Iat = 0
		s.wantRefused(Invalid, "payload.iat", "a", far)
	}},
	"valid_iat": {"10 minutes off is still right", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")).shiftIat(600))
		s.mustApply("a", s.draft(Update, passport(s, "a")).shiftIat(-600))
	}},
	"invalid_not_found": {"what was never created is not found", func(s *scene) {
		s.id = NewID("fr", OpIDOf(sha256.Sum256(nil)))
		content := Content{Act: Update, ID: s.id, Prev: s.id.Create(), Seq: 1, Iat: s.now.Unix(), Record: passport(s, "a")}
		s.wantRefused(NotFound, "not known", "a", content)
		content.Act = Deactivate
		s.wantRefused(NotFound, "not known", "a", content)
	}},
}

// signBadly returns an operation with this content and an invalid signature.
func (s *scene) signBadly(signer string, content Content, ds ...Disclosure) []byte {
	s.Helper()
	op := must(ParseOperation(s.sign(signer, content, ds...)))(s)
	header, payload, sig := op.Message().Parts()
	sig = bytes.Clone(sig)
	sig[1] ^= 1
	return AppendOperation(nil, jws.FromParts(header, payload, sig), ds)
}

// shiftIat returns the content with the given number of seconds added to its iat.
func (c Content) shiftIat(seconds int64) Content {
	c.Iat += seconds
	return c
}

// draftRecover(op, r) drafts an operation that undoes op and all later operations, and replaces the record with r. The signer is
// ranked by op's base, the record as it was before op.
var recoverScenarios = map[string]scenario{
	"valid_recover_at_72h": {"for exactly 72 h a stronger key can undo", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		theft := s.mustApply("b", s.draft(Update, passport(s, "b")))
		s.now = (start + 1000).Add(window) // the theft was at start + 1000 ms
		s.mustApply("a", s.draftRecover(theft, passport(s, "a c")))
	}},
	"invalid_recover_base_of_recover": {"the base of a recover is that of what it undid, not what it undid", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b c")))
		op := s.mustApply("c", s.draft(Update, passport(s, "x c")))
		recoverByB := s.mustApply("b", s.draftRecover(op, passport(s, "b y")))
		s.wantRefused(Forbidden, "stronger", "c", s.draftRecover(recoverByB, passport(s, "x")))
		s.wantRefused(Forbidden, "rotation", "x", s.draftRecover(recoverByB, passport(s, "x"))) // "x" ranks first only in the undone record
	}},
	"invalid_recover_after_72h": {"1 ms after 72 h it is too late", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		theft := s.mustApply("b", s.draft(Update, passport(s, "b")))
		s.now = (start + 1000).Add(window) + 1 // the theft was at start + 1000 ms
		s.wantRefused(Forbidden, "undo", "a", s.draftRecover(theft, passport(s, "a c")))
	}},
	"invalid_recover_rank": {"only a stronger key of the rotation below can undo", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b c")))
		op := s.mustApply("b", s.draft(Update, passport(s, "d b c")))
		s.wantRefused(Forbidden, "stronger", "b", s.draftRecover(op, passport(s, "b"))) // key "b" cannot undo its own operation
		s.wantRefused(Forbidden, "stronger", "c", s.draftRecover(op, passport(s, "c"))) // key "c" is weaker than key "b"
		s.wantRefused(Forbidden, "rotation", "d", s.draftRecover(op, passport(s, "d"))) // op itself added key "d"
		s.wantRefused(Forbidden, "rotation", "e", s.draftRecover(op, passport(s, "e"))) // key "e" was never a rotation key
		s.wantRefused(Forbidden, "rotation", "grant-1", s.draftRecover(op, passport(s, "e")))

		s.mustApply("a", s.draftRecover(op, passport(s, "a b c")))
		s.wantRefused(Forbidden, "stands", "a", s.draftRecover(op, passport(s, "a"))) // op is already undone
	}},
	"invalid_recover_create": {"the create cannot be undone", func(s *scene) {
		create := s.mustApply("b", s.draft(Create, passport(s, "a b")))
		s.wantRefused(Forbidden, "not the create", "a", s.draftRecover(create, passport(s, "a")))
	}},
	"invalid_recover_unknown": {"undo names an operation that stands in this record", func(s *scene) {
		s.mustApply("b", s.draft(Create, passport(s, "a b")))
		other := s.mustApply("b", s.draft(Update, passport(s, "a b")))
		s.mustApply("b", s.draft(Create, passport(s, "a b c")))
		s.wantRefused(Forbidden, "stands", "a", s.draftRecover(other, passport(s, "a")))
	}},
	"invalid_recover_strong_through_weak": {"who names an old weak operation must outrank all that was signed above it", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b c")))
		weak := s.mustApply("c", s.draft(Update, passport(s, "a b c")))
		strong := s.mustApply("a", s.draft(Update, passport(s, "a c")))
		s.wantRefused(Forbidden, string(strong.Name), "b", s.draftRecover(weak, passport(s, "b")))
		s.wantRefused(Forbidden, "", "a", s.draftRecover(weak, passport(s, "b"))) // key "a" cannot undo its own later update
		s.wantRefused(Forbidden, "", "b", s.draftRecover(strong, passport(s, "b")))
	}},
	"valid_recover_of_recover": {"a recover can be undone by a key that is stronger still; what it took off stays off", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b c")))
		op := s.mustApply("c", s.draft(Update, passport(s, "c")))
		recoverByB := s.mustApply("b", s.draftRecover(op, passport(s, "b")))
		s.mustApply("a", s.draftRecover(recoverByB, passport(s, "a")))
	}},
	"invalid_recover_of_strongest": {"a recover by the strongest key is final", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b c")))
		op := s.mustApply("c", s.draft(Update, passport(s, "c")))
		recover := s.mustApply("a", s.draftRecover(op, passport(s, "d c")))
		s.wantRefused(Forbidden, "stronger", "a", s.draftRecover(recover, passport(s, "a")))
		s.wantRefused(Forbidden, "stronger", "b", s.draftRecover(recover, passport(s, "b")))
		s.wantRefused(Forbidden, "rotation", "d", s.draftRecover(recover, passport(s, "d")))
		s.wantRefused(Forbidden, "stands", "a", s.draftRecover(op, passport(s, "a")))
	}},
	"valid_recover_many": {"recover takes off what it names and everything above it", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		s.mustApply("b", s.draft(Update, passport(s, "a b")))
		first := s.mustApply("b", s.draft(Update, passport(s, "b")))
		s.mustApply("b", s.draft(Update, passport(s, "e"))) // "e" and "f" are not in the recovery's base, so they rank last
		s.mustApply("e", s.draft(Update, passport(s, "e f")))
		s.mustApply("f", s.draft(Deactivate, nil))
		s.mustApply("a", s.draftRecover(first, passport(s, "a b")))
		s.mustApply("b", s.draft(Update, passport(s, "a b")))
	}},
	"valid_recover_base_of_recover": {"the base of a recover is that of what it undid", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b c")))
		op := s.mustApply("c", s.draft(Update, passport(s, "x c")))
		recoverByB := s.mustApply("b", s.draftRecover(op, passport(s, "b y")))
		later := s.mustApply("y", s.draft(Update, passport(s, "y")))
		s.mustApply("b", s.draftRecover(later, passport(s, "b y")))
		s.mustApply("a", s.draftRecover(recoverByB, passport(s, "a")))
	}},
	"valid_recover_under_window": {"only the age of what is undone counts", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		s.mustApply("b", s.draft(Update, passport(s, "a b")))
		s.wait(window)
		op := s.mustApply("b", s.draft(Update, passport(s, "b")))
		s.wait(window - 2*time.Second)
		s.mustApply("b", s.draft(Update, passport(s, "b")))
		s.mustApply("a", s.draftRecover(op, passport(s, "a"))) // exactly 72 h after op
	}},
	// This scenario and the next have no assertions. Their files in testdata/histories record the expected final state.
	"valid_final_at": {"an operation by the strongest key is final at once, and so is what it signed on top of", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		s.mustApply("b", s.draft(Update, passport(s, "a b")))
		s.mustApply("a", s.draft(Update, passport(s, "a b")))
	}},
	"valid_final_at_of_recover": {"a recover is judged by its base too: here b is first in what it undoes, but not below that", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b c")))
		op := s.mustApply("c", s.draft(Update, passport(s, "b c")))
		s.mustApply("b", s.draftRecover(op, passport(s, "b a")))
	}},
	"valid_organisation_recovers": {"an organisation recovers like a person", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a b", "Vault")))
		op := s.mustApply("b", s.draft(Update, organisation(s, "b", "Thief")))
		s.mustApply("a", s.draftRecover(op, organisation(s, "a b", "Vault")))
	}},
}

var deactivationScenarios = map[string]scenario{
	"invalid_update_after_deactivation": {"a deactivated record takes recover and erase only", func(s *scene) {
		create := s.mustApply("a", s.draft(Create, passport(s, "a b")))
		s.mustApply("b", s.draft(Deactivate, nil))
		s.wantRefused(Gone, "deactivated", "a", s.draft(Update, passport(s, "a b")))
		s.wantRefused(Gone, "deactivated", "a", s.draft(Deactivate, nil))

		wrong := s.draft(Update, passport(s, "a b"))
		wrong.Prev = create.Name
		s.wantRefused(Gone, "deactivated", "c", wrong) // Gone takes precedence over Conflict and Forbidden

		s.wait(window)
		s.wantRefused(Gone, "deactivated", "a", s.draft(Update, passport(s, "a b")))
	}},
	"valid_deactivation_undone": {"a stronger key undoes a deactivation", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		deactivation := s.mustApply("b", s.draft(Deactivate, nil))
		s.now = (start + 1000).Add(window) // exactly 72 h after the deactivation
		s.mustApply("a", s.draftRecover(deactivation, passport(s, "a")))
		s.mustApply("a", s.draft(Update, passport(s, "a")))
	}},
	"invalid_deactivation_by_strongest": {"a deactivation by the strongest key stands", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		deactivation := s.mustApply("a", s.draft(Deactivate, nil))
		s.wantRefused(Forbidden, "stronger", "a", s.draftRecover(deactivation, passport(s, "a")))
		s.wantRefused(Forbidden, "stronger", "b", s.draftRecover(deactivation, passport(s, "a")))
	}},
	"invalid_erase_by_thief": {"a thief cannot deactivate and erase: 72 h lie between", func(s *scene) {
		x := disclosure(s, strand("x", Public))
		s.mustApply("a", s.draft(Create, passport(s, "a b", x)), x)
		s.wantRefused(Forbidden, "deactivated", "b", s.draft(Erase, nil))

		s.mustApply("b", s.draft(Update, passport(s, "b")))
		deactivation := s.mustApply("b", s.draft(Deactivate, nil))
		s.wantRefused(Forbidden, "until", "b", s.draft(Erase, nil))

		s.now = (start + 2000).Add(window)                          // the deactivation was at start + 2000 ms
		s.wantRefused(Forbidden, "until", "b", s.draft(Erase, nil)) // at exactly 72 h, the deactivation can still be undone
		s.wantRefused(Forbidden, "rotation", "a", s.draftRecover(deactivation, passport(s, "a")))

		s.now++
		s.wantRefused(Forbidden, "rotation", "a", s.draft(Erase, nil)) // key "a" is no longer a rotation key
		s.mustApply("b", s.draft(Erase, nil))
	}},
	"invalid_after_erase": {"after an erase everything is gone, the old create too", func(s *scene) {
		x := disclosure(s, strand("x", Public))
		create := s.mustApply("a", s.draft(Create, passport(s, "a b", x)), x)
		deactivation := s.mustApply("b", s.draft(Deactivate, nil))
		s.wait(window)
		content := s.draft(Erase, nil)
		erase := s.mustApply("b", content)
		s.wantTextRefused(Gone, "erased", create.Bytes())
		s.wantTextRefused(Gone, "erased", deactivation.Bytes())
		s.wantRefused(Gone, "erased", "a", s.draft(Update, passport(s, "a")))
		s.wantRefused(Gone, "erased", "a", s.draftRecover(deactivation, passport(s, "a")))
		s.wantRefused(Gone, "erased", "b", s.draft(Erase, nil))
		s.wantRefused(Gone, "erased", "b", content.shiftIat(1))
		s.wantKnown(erase)
	}},
	"invalid_erase_organisation": {"an organisation's record stays", func(s *scene) {
		s.mustApply("a", s.draft(Create, organisation(s, "a", "Vault")))
		s.mustApply("a", s.draft(Deactivate, nil))
		s.wait(window)
		s.wantRefused(Forbidden, "organisation", "a", s.draft(Erase, nil))
	}},
}
