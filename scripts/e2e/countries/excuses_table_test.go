//go:build e2e && linux

package countries

import (
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	gates "github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
)

// These tests check the harness itself. An excuse is an injected fault or a planned change that makes certain failures acceptable
// for a while. Any other failure must fail the run.

const passport = "did:dcann:xa:one"

var now = time.Unix(1_800_000_000, 0)

func ago(seconds int) time.Time { return now.Add(-time.Duration(seconds) * time.Second) }

// situationWith returns the situation of a passport that moved from xa to xb an hour ago, with these excuses in force.
func situationWith(e ...excuse) situation {
	op := func(in, to registry.Country) signed {
		o := new(registry.Operation)
		o.ID = passport
		o.To = to
		return signed{Operation: o, in: in, acknowledged: ago(3600)}
	}
	return situation{e, []signed{op("xa", ""), op("xa", "xb")}, now}
}

// The passport lives in xb. In each case, the resolver returns an error some seconds after it last verified the passport. The
// "want" field says whether that error is acceptable. An outage alone never excuses an error, because the resolver can serve its
// cached response.
func TestHarnessClassifiesFailedLookups(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name   string
		state  situation
		kind   registry.Kind
		proved int // seconds ago
		want   bool
	}{
		{name: "an outage", state: situationWith(), kind: registry.Unavailable, proved: 40, want: false},
		{name: "an outage, taken for a lie", state: situationWith(), kind: registry.Unverifiable, proved: 40, want: false},
		{name: "an old proof", state: situationWith(), kind: registry.Stale, proved: 400, want: false},
		{name: "a move long ago", state: situationWith(), kind: registry.InTransit, proved: 1, want: false},
		{name: "its move", state: situationWith(excuse{cause: moving, passport: passport}), kind: registry.InTransit, proved: 1, want: true},
		{name: "an outage in its move", state: situationWith(excuse{cause: moving, passport: passport}), kind: registry.Unavailable, proved: 1, want: true},
		{
			name:   "its move, taken for a lie",
			state:  situationWith(excuse{cause: moving, passport: passport}),
			kind:   registry.Unverifiable,
			proved: 1,
			want:   false,
		},
		{
			name:   "another's move",
			state:  situationWith(excuse{cause: moving, passport: "did:dcann:xa:two"}),
			kind:   registry.InTransit,
			proved: 1,
			want:   false,
		},
		{name: "a lie", state: situationWith(excuse{cause: lied, country: "xb"}), kind: registry.Unverifiable, proved: 1, want: true},
		{name: "a lie, taken for an absence", state: situationWith(excuse{cause: lied, country: "xb"}), kind: registry.NotFound, proved: 1, want: false},
		{name: "a lie of its old country", state: situationWith(excuse{cause: lied, country: "xa"}), kind: registry.Unverifiable, proved: 1, want: false},
		{
			name:   "an outage after a lie",
			state:  situationWith(excuse{cause: lied, country: "xb", until: ago(100)}),
			kind:   registry.Unavailable,
			proved: 110,
			want:   true,
		},
		{
			name:   "a lie before its last proof",
			state:  situationWith(excuse{cause: lied, country: "xb", until: ago(20)}),
			kind:   registry.Unavailable,
			proved: 10,
			want:   false,
		},
		{
			name:   "a lie that is never forgiven",
			state:  situationWith(excuse{cause: lied, country: "xb", until: ago(100)}),
			kind:   registry.Unverifiable,
			proved: 110,
			want:   false,
		},
		{name: "its lost change", state: situationWith(excuse{cause: lostChange, passport: passport}), kind: registry.Unverifiable, proved: 1, want: true},
		{
			name:   "another's lost change",
			state:  situationWith(excuse{cause: lostChange, passport: "did:dcann:xb:two"}),
			kind:   registry.Unverifiable,
			proved: 1,
			want:   false,
		},
		{name: "its country is suspended", state: situationWith(excuse{cause: suspended, country: "xb"}), kind: registry.Suspended, proved: 1, want: true},
		{name: "its old country has left", state: situationWith(excuse{cause: suspended, country: "xa"}), kind: registry.Suspended, proved: 1, want: false},
		{
			name:   "its provider's new key",
			state:  situationWith(excuse{cause: providerChanged, country: "xb"}),
			kind:   registry.Unavailable,
			proved: 1,
			want:   false,
		},
		{name: "a restart of the resolver", state: situationWith(excuse{cause: resolverDown}), kind: registry.Unavailable, proved: 1, want: false},
	}

	for _, c := range tests {
		if got := c.state.excusesRefusal(&registry.Error{Kind: c.kind, Country: "xb"}, ago(c.proved)); got != c.want {
			t.Errorf("%s: %s is excused: %t, want %t", c.name, c.kind, got, c.want)
		}
	}
}

