package registry

import (
	"crypto/sha256"
	"time"
)

// These scenarios cover quotas, and the order of checks.
//
// TestSampleHistoriesMatchTheirScenarios runs each scenario, and compares its steps with a file in testdata/histories. Arguments
// name test keys: "a" is the key that signs, and "a b" lists a record's rotation keys, strongest first. The helpers are in
// scene_test.go.

// The scene's clock begins at the constant "start", and advances by a second with each accepted operation. The create operation
// counts towards the quotas. Setting s.file.ClusterVersion to 7 marks a rule that applies only from cluster version 7 on.
var quotaScenarios = map[string]scenario{
	"invalid_quota_hour": {"10 operations an hour; a recover still passes", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		var op *Operation
		for range 9 {
			op = s.mustApply("b", s.draft(Update, passport(s, "a b")))
		}

		s.now = start.Add(time.Hour) - 1
		s.wantRefused(Quota, "10 operations an hour", "a", s.draft(Update, passport(s, "a b")))
		s.wantRetryAfter(time.Millisecond)
		s.wantTextRefused(BadSignature, "", s.signBadly("a", s.draft(Update, passport(s, "a b"))))

		s.mustApply("a", s.draftRecover(op, passport(s, "a b")))
		s.now = start.Add(time.Hour)
		s.mustApply("a", s.draft(Update, passport(s, "a b"))) // the create operation is now an hour old
	}},
	"invalid_quota_after_theft": {"undone operations do not count, whatever the thief has undone himself", func(s *scene) {
		s.file.ClusterVersion = 7
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		theft := s.mustApply("b", s.draft(Update, passport(s, "c d")))
		for range 3 + 8 { // the first 3 rounds are refunded, and the other 8 use up the hourly quota
			update := s.mustApply("d", s.draft(Update, passport(s, "c d")))
			s.mustApply("c", s.draftRecover(update, passport(s, "c d")))
		}

		s.wantRefused(Quota, "10 operations an hour", "c", s.draft(Update, passport(s, "c d")))

		// Undoing the theft refunds the quota of every operation but the create operation, which leaves room for 9 updates.
		s.mustApply("a", s.draftRecover(theft, passport(s, "a")))
		for range 9 {
			s.mustApply("a", s.draft(Update, passport(s, "a")))
		}
		s.wantRefused(Quota, "10 operations an hour", "a", s.draft(Update, passport(s, "a")))
	}},
	"invalid_quota_refunds": {"six recovers a day give quota back, so a history cannot grow without end", func(s *scene) {
		s.file.ClusterVersion = 7
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		deactivation := s.mustApply("b", s.draft(Deactivate, nil))
		s.mustApply("a", s.draftRecover(deactivation, passport(s, "a b")))

		for range 5 + 9 { // 5 more rounds are refunded, and the other 9 use up the hourly quota
			update := s.mustApply("b", s.draft(Update, passport(s, "a b")))
			s.mustApply("a", s.draftRecover(update, passport(s, "a b")))
		}

		s.wantRefused(Quota, "10 operations an hour", "b", s.draft(Update, passport(s, "a b")))
		s.now = start.Add(time.Hour)
		s.mustApply("a", s.draft(Update, passport(s, "a b"))) // the create operation is now an hour old
		s.wantRefused(Quota, "10 operations an hour", "a", s.draft(Update, passport(s, "a b")))
		s.wantRetryAfter(12 * time.Second) // the wait lasts until the oldest unrefunded update is an hour old
	}},
	"invalid_quota_day": {"30 operations a day", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		for i := range 29 {
			// Nine updates an hour stay below the hourly quota.
			s.now = start.Add(time.Duration(i/9+1) * time.Hour).Add(time.Duration(i%9) * time.Second)
			s.mustApply("a", s.draft(Update, passport(s, "a")))
		}

		s.now = start.Add(12 * time.Hour)
		s.wantRefused(Quota, "30 operations a day", "a", s.draft(Update, passport(s, "a")))
		s.wantRetryAfter(12 * time.Hour)

		s.now = start.Add(24*time.Hour) - 1
		s.wantRefused(Quota, "30 operations a day", "a", s.draft(Deactivate, nil))
		s.wantRetryAfter(time.Millisecond)

		s.now++
		s.mustApply("a", s.draft(Update, passport(s, "a")))
	}},
	"invalid_quota_deactivations": {"3 deactivations a day, undone ones too", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		for range 3 {
			deactivation := s.mustApply("b", s.draft(Deactivate, nil))
			s.mustApply("a", s.draftRecover(deactivation, passport(s, "a b")))
		}
		s.wantRefused(Quota, "3 deactivations a day", "b", s.draft(Deactivate, nil))
		s.wantRetryAfter(24*time.Hour - 6*time.Second) // the first deactivation was 6 operations ago
		s.mustApply("b", s.draft(Update, passport(s, "a b")))
	}},
	"invalid_quota_longest_wait": {"the wait told is the longest of those due", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")))

		// Including the create operation, this makes 30 operations in a day, 10 of them in the last hour.
		for hour, n := range []int{0, 10, 9, 10} {
			s.now = max(s.now, start.Add(time.Duration(hour)*time.Hour))
			for range n {
				s.mustApply("a", s.draft(Update, passport(s, "a")))
			}
		}

		s.wantRefused(Quota, "30 operations a day", "a", s.draft(Update, passport(s, "a"))) // the hourly quota is used up too
		s.wantRetryAfter(time.Duration(start.Add(24*time.Hour)-s.now) * time.Millisecond)
	}},
}

