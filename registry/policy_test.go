package registry

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/jws"
)

// signedPolicy signs p, even if p is not valid.
func signedPolicy(t *testing.T, p *Policy, signer string) []byte {
	t.Helper()
	k := key(t, signer)
	return []byte(must(jws.Sign(k, string(k.multikey()), TypPolicy, must(encodeJSON(p))(t)))(t).Compact())
}

// A policy must have the next version and the same country, and be signed by an accreditation key of the current policy. The
// first policy is signed by one of its own accreditation keys.
func TestInvalidPolicyUpdateIsRejected(t *testing.T) {
	t.Parallel()
	first := policy(t, "fr") // version 1, with the accreditation key named "registry"
	next := func(change func(*Policy)) *Policy {
		p := *first
		p.Version = 2
		change(&p)
		return &p
	}

	cases := map[string]struct {
		p       *Policy
		current *Policy
		signer  string
		kind    Kind // "" if the policy is accepted
	}{
		"the first signs itself":              {p: first, signer: "registry"},
		"the first by a key it does not name": {p: first, signer: "a", kind: Forbidden},
		"the first is version 1":              {p: next(func(*Policy) {}), signer: "registry", kind: Conflict},
		"the next":                            {p: next(func(p *Policy) { p.PerHour = 5 }), current: first, signer: "registry"},
		"a new key, by the old": {
			p:       next(func(p *Policy) { p.Accreditation = keys(t, "new") }),
			current: first,
			signer:  "registry",
		},
		"a new key, by itself": {
			p:       next(func(p *Policy) { p.Accreditation = keys(t, "new") }),
			current: first,
			signer:  "new",
			kind:    Forbidden,
		},
		"the same version again": {
			p:       next(func(p *Policy) { p.Version = 1 }),
			current: first,
			signer:  "registry",
			kind:    Conflict,
		},
		"a version left out": {
			p:       next(func(p *Policy) { p.Version = 3 }),
			current: first,
			signer:  "registry",
			kind:    Conflict,
		},
		"another country": {
			p:       next(func(p *Policy) { p.Country = "de" }),
			current: first,
			signer:  "registry",
			kind:    Forbidden,
		},
	}

	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, err := ParsePolicy(signedPolicy(t, c.p, c.signer), c.current)
			if c.kind != "" {
				wantKind(t, err, c.kind)
				if p != nil {
					t.Errorf("got policy %+v with the error, want nil", p)
				}
				return
			}
			check(t, err)
			if got, want := must(encodeJSON(p))(t), must(encodeJSON(c.p))(t); string(got) != string(want) {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

// Each case makes one setting of a valid policy invalid. ParsePolicy and Sign must both refuse the result. RecoveryWindow is in
// seconds. The valid policy's window is 72 hours, which is the minimum except in test countries such as qm.
func TestMalformedPolicyIsRefused(t *testing.T) {
	t.Parallel()
	cases := map[string]func(*Policy){
		"v":                        func(p *Policy) { p.V = 2 },
		"version 0":                func(p *Policy) { p.Version = 0 },
		"country":                  func(p *Policy) { p.Country = "FR" },
		"no accreditation key":     func(p *Policy) { p.Accreditation = nil },
		"six accreditation keys":   func(p *Policy) { p.Accreditation = keys(t, "a b c d e f") },
		"a key that is none":       func(p *Policy) { p.Accreditation = append(p.Accreditation, "z6Mk") },
		"a service key of none":    func(p *Policy) { p.Service = []jws.Multikey{"z6Mk"} },
		"short window":             func(p *Policy) { p.RecoveryWindow-- },
		"no window":                func(p *Policy) { p.RecoveryWindow, p.Country = 0, "qm" },
		"long window":              func(p *Policy) { p.RecoveryWindow = 31 * 86400 },
		"too much to undo":         func(p *Policy) { p.PerDay, p.RecoveryWindow = 1000, 4*86400 },
		"no skew":                  func(p *Policy) { p.MaxClockSkew = 0 },
		"no operations":            func(p *Policy) { p.PerHour = 0 },
		"fewer a day than an hour": func(p *Policy) { p.PerDay = p.PerHour - 1 },
		"too many a day":           func(p *Policy) { p.PerDay = MaxPerDay + 1 },
		"no deactivations":         func(p *Policy) { p.Deactivations = 0 },
	}

	for name, change := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := policy(t, "fr")
			change(p)
			_, err := ParsePolicy(signedPolicy(t, p, "registry"), nil)
			wantKind(t, err, Invalid)
			if _, err := p.Sign(key(t, "registry")); KindOf(err) != Invalid {
				t.Errorf("Sign: got %v, want invalid", err)
			}
		})
	}

	// A test country may have a recovery window of only seconds.
	p := policy(t, "qm")
	p.RecoveryWindow = 5
	_, err := ParsePolicy(signedPolicy(t, p, "registry"), nil)
	check(t, err)

	// A wrong signature, an oversized text and a statement of another type are refused.
	good := string(signedPolicy(t, policy(t, "fr"), "registry"))
	_, err = ParsePolicy([]byte(good[:len(good)-4]+"AAAA"), nil)
	if err == nil || KindOf(err) != BadSignature && KindOf(err) != Invalid {
		t.Errorf("wrong signature: got %v, want bad-signature or invalid", err)
	}

	_, err = ParsePolicy([]byte(strings.Repeat("x", MaxStatement+1)), nil)
	wantKind(t, err, TooLarge)
	_, err = ParsePolicy([]byte(must(StatusContent{}.Sign(key(t, "registry")))(t).Compact()), nil)
	wantKind(t, err, Invalid)
}

// The recovery window must not become shorter. Otherwise, a recovery that was valid when it was made would
// look invalid in a replay of the history. Holders would also have less time to recover than they were
// promised.
func TestPolicyCannotShortenRecoveryWindow(t *testing.T) {
	t.Parallel()
	cases := []struct {
		before, after int64 // days
		want          Kind
	}{
		{3, 3, ""},
		{4, 3, Forbidden},
		{4, 5, ""},
	}

	for _, c := range cases {
		current := policy(t, "fr")
		current.RecoveryWindow = c.before * 86400
		next := *current
		next.Version++
		next.RecoveryWindow = c.after * 86400
		_, err := ParsePolicy(signedPolicy(t, &next, "registry"), current)
		if c.want == "" {
			check(t, err)
		} else {
			wantKind(t, err, c.want)
		}
	}
}
