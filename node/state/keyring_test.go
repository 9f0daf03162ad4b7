package state

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// These tests cover how a change of a provider's signing key affects its acceptances. Retiring a key as of the current time is a
// normal rotation. Retiring it as of an earlier time declares that the key was stolen at that time.

// editKeys updates the listed keys of o with its second rotation key.
func (fx *fixture) editKeys(o *org, edit func([]registry.Key) []registry.Key) {
	fx.t.Helper()
	r := o.last.Record.Clone()
	r.Keys = edit(r.Keys)
	fx.mustUpdate(&o.person, secondKey, r)
}

// The method retire marks the first key of o as retired. The retirement is backdated by the given duration.
func (fx *fixture) retire(o *org, ago time.Duration) {
	fx.editKeys(o, func(keys []registry.Key) []registry.Key {
		keys[0].Retired = new(fx.now.Add(-ago).Unix())
		return keys
	})
}

// replaceKey drops all keys of o, and lists a new one under the same id.
func (fx *fixture) replaceKey(o *org) {
	o.signKey = testkit.Key()
	fx.editKeys(o, func([]registry.Key) []registry.Key { return o.orgRecord().Keys })
}

// wantAccepted checks whether a resolver shows p's only strand as accepted. The argument fx is the registry of the passport p,
// and the argument "home" is the registry of the provider o. If they are the same registry, wantAccepted also checks the node's
// view and proof.
func (n *network) wantAccepted(want bool, fx *fixture, p *person, home *fixture, o *org) {
	n.t.Helper()
	r := n.newResolver()
	for range 2 { // the second lookup hits the cache
		found, _ := n.resolve(r, p, noError)
		strand := found.Strands[0]
		if strand.Accepted != want || (len(strand.Endpoint) > 0) != want {
			n.t.Errorf("in %s: the resolver shows %+v, want accepted: %t", fx.country, strand, want)
		}
	}

	if home != fx {
		return
	}

	b, _ := fx.publishBundle(p.id, proof.Query{})
	provider := n.prove(fx, o.id)
	a, err := proof.VerifyAt(func(registry.ID) registry.Country { return fx.country }, b, n.trust, provider.Subject, fx.now.Time())
	must(n.t, err)
	node := fx.record(p.id).Strands[0]
	proved := a.Strands[0]
	if (len(node.Endpoints) > 0) != want {
		n.t.Errorf("in %s: the node shows %+v, want an endpoint: %t", fx.country, node, want)
	}
	if (len(proved.Endpoints) > 0) != want {
		n.t.Errorf("in %s: the proof shows %+v, want an endpoint: %t", fx.country, proved, want)
	}

	if node.Withheld != proved.Withheld || (node.Acceptance == nil) != (proved.Accepted == nil) {
		n.t.Errorf("in %s: the node shows %+v, but its proof %+v", fx.country, node, proved)
	}
}

// A provider accepts a strand, and then the provider's keys change. Node, proof and resolver must agree on whether the acceptance
// is still valid, even after the passport has moved to another country and back. The acceptance is void in two cases: its key is
// declared stolen as of a time before the acceptance, or the key is removed without being retired. Changes that were undone are
// ignored.
func TestAcceptanceIsVoidIfKeyIsStolenOrDropped(t *testing.T) {
	t.Parallel()
	const long = 2 * time.Hour
	cases := map[string]struct {
		after        time.Duration // the time between the acceptance and the change
		stolenBefore bool          // before the change, declare the key stolen as of 1 s before the acceptance
		change       func(*fixture, *org)
		want         bool // whether the acceptance is still valid
	}{
		"retired in the same second": {after: 0, change: func(fx *fixture, o *org) { fx.retire(o, 0) }, want: true},
		"retired and dropped": {
			after: 0,
			change: func(fx *fixture, o *org) {
				fx.retire(o, 0)
				fx.replaceKey(o)
			},
			want: true,
		},
		"stolen later and dropped": {
			after: long,
			change: func(fx *fixture, o *org) {
				fx.retire(o, time.Minute)
				fx.replaceKey(o)
			},
			want: true,
		},
		"stolen before":             {after: time.Minute, stolenBefore: true, change: func(*fixture, *org) {}, want: false},
		"stolen before and dropped": {after: time.Minute, stolenBefore: true, change: (*fixture).replaceKey, want: false},
		"removed":                   {after: long, change: (*fixture).replaceKey, want: false},
		"removed by a thief": {
			after: 0,
			change: func(fx *fixture, o *org) {
				before := o.last.Record
				fx.replaceKey(o)
				fx.mustRecover(&o.person, firstKey, o.head, before)
			},
			want: true,
		},
		"retired by a thief, then removed": {
			after: 0,
			change: func(fx *fixture, o *org) {
				fx.retire(o, 0)
				o.signKey = testkit.Key()
				fx.mustRecover(&o.person, firstKey, o.head, o.orgRecord())
			},
			want: false,
		},
		"dropped, and declared stolen under another id": {
			after: 0,
			change: func(fx *fixture, o *org) {
				old := o.last.Record.Keys[0]
				fx.retire(o, 0)
				fx.replaceKey(o)
				old.ID = "old"
				old.Retired = new(int64(0))
				fx.editKeys(o, func(keys []registry.Key) []registry.Key { return append(keys, old) })
			},
			want: false,
		},
	}

	for name, c := range cases {
		for _, movesFirst := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, moves first %v", name, movesFirst), func(t *testing.T) {
				n := newNetwork(t)
				vault := n.xa.createProvider("Vault")
				d := n.xa.newStrand("purchases", vault.id)
				alice := n.xa.createPassport(d)
				n.xa.mustAccept(vault, alice.id, d.Digest)
				n.wantAccepted(true, n.xa, alice, n.xa, vault)

				logged := n.xa.now

				// moveAndReturn moves the passport to xb, checks the acceptance there, and moves it back.
				moveAndReturn := func(want bool) {
					n.move(alice, n.xa, n.xb)
					n.wantAccepted(want, n.xb, alice, n.xa, vault)
					n.move(alice, n.xb, n.xa)
				}

				if movesFirst {
					moveAndReturn(true)
				}

				n.advance(c.after)
				if c.stolenBefore {
					sinceAcceptance := time.Duration(n.xa.now-logged) * time.Millisecond
					n.xa.retire(vault, sinceAcceptance+time.Second)
				}
				c.change(n.xa, vault)

				n.wantAccepted(c.want, n.xa, alice, n.xa, vault)
				moveAndReturn(c.want)
				n.wantAccepted(c.want, n.xa, alice, n.xa, vault)
			})
		}
	}
}

