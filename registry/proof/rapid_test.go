package proof

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// Verify must accept every history that a registry accepts, and reach the same state, both from scratch and incrementally.
func TestVerifyMatchesRegistryOnRandomHistories(tt *testing.T) {
	tt.Parallel()
	rapid.Check(tt, func(t *rapid.T) {
		p := &randomHistory{scene: newScene(tt), seen: map[merkle.Key]*Subject{}}
		p.passports = []registry.ID{p.alice}
		p.organisations = []registry.ID{p.vault}

		t.Repeat(map[string]func(*rapid.T){
			"passport":     func(t *rapid.T) { p.operation(t, &p.passports, p.passport) },
			"organisation": func(t *rapid.T) { p.operation(t, &p.organisations, p.organisation) },
			"status":       p.status,
			"acceptance":   p.acceptance,
			"policy":       p.newPolicy,
			"wait": func(t *rapid.T) {
				p.batch = false
				p.now = p.now.Add(time.Duration(rapid.SampledFrom([]int{1, 60, 24 * 60, 73 * 60}).Draw(t, "minutes")) * time.Minute)
			},
			"batch":  func(*rapid.T) { p.batch = true },
			"verify": p.verifyAll,
		})

		p.verifyAll(t)
	})
}

// randomHistory is the state of one random history. Its methods are the actions that rapid chooses from.
type randomHistory struct {
	*scene
	passports, organisations []registry.ID
	seen                     map[merkle.Key]*Subject
	policySigner             int // index of the current accreditation key: see accreditationKey
	// skipUndoStack is set if operations share a timestamp with a policy. The recovery window of such operations is ambiguous.
	skipUndoStack bool
}

var keyNames = []string{"safe", "phone", "thief"}

// The method passport generates a random record with one to three rotation keys, and perhaps the scene's strand.
func (p *randomHistory) passport(t *rapid.T) *registry.Record {
	rotation := rapid.Permutation(keyNames).Draw(t, "rotation")[:rapid.IntRange(1, 3).Draw(t, "keys")]
	if rapid.Bool().Draw(t, "strand") {
		return passport(rotation, p.strand)
	}
	return passport(rotation)
}

func (p *randomHistory) organisation(t *rapid.T) *registry.Record {
	r := organisation(rapid.SampledFrom([]string{"Vault One", "Vault Two"}).Draw(t, "name"), "https://one.example/")
	r.Rotation = multikeys(rapid.Permutation(keyNames).Draw(t, "rotation"))
	if rapid.Bool().Draw(t, "retired") {
		r.Keys[0].Retired = new(p.now.Unix())
	}
	return r
}

// The method operation submits a random operation on one of the records in ids. The registry may reject it.
func (p *randomHistory) operation(t *rapid.T, ids *[]registry.ID, record func(*rapid.T) *registry.Record) {
	act := rapid.SampledFrom([]registry.Act{
		registry.Update, registry.Create, registry.Update, registry.Recover, registry.Recover,
		registry.Deactivate, registry.Erase,
	}).Draw(t, "act")

	id := rapid.SampledFrom(*ids).Draw(t, "id")

	// Choose an action that suits the record's status, so that many histories reach an erasure.
	switch status := p.records[id].Lineage().Status; {
	case act == registry.Create:
		id = ""
	case act == registry.Erase && status == registry.Active:
		act = registry.Deactivate
	case act != registry.Recover && status == registry.Deactivated:
		act, p.batch = registry.Erase, false
		p.now = p.now.Add(time.Duration(rapid.SampledFrom([]int{73, 24 * 31}).Draw(t, "hours")) * time.Hour)
	}

	c := p.draft(act, id, record(t))
	c.Iat += int64(rapid.SampledFrom([]int{0, -600, 600}).Draw(t, "iat"))

	// A "recover" operation is only valid if an earlier operation can still be undone.
	signers := keyNames
	if history := p.records[id]; history != nil {
		if act == registry.Recover {
			undoable := history.Lineage().Undoable(p.now, history.Window())
			if len(undoable) == 0 {
				return
			}
			c.Undo = rapid.SampledFrom(undoable).Draw(t, "undo").Op
		}
		signers = append([]string{"vault"}, keyNames...)
	}

	var ds []registry.Disclosure
	if c.Record != nil && slices.Contains(c.Record.Strands, p.strand.Digest) && act != registry.Deactivate && act != registry.Erase {
		ds = append(ds, p.strand)
	}

	op, err := c.Sign(key(rapid.SampledFrom(signers).Draw(t, "signer")), ds...)
	check(t, err)
	if err := p.submit(op); err != nil {
		t.Logf("%s: %v", act, err)
		return
	}

	t.Logf("%s %s", act, op.ID)
	if act == registry.Create {
		*ids = append(*ids, op.ID)
	}
}

