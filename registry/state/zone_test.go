package state

import (
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

func zoneVersion(root, targets int64, digit string) registry.ZoneVersion {
	sum := strings.Repeat(digit, 64)
	return registry.ZoneVersion{Root: registry.RoleVersion{Version: root, SHA256: sum},
		Targets: registry.RoleVersion{Version: targets, SHA256: sum}}
}

func TestOnlyHigherZonesAreLoggedAndTheLastIsProved(t *testing.T) {
	t.Parallel()
	w := bareWorld(t, openMem(t, vfs.NewMem()))
	defer w.s.Close()
	var last registry.ZoneVersion
	for _, c := range []struct {
		zone   registry.ZoneVersion
		logged bool
	}{
		{zoneVersion(2, 5, "a"), true}, {zoneVersion(2, 5, "a"), false}, {zoneVersion(2, 4, "a"), false}, {zoneVersion(1, 6, "a"),
			false},
		{zoneVersion(2, 6, "b"), false}, {zoneVersion(2, 7, "a"), true}, {zoneVersion(3, 8, "b"), true},
	} {
		w.publish()
		p, refusal := w.s.ZoneProposal(c.zone)
		result := w.propose(p.Command())[0]
		if (refusal == nil) != c.logged || (result.Err == nil) != c.logged {
			t.Fatalf("%s: the leader says %v, and Apply %v", c.zone.Text(), refusal, result.Err)
		}
		b, err := w.s.Log().SubjectBundle(t.Context(), merkle.ZoneKey())
		must(t, err)
		trust, err := proof.ParseTrust([]byte("quorum none\nlog " + w.s.Log().Published().Key))
		must(t, err)
		if a, err := proof.Verify(b, trust, nil, b.Seal.Time.Time()); err != nil || a.Zone != last {
			t.Fatalf("proved: %+v, %v: expected %+v", a, err, last)
		}
		if c.logged {
			last = c.zone
		}
	}
	w.verify()
}

func TestHomeAndForeignOptionsAreUsed(t *testing.T) {
	t.Parallel()
	var abroad registry.ID
	known := registry.ProviderView{Reachable: true, Known: true, Status: registry.Active, Standing: registry.OrgSuspended}
	s, err := Open("state", Options{FS: vfs.NewMem(),
		Foreign: func(registry.ID) registry.ProviderView { return known }, Home: func(id registry.ID) registry.Country {
			return map[bool]registry.Country{true: "de", false: id.Country()}[id == abroad]
		}})
	must(t, err)
	defer s.Close()
	w := bareWorld(t, s)
	vault := w.provider("Vault")
	d := w.strand("purchases", vault.id)
	alice := w.create(d)
	w.ok(w.acceptance(vault, alice.id, d.Digest, true))

	abroad = vault.id
	v := w.record(alice.id)
	if v.Strands[0].Withheld != registry.ProviderSuspended || !s.Current(v.Stamp) {
		t.Errorf("a strand at a foreign provider: %+v", v.Strands[0])
	}
	s.ForeignChanged(vault.id)
	if s.Current(v.Stamp) {
		t.Error("the answer stays current when the provider changes")
	}
	abroad = alice.id
	_, err = w.operation(w.op(alice, registry.Deactivate, 0, "", nil))
	if e, ok := errors.AsType[*registry.Error](err); !ok || e.Kind != registry.Misdirected || e.Country != "de" {
		t.Errorf("an operation on a passport that lives elsewhere: %v", err)
	}
	replay := registry.NewReplay(s.Policy())
	replay.SetHome(s.home)
	if _, err := replay.Apply(w.op(alice, registry.Deactivate, 0, "", nil), w.now); !errors.Is(err, registry.Misdirected) {
		t.Errorf("the same in a Replay: %v", err)
	}
}