// wantRetryAfter fails the test unless the last error had this RetryAfter.
func (s *scene) wantRetryAfter(want time.Duration) {
	s.Helper()
	if s.lastRefusal == nil || s.lastRefusal.RetryAfter != want {
		s.Errorf("retry after %v, want %v", s.lastRefusal.RetryAfter, want)
	}
}

// In each of these scenarios, an operation has two or more faults, and the error must be the one that registry/FORMAT.md lists
// first. The numbers are HTTP statuses. signBadly makes the signature invalid, and shiftIat(-9999) makes the operation too old.
var orderScenarios = map[string]scenario{
	"invalid_order_form_first": {"400 form comes before 421 home and all that follows", func(s *scene) {
		content := s.draft(Create, passport(s, "b"))
		content.Country = "de"
		s.wantTextRefused(Invalid, "payload.v", s.signEdited("a", content, `"v":1`, `"v":2`))
		s.wantTextRefused(Invalid, "record.rotation", s.signEdited("a", content, `["`+string(key(s, "b").multikey())+`"]`, `[]`))
	}},
	"invalid_order_home": {"421 home comes before 404, 403 and 400 iat", func(s *scene) {
		content := Content{
			Act:    Update,
			ID:     NewID("de", OpIDOf(sha256.Sum256(nil))),
			Prev:   OpIDOf(sha256.Sum256(nil)),
			Seq:    9,
			Iat:    1,
			Record: passport(s, "a"),
		}

		s.wantTextRefused(Misdirected, "", s.signBadly("b", content))
		content = s.draft(Create, passport(s, "a")).shiftIat(-9999)
		content.Country = "de"
		s.wantTextRefused(Misdirected, "", s.signBadly("b", content))
	}},
	"invalid_order_not_found": {"404 comes before 403 and 400 iat", func(s *scene) {
		content := Content{
			Act:    Update,
			ID:     NewID("fr", OpIDOf(sha256.Sum256(nil))),
			Prev:   OpIDOf(sha256.Sum256(nil)),
			Seq:    9,
			Iat:    1,
			Record: passport(s, "a"),
		}
		s.wantTextRefused(NotFound, "", s.signBadly("b", content))
	}},
	"invalid_order_gone": {"410 comes before 409 prev and 400 seq", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a b")))
		s.mustApply("a", s.draft(Deactivate, nil))
		content := s.draft(Update, passport(s, "c")).shiftIat(-9999)
		content.Prev = s.id.Create()
		content.Seq = 9
		s.wantTextRefused(Gone, "", s.signBadly("c", content))
		content.Act = Erase // a deactivated record may be erased, but prev is still wrong
		s.wantTextRefused(Conflict, "", s.signBadly("c", content))
	}},
	"invalid_order_conflict": {"409 prev comes before 400 seq, 403 and 400 iat", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		s.mustApply("a", s.draft(Update, passport(s, "a")))
		content := s.draft(Update, organisation(s, "c", "Vault")).shiftIat(-9999)
		content.Prev = s.id.Create()
		content.Seq = 1
		s.wantTextRefused(Conflict, "", s.signBadly("c", content))
	}},
	"invalid_order_seq": {"400 seq comes before 403", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		content := s.draft(Update, passport(s, "a"))
		content.Seq = 7
		s.wantTextRefused(Invalid, "payload.seq", s.signBadly("b", content))
	}},
	"invalid_order_signer": {"403 signer comes before 403 signature and 400 iat", func(s *scene) {
		s.wantTextRefused(Forbidden, "rotation", s.signBadly("b", s.draft(Create, passport(s, "a")).shiftIat(-9999)))
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		s.wantTextRefused(Forbidden, "rotation", s.signBadly("b", s.draft(Update, organisation(s, "b", "Vault")).shiftIat(-9999)))
		s.wantTextRefused(Forbidden, "deactivated", s.signBadly("a", s.draft(Erase, nil)))
		op := s.mustApply("a", s.draft(Update, passport(s, "a")))
		s.wantTextRefused(Forbidden, "stronger", s.signBadly("a", s.draftRecover(op, passport(s, "a"))))
	}},
	"invalid_order_signature": {"403 signature comes before 400 iat and whatever else state says", func(s *scene) {
		r := passport(s, "a")
		r.Keys[0].Retired = new(s.now.Unix() + 60)
		s.wantTextRefused(BadSignature, "", s.signBadly("a", s.draft(Create, r).shiftIat(-9999)))

		x := disclosure(s, strand("x", Granted))
		other := strand("x", Public)
		other.Path = "elsewhere"
		s.mustApply("a", s.draft(Create, passport(s, "a", x)), x)

		// If the signature is invalid, the error must not reveal that a private strand has the ID "x".
		y := disclosure(s, other)
		s.wantTextRefused(BadSignature, "", s.signBadly("a", s.draft(Update, passport(s, "a", x, y)), y))
		s.wantTextRefused(BadSignature, "", s.signBadly("a", s.draft(Update, organisation(s, "a", "Vault"))))
	}},
	"invalid_order_iat": {"400 iat comes before 429", func(s *scene) {
		s.mustApply("a", s.draft(Create, passport(s, "a")))
		for range 9 {
			s.mustApply("a", s.draft(Update, passport(s, "a")))
		}
		s.wantRefused(Invalid, "payload.iat", "a", s.draft(Update, passport(s, "a")).shiftIat(-9999))
		s.wantRefused(Quota, "", "a", s.draft(Update, passport(s, "a")))
	}},
}
