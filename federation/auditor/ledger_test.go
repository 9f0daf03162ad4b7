package auditor

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/merkle"
)

// ledger generates the leaves of a test log, without any signed objects. It computes map roots with merkle.InMemoryMap, which shares
// no code with the auditor's map.
type ledger struct {
	random   *rand.Rand
	timeline uint64
	now      int64 // in ms
	leaves   []merkle.Leaf
	whole    merkle.InMemoryMap[struct{}]
}

func (g *ledger) newKey() (k merkle.Key) {
	for i := 0; i < len(k); i += 8 {
		binary.BigEndian.PutUint64(k[i:], g.random.Uint64())
	}
	return k
}

// add appends a leaf without checking the rules.
func (g *ledger) add(t merkle.LeafType, k merkle.Key, seq uint64) {
	g.append(rogue.Must(merkle.NewLeaf(t, k, seq, g.now, g.newKey())))
}

func (g *ledger) append(leaf merkle.Leaf) {
	g.leaves = append(g.leaves, leaf)
	if leaf.Type() != merkle.TypeSeal {
		opening, _ := g.whole.Edit(leaf.Subject())
		*opening = opening.AfterLeaf(leaf)
	}
}

func (g *ledger) seal() { g.append(rogue.Must(merkle.NewSeal(g.whole.Root(), g.timeline, g.now))) }

// The method restored returns a ledger for the next timeline. The new ledger keeps only the given number of leaves from the start
// of g.
func (g *ledger) restored(size int) *ledger {
	next := &ledger{random: g.random, timeline: g.timeline + 1, now: g.now}
	for _, leaf := range g.leaves[:size] {
		next.append(leaf)
	}
	return next
}

// addPassports appends a realistic mix of entries for n new passports. For each new passport, it adds one create operation, three
// acceptances, and four updates of random passports. A seal follows every fourth entry. The result is the given list of
// passports, with the new ones appended.
func (g *ledger) addPassports(n int, passports []passport) []passport {
	for range n {
		created := passport{key: g.newKey(), operations: 1}
		passports = append(passports, created)
		g.add(merkle.TypeCreate, created.key, 0)
		for range 3 {
			g.add(merkle.TypeAccepted, g.newKey(), 0)
		}
		g.seal()

		for range 4 {
			changed := &passports[g.random.IntN(len(passports))]
			g.add(merkle.TypeUpdate, changed.key, changed.operations)
			changed.operations++
		}
		g.seal()
	}
	return passports
}

type passport struct {
	key        merkle.Key
	operations uint64
}

// addRandom adds n valid leaves of every type that a passport or a strand can have, with policies and seals between them.
func (g *ledger) addRandom(n int) {
	last := map[merkle.Key]merkle.Leaf{}
	var keys []merkle.Key
	for _, leaf := range g.leaves {
		if _, known := last[leaf.Subject()]; !known && leaf.Type() != merkle.TypeSeal {
			keys = append(keys, leaf.Subject())
		}
		last[leaf.Subject()] = leaf
	}

	for end := len(g.leaves) + n; len(g.leaves) < end; {
		g.now += g.random.Int64N(100)
		switch choice := g.random.IntN(100); {
		case choice < 15:
			g.seal()
			continue
		case choice < 16:
			policy := merkle.PolicyKey(string(rogue.DefaultCountry))
			opening, _ := g.whole.Edit(policy)
			g.add(merkle.TypePolicy, policy, opening.Count)
			continue
		case choice < 50 || len(keys) == 0:
			keys = append(keys, g.newKey())
			g.add(g.oneOf(merkle.TypeCreate, merkle.TypeAccepted), keys[len(keys)-1], 0)
		default:
			if !g.addAfter(last[keys[g.random.IntN(len(keys))]]) {
				continue
			}
		}
		added := g.leaves[len(g.leaves)-1]
		last[added.Subject()] = added
	}
}

// addAfter appends a valid successor to a subject's latest leaf, and reports whether such a successor exists. The test country's
// recovery window is one second.
func (g *ledger) addAfter(last merkle.Leaf) bool {
	k, next := last.Subject(), last.Seq()+1
	final := g.now-last.Time() > 1000

	switch t := last.Type(); {
	case t == merkle.TypeErase || t == merkle.TypePolicy:
		return false
	case t == merkle.TypeAccepted || t == merkle.TypeWithdrawn:
		g.add(g.oneOf(merkle.TypeAccepted, merkle.TypeWithdrawn), k, next)
	case t == merkle.TypeDeactivate && final:
		g.add(merkle.TypeErase, k, next)
	case t == merkle.TypeTransfer && final:
		g.add(merkle.TypeMoved, k, last.Seq())
	case slices.Contains([]merkle.LeafType{merkle.TypeDeactivate, merkle.TypeTransfer}, t):
		g.add(merkle.TypeRecover, k, next)
	case t == merkle.TypeMoved:
		g.add(merkle.TypeArrived, k, next+1)
	default:
		g.add(g.oneOf(merkle.TypeUpdate, merkle.TypeUpdate, merkle.TypeDeactivate, merkle.TypeTransfer), k, next)
	}
	return true
}

func (g *ledger) oneOf(types ...merkle.LeafType) merkle.LeafType {
	return types[g.random.IntN(len(types))]
}
