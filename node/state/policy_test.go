package state

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Policies form a chain, in which each version is authorised by the previous one. The fixture begins with version 1. Version 2
// names a new accreditation key, and allows one operation an hour.
func TestEachPolicyMustBeAuthorisedByPreviousOne(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	next := *fx.store.Policy()
	key := testkit.NewKeyWithAlgorithm(jws.ES256)
	next.Version = 2
	next.Accreditation = []jws.Multikey{key.Public().Multikey()}
	next.PerHour = 1

	// Only the current accreditation key can sign the next policy.
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitPolicy(next, key)))
	msg, err := next.Sign(fx.accreditationKey)
	must(t, err)

	// The Seq of the result is the policy's version. Submitting the same signed policy again changes nothing.
	r := fx.mustSucceed(fx.submit(checkPolicy(fx.store, []byte(msg.Compact()))))
	switch {
	case r.Seq != 2:
		t.Errorf("policy 2: Seq = %v, want 2", r.Seq)
	case fx.store.Policy().PerHour != 1:
		t.Errorf("policy 2: Policy().PerHour = %v, want 1", fx.store.Policy().PerHour)
	}
	switch again := fx.mustSucceed(fx.submit(checkPolicy(fx.store, []byte(msg.Compact())))); {
	case !again.Duplicate:
		t.Error("policy 2 again: Duplicate = false, want true")
	case again.Seq != 2:
		t.Errorf("policy 2 again: Seq = %v, want 2", again.Seq)
	}

	// A different policy with version 2 is a conflict. The new quota is enforced. No policy can change the country.
	fork := next
	fork.PerHour = 5
	fx.wantRefused(registry.Conflict, errorOf(fx.submitPolicy(fork, fx.accreditationKey)))

	p := fx.createPassport() // uses up the quota
	fx.wantRefused(registry.Quota, errorOf(fx.submitOp(fx.signOp(p, registry.Update, firstKey, noUndo, p.record()))))
	other := next
	other.Version, other.Country = 3, "qn"
	fx.wantRefused(registry.Forbidden, errorOf(fx.submitPolicy(other, key)))
	fx.checkIntegrity()
}

// A resubmitted policy is reported as a duplicate only if it is the policy in force and its signature is valid.
func TestResubmittedPolicyIsDuplicateOnlyIfCurrent(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	signed := func(p registry.Policy) (text, forged []byte) {
		msg, err := p.Sign(fx.accreditationKey)
		must(t, err)
		header, payload, sig := msg.Parts()
		bad := slices.Clone(sig)
		bad[0] ^= 1
		return []byte(msg.Compact()), []byte(jws.FromParts(header, payload, bad).Compact())
	}

	second := *fx.store.Policy()
	third := *fx.store.Policy()
	second.Version, third.Version = 2, 3
	text, forged := signed(second)
	fx.mustSucceed(fx.submit(checkPolicy(fx.store, text)))
	_, known, err := checkPolicy(fx.store, text)
	must(t, err)
	switch {
	case known == nil:
		t.Error("the policy in force again: known is not set")
	case !known.Duplicate:
		t.Error("the policy in force again: Duplicate = false, want true")
	case known.Seq != 2:
		t.Errorf("the policy in force again: Seq = %v, want 2", known.Seq)
	case known.Index != fx.index:
		t.Errorf("the policy in force again: Index = %v, want %v", known.Index, fx.index)
	}

	check := func(kind registry.Kind, raw []byte, wantText string) {
		t.Helper()
		_, known, err := checkPolicy(fx.store, raw)
		if !errors.Is(err, kind) || known != nil || !strings.Contains(err.Error(), wantText) {
			t.Errorf("got %+v, %v, want a refusal of kind %s that says %q", known, err, kind, wantText)
		}
	}

	check(registry.BadSignature, forged, "")

	// Once version 3 is in force, version 2 is a conflict.
	next, _ := signed(third)
	fx.mustSucceed(fx.submit(checkPolicy(fx.store, next)))
	check(registry.Conflict, text, "policy.version is 2: that version is outdated, and version 3 is now")
	check(registry.BadSignature, forged, "")
}