// The passport lives in xb, and its strand's provider in xc. The strand was last verified 10 seconds ago, so an excuse that ended
// 20 seconds ago does not apply.
func TestHarnessClassifiesWithheldStrands(t *testing.T) {
	t.Parallel()
	tests := []struct {
		state situation
		why   registry.Withheld
		want  bool
	}{
		{situationWith(), registry.CountryUnreachable, false},
		{situationWith(excuse{cause: lied, country: "xc"}), registry.CountryUnverifiable, true},
		{situationWith(excuse{cause: lied, country: "xb"}), registry.CountryUnverifiable, false},
		{situationWith(excuse{cause: providerChanged, country: "xc"}), registry.CountryUnreachable, true},
		{situationWith(excuse{cause: providerChanged, country: "xc"}), registry.CountryUnverifiable, false},
		{situationWith(excuse{cause: providerChanged, country: "xc", until: ago(20)}), registry.CountryUnreachable, false},
		{situationWith(excuse{cause: suspended, country: "xa"}), registry.CountrySuspended, false},
	}

	for _, c := range tests {
		strand := wire.Strand{Provider: registry.NewID("xc", registry.OpIDOf([32]byte{})), Withheld: c.why}
		withheld := answer{stale: true, record: wire.Record{Seq: 1, Strands: []wire.Strand{strand}, Proof: &wire.Proof{Origin: "h/xb"}}}
		whole := answer{record: wire.Record{Proof: &wire.Proof{AsOf: wire.Time(ago(10).UnixMilli())}}}
		if got := c.state.excusesWithholding(withheld, whole); got != c.want {
			t.Errorf("%+v: %s is excused: %t, want %t", c.state.excuses, c.why, got, c.want)
		}
	}
}

// The resolver may withhold a strand without an excuse in only one case: it has verified a changed passport, and an outage begins
// before it can verify the provider (in xb). In the table, "whole" is the last complete response, and "got" is the response under
// test.
func TestHarnessClassifiesPartialResponses(t *testing.T) {
	t.Parallel()
	strands := []wire.Strand{{Provider: registry.NewID("xb", registry.OpIDOf([32]byte{})), Withheld: registry.CountryUnreachable}}
	from := func(origin string, seq uint64, stale bool) answer {
		return answer{stale: stale, record: wire.Record{Seq: seq, Strands: strands, Proof: &wire.Proof{Origin: origin}}}
	}

	tests := map[string]struct {
		whole, got answer
		want       bool
	}{
		"no change":                    {from("h/xb", 1, false), from("h/xb", 1, true), false},
		"an update":                    {from("h/xb", 1, false), from("h/xb", 2, true), true},
		"an arrival":                   {from("h/xa", 1, false), from("h/xb", 1, true), true},
		"an arrival without an outage": {from("h/xa", 1, false), from("h/xb", 1, false), false},
		"an arrival elsewhere":         {from("h/xa", 1, false), from("h/xc", 1, true), false},
	}

	for name, c := range tests {
		if got := situationWith().excusesWithholding(c.got, c.whole); got != c.want {
			t.Errorf("%s: excused: %t, want %t", name, got, c.want)
		}
	}
}