// The method status tries to accredit or suspend a random organisation. The registry may reject the statement.
func (p *randomHistory) status(t *rapid.T) {
	id := rapid.SampledFrom(p.organisations).Draw(t, "id")
	err := p.submitStatus(registry.StatusContent{
		Sub:   id,
		Head:  p.records[id].Lineage().Head,
		Epoch: 1,
		Status: rapid.SampledFrom([]registry.OrgStatus{
			registry.OrgActive, registry.OrgActive, registry.OrgSuspended,
		}).Draw(t, "status"),
	}, p.accreditationKey(p.policySigner))
	t.Logf("status: %v", err)
}

// The method acceptance makes the vault accept or withdraw a random passport's strand. The registry may reject the statement.
func (p *randomHistory) acceptance(t *rapid.T) {
	id := rapid.SampledFrom(p.passports).Draw(t, "id")
	t.Logf("acceptance: %v", p.submitAcceptance(id, p.strand, rapid.Bool().Draw(t, "accepted"), "sign-1"))
}

// accreditationKey returns the name of the nth accreditation key.
func (p *randomHistory) accreditationKey(n int) string {
	if n == 0 {
		return "desk"
	}
	return fmt.Sprint("desk", n)
}

// newPolicy either replaces the accreditation key, or adds a day to the recovery window and draws a new clock skew.
func (p *randomHistory) newPolicy(t *rapid.T) {
	p.skipUndoStack = p.skipUndoStack || p.batch
	next := *p.policy
	signer := p.accreditationKey(p.policySigner)
	next.Version++
	if rapid.Bool().Draw(t, "another key") {
		p.policySigner++
		next.Accreditation = []jws.Multikey{key(p.accreditationKey(p.policySigner)).Multikey()}
	} else {
		next.RecoveryWindow = min(next.RecoveryWindow+86400, 30*86400)
		next.MaxClockSkew = rapid.SampledFrom([]int64{600, 3600}).Draw(t, "skew")
	}
	p.setPolicy(next, signer)
}

// verifyAll verifies all records, and compares them with the registry's own state.
func (p *randomHistory) verifyAll(t *rapid.T) {
	p.publish()
	for _, id := range slices.Concat(p.organisations, p.passports) {
		p.compare(t, id, p.bundle(id, 0), nil, p.skipUndoStack)

		// Verify again, with only the entries that are new since the last time.
		known := func(k merkle.Key) *Subject { return p.seen[k] }
		var from uint64
		if before := p.seen[merkle.RecordKey(string(id))]; before != nil {
			from = before.Opening.Count
		}

		var shown []registry.Disclosure
		if r := p.records[id]; r.Lineage().Status == registry.Active && slices.Contains(r.InForce().Strands, p.strand.Digest) {
			shown = append(shown, p.strand)
		}

		a := p.compare(t, id, p.bundle(id, from, shown...), known, p.skipUndoStack)
		p.seen[merkle.RecordKey(string(id))] = a.Record(id)
	}

	p.tick()
}
