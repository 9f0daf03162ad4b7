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

// after returns the situation of a passport that moved from xa to xb an hour ago, with these excuses in force.
func after(e ...excuse) situation {
	op := func(in, to registry.Country) signed {
		o := new(registry.Operation)
		o.ID, o.To = passport, to
		return signed{Operation: o, in: in, acknowledged: ago(3600)}
	}
	return situation{e, []signed{op("xa", ""), op("xa", "xb")}, now}
}

func TestFailedLookupIsExcusedOnlyByMatchingFault(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		is     situation
		kind   registry.Kind
		proved int // seconds ago
		want   bool
	}{
		{"an outage", after(), registry.Unavailable, 40, false},
		{"an outage, taken for a lie", after(), registry.Unverifiable, 40, false},
		{"an old proof", after(), registry.Stale, 400, false},
		{"a move long ago", after(), registry.InTransit, 1, false},
		{"its move", after(excuse{cause: moving, passport: passport}), registry.InTransit, 1, true},
		{"an outage in its move", after(excuse{cause: moving, passport: passport}), registry.Unavailable, 1, true},
		{"its move, taken for a lie", after(excuse{cause: moving, passport: passport}), registry.Unverifiable, 1, false},
		{"another's move", after(excuse{cause: moving, passport: "did:dcann:xa:two"}), registry.InTransit, 1, false},
		{"a lie", after(excuse{cause: lied, country: "xb"}), registry.Unverifiable, 1, true},
		{"a lie, taken for an absence", after(excuse{cause: lied, country: "xb"}), registry.NotFound, 1, false},
		{"a lie of its old country", after(excuse{cause: lied, country: "xa"}), registry.Unverifiable, 1, false},
		{"an outage after a lie", after(excuse{cause: lied, country: "xb", until: ago(100)}), registry.Unavailable, 110, true},
		{"a lie before its last proof", after(excuse{cause: lied, country: "xb", until: ago(20)}), registry.Unavailable, 10, false},
		{"a lie that is never forgiven", after(excuse{cause: lied, country: "xb", until: ago(100)}), registry.Unverifiable, 110, false},
		{"its lost change", after(excuse{cause: lostChange, passport: passport}), registry.Unverifiable, 1, true},
		{"another's lost change", after(excuse{cause: lostChange, passport: "did:dcann:xb:two"}), registry.Unverifiable, 1, false},
		{"its country is suspended", after(excuse{cause: suspended, country: "xb"}), registry.Suspended, 1, true},
		{"its old country has left", after(excuse{cause: suspended, country: "xa"}), registry.Suspended, 1, false},
		{"its provider's new key", after(excuse{cause: providerChanged, country: "xb"}), registry.Unavailable, 1, false},
		{"a restart of the resolver", after(excuse{cause: resolverDown}), registry.Unavailable, 1, false},
	} {
		if got := c.is.excusesRefusal(&registry.Error{Kind: c.kind, Country: "xb"}, ago(c.proved)); got != c.want {
			t.Errorf("%s: %s is excused: %t, want %t", c.name, c.kind, got, c.want)
		}
	}
}

func TestWithheldStrandIsExcusedOnlyByFaultInProviderCountry(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		is   situation
		why  registry.Withheld
		want bool
	}{
		{after(), registry.CountryUnreachable, false},
		{after(excuse{cause: lied, country: "xc"}), registry.CountryUnverifiable, true},
		{after(excuse{cause: lied, country: "xb"}), registry.CountryUnverifiable, false},
		{after(excuse{cause: providerChanged, country: "xc"}), registry.CountryUnreachable, true},
		{after(excuse{cause: providerChanged, country: "xc"}), registry.CountryUnverifiable, false},
		{after(excuse{cause: providerChanged, country: "xc", until: ago(20)}), registry.CountryUnreachable, false},
		{after(excuse{cause: suspended, country: "xa"}), registry.CountrySuspended, false},
	} {
		strand := wire.Strand{Provider: registry.NewID("xc", registry.OpIDOf([32]byte{})), Withheld: c.why}
		withheld := answer{stale: true, record: wire.Record{Seq: 1, Strands: []wire.Strand{strand}, Proof: &wire.Proof{Origin: "h/xb"}}}
		whole := answer{record: wire.Record{Proof: &wire.Proof{AsOf: wire.Time(ago(10).UnixMilli())}}}
		if got := c.is.excusesWithholding(withheld, whole); got != c.want {
			t.Errorf("%+v: %s is excused: %t, want %t", c.is.excuses, c.why, got, c.want)
		}
	}
}

