package proof

import (
	"cmp"
	"crypto/sha256"
	"maps"
	"slices"
)

// WithWitnessesOf returns a Trust with the same logs as t. The result requires the quorums of both t and the other Trust. If both
// list the same witness key, the witness's name and URL are taken from t.
func (t *Trust) WithWitnessesOf(other *Trust) *Trust {
	both := *t
	both.witnesses = slices.Clone(t.witnesses)
	both.groups = maps.Clone(t.groups)
	both.sum = sha256.Sum256(slices.Concat(t.sum[:], other.sum[:]))
	both.keysSum = sha256.Sum256(slices.Concat(t.keysSum[:], other.keysSum[:]))

	// The names generated here contain spaces, so they cannot collide with the names in a trust file, which have none.
	renamed := map[string]string{none: none}
	for name := range other.groups {
		renamed[name] = name + " (2)"
	}
	for _, w := range other.witnesses {
		renamed[w.Name] = both.addWitness(w)
	}

	for name, g := range other.groups {
		members := make([]string, len(g.members))
		for i, member := range g.members {
			members[i] = renamed[member]
		}
		both.groups[renamed[name]] = group{g.need, members}
	}
	both.quorum = "both quorums"
	both.groups[both.quorum] = group{2, []string{t.quorum, renamed[other.quorum]}}
	if t.quorum != none {
		both.firstQuorum = t.quorum
	}

	both.logs = map[string]*origin{}
	for name, o := range t.logs {
		both.logs[name] = new(*o)
	}
	both.indexVerifiers()
	return &both
}

// IsFirstQuorum is like IsQuorum, but if t is the result of t1.WithWitnessesOf(t2), it tests only t1's quorum. IsFirstQuorum is
// the same as IsQuorum if t1's quorum requires no cosignature, or if t did not come from WithWitnessesOf.
func (t *Trust) IsFirstQuorum(witnessNames map[string]bool) bool {
	return t.has(cmp.Or(t.firstQuorum, t.quorum), witnessNames)
}

// addWitness adds w unless t already has its key. It returns the witness's name in t.
func (t *Trust) addWitness(w Witness) string {
	if i := slices.IndexFunc(t.witnesses, func(known Witness) bool { return known.Key == w.Key }); i >= 0 {
		return t.witnesses[i].Name
	}

	if t.defined(w.Name) {
		w.Name += " (2)"
	}
	t.witnesses = append(t.witnesses, w)
	return w.Name
}
