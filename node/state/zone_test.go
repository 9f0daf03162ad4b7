package state

import (
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// zoneVersion returns a zone version. Each of its two hashes is the given digit, repeated 64 times.
func zoneVersion(root, targets int64, digit string) registry.ZoneVersion {
	sum := strings.Repeat(digit, 64)
	return registry.ZoneVersion{
		Root:    registry.RoleVersion{Version: root, SHA256: sum},
		Targets: registry.RoleVersion{Version: targets, SHA256: sum},
	}
}

// The root zone is the signed list of countries. Its two parts, "root" and "targets", each have a version. The store logs a zone
// only if it is newer than the last one logged. The cases run in order on one store.
func TestOnlyNewerRootZoneIsAppendedToLog(t *testing.T) {
	t.Parallel()
	fx := fixtureOn(t, openMem(t, vfs.NewMem()))
	defer fx.store.Close()

	var last registry.ZoneVersion
	cases := []struct {
		zone   registry.ZoneVersion
		logged bool
	}{
		{zoneVersion(2, 5, "a"), true},
		{zoneVersion(2, 5, "a"), false}, // the same again
		{zoneVersion(2, 4, "a"), false}, // older targets
		{zoneVersion(1, 6, "a"), false}, // an older root
		{zoneVersion(2, 6, "b"), false}, // a different root with the same version
		{zoneVersion(2, 7, "a"), true},
		{zoneVersion(3, 8, "b"), true},
	}

	for _, c := range cases {
		fx.publish()
		p, refusal := fx.store.ZoneProposal(c.zone)
		result := fx.propose(p.Command())[0]
		if (refusal == nil) != c.logged || (result.Err == nil) != c.logged {
			t.Fatalf("%s: ZoneProposal returned %v and Apply %v, want logged: %t", c.zone.Text(), refusal, result.Err, c.logged)
		}

		// The checkpoint predates this proposal, so its bundle proves the previously logged version of the root zone.
		b, err := fx.store.Log().BuildSubjectBundle(t.Context(), merkle.ZoneKey())
		must(t, err)
		trust, err := proof.ParseTrust([]byte("quorum none\nlog " + fx.store.Log().CurrentPublication().Key))
		must(t, err)
		if a, err := proof.Verify(b, trust, nil, b.Seal.Time.Time()); err != nil || a.Zone != last {
			t.Fatalf("proved: got %+v, %v, want %+v", a, err, last)
		}
		if c.logged {
			last = c.zone
		}
	}

	fx.checkIntegrity()
}