func TestPartlyProvedAnswerIsExcusedOnlyAfterUpdateOrMove(t *testing.T) {
	t.Parallel()
	strands := []wire.Strand{{Provider: registry.NewID("xb", registry.OpIDOf([32]byte{})), Withheld: registry.CountryUnreachable}}
	from := func(origin string, seq uint64, stale bool) answer {
		return answer{stale: stale, record: wire.Record{Seq: seq, Strands: strands, Proof: &wire.Proof{Origin: origin}}}
	}
	for name, c := range map[string]struct {
		whole, got answer
		want       bool
	}{
		"no change":                    {from("h/xb", 1, false), from("h/xb", 1, true), false},
		"an update":                    {from("h/xb", 1, false), from("h/xb", 2, true), true},
		"an arrival":                   {from("h/xa", 1, false), from("h/xb", 1, true), true},
		"an arrival without an outage": {from("h/xa", 1, false), from("h/xb", 1, false), false},
		"an arrival elsewhere":         {from("h/xa", 1, false), from("h/xc", 1, true), false},
	} {
		if got := after().excusesWithholding(c.got, c.whole); got != c.want {
			t.Errorf("%s: excused: %t, want %t", name, got, c.want)
		}
	}
}

func TestRefusedReadIsExcusedOnlyByMatchingFault(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		is     situation
		reason grant.Reason
		want   bool
	}{
		{after(), grant.CountryUnreachable, false},
		{after(), grant.Unverifiable, false},
		{after(), grant.Revoked, false},
		{after(), gates.Unreachable, false},
		{after(excuse{cause: gateDown}), gates.Unreachable, true},
		{after(excuse{cause: gateDown}), grant.ProviderInactive, false},
		{after(excuse{cause: gateDown, until: ago(10)}), gates.Unreachable, false},
		{after(excuse{cause: moving, passport: passport}), grant.PassportMoving, true},
		{after(excuse{cause: moving, passport: passport}), grant.KeyGone, false},
		{after(excuse{cause: moving, passport: passport, until: ago(40)}), grant.PassportMoving, false},
		{after(excuse{cause: lied, country: "xb"}), grant.Unverifiable, true},
		{after(excuse{cause: lied, country: "xc"}), grant.Unverifiable, false},
		{after(excuse{cause: lied, country: "xb", until: ago(40)}), grant.CountryUnreachable, true},
		{after(excuse{cause: lied, country: "xb", until: ago(200)}), grant.CountryUnreachable, false},
	} {
		if got := c.is.excusesRead(grant.Errorf(c.reason, "refused")); got != c.want {
			t.Errorf("%+v: %s is excused: %t, want %t", c.is.excuses, c.reason, got, c.want)
		}
	}
	if after(excuse{cause: lied, country: "xb"}).excusesGate(grant.Errorf(grant.Unverifiable, "refused")) {
		t.Error("a lie excuses a refused revocation")
	}
}

func TestJudgeDetectsForbiddenReadsAndAnswers(t *testing.T) {
	t.Parallel()
	left := after(excuse{cause: suspended, country: "xb", from: ago(100)})
	if err := errors.Join(judgeRead("a", "a", false), left.judgeCountry("xa")); err != nil {
		t.Errorf("a correct read and an active country: got %v, want no error", err)
	}
	for name, err := range map[string]error{
		"a read after the revocation":     judgeRead("a", "a", true),
		"another's file":                  judgeRead("b", "a", false),
		"an answer of a departed country": left.judgeCountry("xb"),
	} {
		if err == nil {
			t.Errorf("%s: got no error, want one", name)
		}
	}
}

func TestExcuseExpiresAfterFaultEnds(t *testing.T) {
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
