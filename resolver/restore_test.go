package resolver

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/scripts/lies/rogue"
)

// restore goes on from a backup under a new log, which the trust file names.
func (w *world) restore(backup *rogue.Registry) {
	backup.Origin, backup.Epoch, backup.Skew = w.Origin+"/2", 2, w.Skew
	w.Registry, w.trustFile = backup, w.trustFile+"log "+backup.Key()+"\n"
	w.publish()
	w.restart()
}

func TestARestoreWithholdsTheStrandAndNotItsPassport(t *testing.T) {
	for name, c := range map[string]struct {
		lost, again func(*world)
		vault       Kind
		then        string
	}{
		"an update of the provider": {func(w *world) { w.MoveVault("https://new.example/") },
			func(w *world) { w.MoveVault("https://new.example/") }, Unverifiable, "https://new.example/s/8f3c/"},
		"a withdrawal": {func(w *world) { w.Accept(false) },
			func(w *world) { w.Accept(false) }, "", string(registry.Withdrawn)},
		"a revocation, which more entries do not make up for": {
			func(w *world) { w.SetStatus(merkle.TypeRevoked, registry.OrgRevoked) },
			func(w *world) { w.MoveVault("https://a.example/"); w.MoveVault("https://b.example/") },
			Unverifiable, string(registry.CountryUnverifiable)},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(w *world) {
				backup := w.Fork()
				c.lost(w)
				w.publish()
				w.resolves(w.Alice)
				w.restore(backup)
				w.leadsTo(string(registry.CountryUnverifiable))
				asked := w.node.Requests.Load()
				if r := w.resolves(w.Alice); r.Strands[0].Accepted || r.Proof.Restarted == "" || w.node.Requests.Load() != asked {
					w.Errorf("expected a cached answer of the new log without an acceptance: %+v", r)
				}
				if c.vault != "" {
					w.fails(w.Vault, c.vault, "restore")
				}
				w.pass(time.Minute)
				c.again(w)
				w.publish()
				w.leadsTo(c.then)
			})
		})
	}
}

func TestARestoreRefusesTheRecordThatLostAChange(t *testing.T) {
	withEachCache(t, func(w *world) {
		backup := w.Fork()
		w.Update()
		w.publish()
		w.resolves(w.Alice)
		w.restore(backup)
		w.fails(w.Alice, Unverifiable, "lost it in a restore")
		w.resolves(w.Vault)
	})
}

func TestARestoreThatLostAPolicyRefusesNobody(t *testing.T) {
	withEachCache(t, func(w *world) {
		w.resolves(w.Alice)
		s, policy := w.resolver.store.shelves(rogue.Country, nil), merkle.PolicyKey(string(rogue.Country))
		rogue.Must(0, s.raise(policy, count{Opening: merkle.Opening{Count: 3}, epoch: w.Epoch}))
		w.restore(w.Fork())
		w.leadsTo(endpoint)
		if c := rogue.Must(s.count(policy)); c.Count != 1 || c.epoch != 2 {
			w.Errorf("the count of the policy does not begin again: %+v", c)
		}
	})
}