// A gate rejects a read for a passport in xb. An excuse still applies for about 20 seconds after it ends, or for about 90 seconds
// if the rejection's reason is CountryUnreachable. There is no such grace period after a gate outage.
func TestHarnessClassifiesRejectedReads(t *testing.T) {
	t.Parallel()
	tests := []struct {
		state  situation
		reason grant.Reason
		want   bool
	}{
		{situationWith(), grant.CountryUnreachable, false},
		{situationWith(), grant.Unverifiable, false},
		{situationWith(), grant.Revoked, false},
		{situationWith(), gates.Unreachable, false},
		{situationWith(excuse{cause: gateDown}), gates.Unreachable, true},
		{situationWith(excuse{cause: gateDown}), grant.ProviderInactive, false},
		{situationWith(excuse{cause: gateDown, until: ago(10)}), gates.Unreachable, false},
		{situationWith(excuse{cause: moving, passport: passport}), grant.PassportMoving, true},
		{situationWith(excuse{cause: moving, passport: passport}), grant.KeyGone, false},
		{situationWith(excuse{cause: moving, passport: passport, until: ago(40)}), grant.PassportMoving, false},
		{situationWith(excuse{cause: lied, country: "xb"}), grant.Unverifiable, true},
		{situationWith(excuse{cause: lied, country: "xc"}), grant.Unverifiable, false},
		{situationWith(excuse{cause: lied, country: "xb", until: ago(40)}), grant.CountryUnreachable, true},
		{situationWith(excuse{cause: lied, country: "xb", until: ago(200)}), grant.CountryUnreachable, false},
	}

	for _, c := range tests {
		if got := c.state.excusesRead(grant.Errorf(c.reason, "refused")); got != c.want {
			t.Errorf("%+v: %s is excused: %t, want %t", c.state.excuses, c.reason, got, c.want)
		}
	}

	if situationWith(excuse{cause: lied, country: "xb"}).excusesGate(grant.Errorf(grant.Unverifiable, "refused")) {
		t.Error("a lie excuses a refused revocation")
	}
}

// judgeRead's arguments are the content that was read, the content that was stored, and whether the grant was already revoked.
func TestHarnessDetectsBadReadsAndLookups(t *testing.T) {
	t.Parallel()
	left := situationWith(excuse{cause: suspended, country: "xb", from: ago(100)})
	if err := errors.Join(judgeRead("a", "a", false), left.judgeCountry("xa")); err != nil {
		t.Errorf("a correct read and an active country: got %v, want no error", err)
	}

	tests := map[string]error{
		"a read after the revocation":     judgeRead("a", "a", true),
		"another's file":                  judgeRead("b", "a", false),
		"an answer of a departed country": left.judgeCountry("xb"),
	}

	for name, err := range tests {
		if err == nil {
			t.Errorf("%s: got no error, want one", name)
		}
	}
}

func TestHarnessStopsToleratingErrorsAfterFaultEnds(t *testing.T) {
	t.Parallel()
	var x excuses
	end := x.begin(excuse{cause: resolverDown})
	later := func() situation { return situation{excuses: x.all(), asked: time.Now().Add(time.Minute)} }
	during := later()
	end()
	if !during.excusesSilence() || later().excusesSilence() {
		t.Errorf("excused while it lasts: %t; a minute later: %t, want true and false", during.excusesSilence(), later().excusesSilence())
	}
}

func TestHarnessLetsLogFollowingResolverFailOnlyAfterChange(t *testing.T) {
	t.Parallel()
	state := situationWith()
	state.history[1].Seq = 1

	tests := map[string]struct {
		kind  registry.Kind
		shown uint64 // the seq in the last response
		want  bool
	}{
		"an outage after a change":   {registry.Unavailable, 0, true},
		"an outage without a change": {registry.Unavailable, 1, false},
		"a change, taken for a lie":  {registry.Unverifiable, 0, false},
	}
	for name, tc := range tests {
		last := answer{record: wire.Record{Seq: tc.shown}}
		if got := state.excusesFollower(&registry.Error{Kind: tc.kind}, last); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}
