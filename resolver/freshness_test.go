package resolver

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// Package freshness tests the expiry rule itself. These tests check that the resolver passes it the right inputs.

// newStaleFixture returns a fixture whose resolver serves stale answers for an hour.
func newStaleFixture(t *testing.T) *fixture {
	t.Parallel()
	f := newFixture(t, NewMemory(100))
	f.options.MaxStale = time.Hour
	f.restart()
	return f
}

// servedInOutage takes the node down, and returns how the record is then served: "fresh", "stale" or "not at all".
func (f *fixture) servedInOutage(id registry.ID) string {
	f.Helper()
	f.node.RejectAllRequests(registry.Unavailable)
	r, err := f.resolver.Resolve(f.Context(), string(id))
	switch {
	case errors.Is(err, Unreachable):
		return "not at all"
	case err != nil:
		f.Fatalf("got %v, want a result or an outage", err)
	case r.Proof.Stale:
		return "stale"
	}
	return "fresh"
}

func (f *fixture) wantInOutage(id registry.ID, want string) {
	f.Helper()
	if got := f.servedInOutage(id); got != want {
		f.Errorf("during an outage, the record is served %s, want %s", got, want)
	}
}

func TestInactiveOrganisationIsNotServedBeyondMaxAge(t *testing.T) {
	for status, afterMaxAge := range map[registry.OrgStatus]string{
		registry.OrgActive: "stale", registry.OrgSuspended: "not at all", registry.OrgRevoked: "not at all",
	} {
		t.Run(string(status), func(t *testing.T) {
			f := newStaleFixture(t)
			f.SetOrgStatus(f.Vault, status, 1)
			f.publish()
			f.mustResolve(f.Vault)

			f.advance(DefaultRefresh)
			f.wantInOutage(f.Vault, "stale")
			f.advance(proof.MaxAge)
			f.wantInOutage(f.Vault, afterMaxAge)
		})
	}
}

// After one restore, a cached answer is served only as stale. After a second restore, the answer is not served at all. The trust
// file names all logs from the start, so that the file never has to change.
func TestCachedAnswerIsNotServedAfterTwoRestores(t *testing.T) {
	f := newStaleFixture(t)
	first := f.RestoreFromBackup(f.Registry)
	second := first.RestoreFromBackup(first)
	f.trustFile += "log " + first.VerifierKey() + "\nlog " + second.VerifierKey() + "\n"
	f.restart()
	f.mustResolve(f.Alice)
	f.wantInOutage(f.Alice, "fresh")

	for i, restored := range []*rogue.Registry{first, second} {
		f.node.SetHandler(restored.SealAndSnapshot())
		f.wantFreshError(unknownID(rogue.DefaultCountry, i), Absent, "") // makes the resolver see the new log
		f.wantInOutage(f.Alice, []string{"stale", "not at all"}[i])
	}
}

func TestCachedAnswerIsNotFreshIfRootZonesDiffer(t *testing.T) {
	version := func(n int64, hash string) registry.ZoneVersion {
		role := registry.RoleVersion{Version: n, SHA256: strings.Repeat(hash, 64)}
		return registry.ZoneVersion{Root: role, Targets: role}
	}

	ours := version(2, "a")
	for want, logged := range map[string]registry.ZoneVersion{
		"fresh": ours, "stale": version(3, "b"), "not at all": version(2, "b"),
	} {
		t.Run(want, func(t *testing.T) {
			f := newStaleFixture(t)
			f.resolver = New(inZone{f.resolver.trust, &Zone{Version: ours, Behind: func() {}}}, f.options)
			defer f.resolver.Close()
			f.mustResolve(f.Alice)

			f.AppendZoneVersion(logged)
			f.publish()
			_, _, _ = f.resolver.Inspect(f.Context(), rogue.DefaultCountry) // the resolver reads the zone without evicting an answer
			f.wantInOutage(f.Alice, want)
		})
	}
}

func TestCachedAnswerIsNotServedAfterClockIsSetBack(t *testing.T) {
	f := newStaleFixture(t)
	f.mustResolve(f.Alice)
	f.wantInOutage(f.Alice, "fresh")
	f.advance(-time.Hour)
	f.wantInOutage(f.Alice, "not at all")
}

func TestRecordOnlyQuerySkipsForeignProviders(t *testing.T) {
	t.Parallel()
	f := newFixture(t, nil)
	abroad := rogue.NewForCountry("xa")
	abroadNode := newNode(t)
	abroadNode.SetHandler(abroad.SealAndSnapshot())
	passport := f.AddCustomer(abroad)
	f.publish()

	trust := fmt.Appendf(nil, "log %s %s\nlog %s %s\nquorum none\n", f.VerifierKey(), f.node.URL, abroad.VerifierKey(), abroadNode.URL)
	r := New(rogue.Must(Pinned(trust)), f.options)
	defer r.Close()

	for _, recordOnly := range []bool{true, false} {
		strand := rogue.Must(r.Find(t.Context(), string(passport), Query{RecordOnly: recordOnly})).Strands[0]
		if asked := abroadNode.Requests.Load() > 0; asked == recordOnly || (strand.Endpoint == nil) != recordOnly {
			t.Errorf("RecordOnly %t: the provider's country was asked: %t, and the strand is %+v", recordOnly, asked, strand)
		}
	}
}