// Acceptances stay valid through any number of normal rotations. Four customers join, in rounds 0, 33, 66 and 99. The clock is
// simulated, so that a slow machine cannot hit the resolver's timeout while it verifies this long history.
func TestAcceptancesSurviveHundredKeyRotations(t *testing.T) {
	t.Parallel()
	synctest.Test(t, acceptDuringHundredKeyRotations)
}

func acceptDuringHundredKeyRotations(t *testing.T) {
	n := foundNetwork(t)
	vault := n.xa.createProvider("Vault")
	var customers []*person
	for i := range 100 {
		if i%33 == 0 {
			d := n.xa.newStrand("purchases", vault.id)
			customer := n.xa.createPassport(d)
			n.xa.mustAccept(vault, customer.id, d.Digest)
			customers = append(customers, customer)
		}

		n.xa.retire(vault, 0)
		n.xa.replaceKey(vault)
		n.advance(time.Hour)
	}

	n.xa.replaceKey(vault) // removing a key without retiring it makes the node check each acceptance
	for _, p := range customers {
		n.wantAccepted(true, n.xa, p, n.xa, vault)
	}
}

// A provider retires its key. Four minutes later, another country logs an acceptance whose attached proof predates the
// retirement. The acceptance is valid after a normal rotation, but not if the key was declared stolen.
func TestForeignAcceptanceSurvivesKeyRotationButNotTheft(t *testing.T) {
	for ago, want := range map[time.Duration]bool{0: true, time.Second: false} {
		t.Run(fmt.Sprint(ago), func(t *testing.T) {
			n := newNetwork(t)
			vault := n.xb.createProvider("Tresor")
			d := n.xa.newStrand("purchases", vault.id)
			alice := n.xa.createPassport(d)
			_, pages := n.xb.publishBundle(vault.id, proof.Query{})
			n.xb.retire(vault, ago)
			n.advance(4 * time.Minute)
			n.xa.mustSucceed(n.xa.submitAllPages(ForeignAcceptanceCommand,
				proof.Attach(string(n.xa.signAcceptance(vault, alice.id, d.Digest, true).Bytes()), pages)))
			n.wantAccepted(want, n.xa, alice, n.xb, vault)

			n.move(alice, n.xa, n.xb)
			n.wantAccepted(want, n.xb, alice, n.xb, vault)
		})
	}
}

// A thief uses a stolen rotation key to add a signing key, and accepts a strand with that key. Undoing the thief's update voids
// the acceptance.
func TestRecoveryInvalidatesAcceptancesSignedByThief(t *testing.T) {
	n := newNetwork(t)
	vault := n.xa.createProvider("Vault")
	d := n.xa.newStrand("purchases", vault.id)
	alice := n.xa.createPassport(d)
	before := vault.last.Record
	n.xa.replaceKey(vault)
	n.xa.mustAccept(vault, alice.id, d.Digest)
	n.wantAccepted(true, n.xa, alice, n.xa, vault)

	n.xa.mustRecover(&vault.person, firstKey, vault.head, before)
	n.wantAccepted(false, n.xa, alice, n.xa, vault)
}

// Below cluster version 7 (versionWithGrants), undone operations still count towards the quota, to match earlier releases.
func TestUndoneOperationsConsumeQuotaOnlyBeforeVersion7(t *testing.T) {
	t.Parallel()
	for _, clusterVersion := range []uint32{versionWithGrants - 1, versionWithGrants} {
		s := openMem(t, vfs.NewMem())
		defer s.Close()
		fx := fixtureAtVersion1(t, s, testkit.Key())
		fx.raiseTo(clusterVersion)
		p := fx.createPassport()

		// The create operation and 9 updates use up the quota of 10 an hour. The recovery then undoes all updates.
		var ops []registry.OpID
		for range 9 {
			ops = append(ops, fx.mustApply(p, fx.signOp(p, registry.Update, secondKey, noUndo, p.record())).Op)
		}

		fx.mustRecover(p, firstKey, ops[0], p.record())
		_, err := fx.submitOp(fx.signOp(p, registry.Update, firstKey, noUndo, p.record()))

		if clusterVersion < versionWithGrants && registry.KindOf(err) != registry.Quota {
			t.Errorf("cluster version %d: got %v, want a quota error", clusterVersion, err)
		}
		if clusterVersion >= versionWithGrants && err != nil {
			t.Errorf("cluster version %d: unexpected error: %v", clusterVersion, err)
		}
	}
}
