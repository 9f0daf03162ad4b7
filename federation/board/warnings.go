package board

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dcann/dcann/federation"
)

// Warnings returns the risks that board members should review before signing, in addition to the result of DescribeChanges. The
// proposal must have passed Validate.
func (p *Proposal) Warnings(currentZone *federation.Zone) []string {
	lines := slices.Concat(quorumWarnings(p.Countries, currentZone), accreditationWarnings(p.Countries, currentZone))
	_, isValid := p.drafts(currentZone) // isValid is keyed by the signers' public keys
	for _, key := range slices.Sorted(maps.Keys(isValid)) {
		if !isValid[key] {
			lines = append(lines, fmt.Sprintf(
				"WARNING: the signature of %.80q does not count: was the proposal changed after it?", key))
		}
	}
	return lines
}

// accreditationWarnings warns of each accreditation key that the proposal removes. Clients reject a country whose policy still
// lists such a key, and a board that signs offline cannot check the policy. It also warns of each key that is added together with
// a new log, because a restore may have brought back a key that the operator had withdrawn.
func accreditationWarnings(cs federation.Countries, base *federation.Zone) (s textLines) {
	if base == nil {
		return nil
	}

	for _, c := range cs.Countries {
		before := base.Find(c.Code)
		if before == nil || !c.Serves() || changesOperator(before, &c) {
			continue
		}
		for _, key := range before.Accreditation {
			if !slices.Contains(c.Accreditation, key) {
				s.add("WARNING: %s loses the accreditation key %s: while its policy lists that key, none of its passports will resolve. "+
					"Before you sign, have its operator withdraw the key, and check accreditationKeys at the registry's "+
					"/.well-known/dcann-registry", c.Code, key)
			}
		}

		for _, key := range c.Accreditation {
			if !slices.Contains(before.Accreditation, key) && changesLog(before, &c) {
				s.add("WARNING: %s gains the accreditation key %s together with a new log: a restore may have brought back a withdrawn key. "+
					"Before you sign, have its operator resubmit the lost policies, and confirm that this key is theirs", c.Code, key)
			}
		}
	}
	return s
}

// changesOperator reports whether the changed entry hands the country to a new operator. A handover needs no warning about
// removed keys, because the new operator cannot replace the policy until the zone has changed. A log that names a Successor key
// marks a handover, except in two cases:
//
//   - The key was already a Successor key before the change.
//   - The key is already an accreditation key, and the log's host is unchanged. The host matters because the previous operator
//     may have listed the new operator's key as a spare.
func changesOperator(before, after *federation.Country) bool {
	return slices.ContainsFunc(after.Logs, func(l federation.Log) bool {
		wasSuccessor := slices.ContainsFunc(before.Logs, func(old federation.Log) bool { return old.Successor == l.Successor })
		hasOldHost := slices.ContainsFunc(before.Logs, func(old federation.Log) bool { return hostOf(old) == hostOf(l) })
		isOwn := hasOldHost && slices.Contains(before.Accreditation, l.Successor)
		return l.Successor != "" && !wasSuccessor && !isOwn
	})
}

// changesLog reports whether the changed entry has a current log with a new origin, as happens after a restore.
func changesLog(before, after *federation.Country) bool {
	old := currentOrigins(before)
	return slices.ContainsFunc(currentOrigins(after), func(origin string) bool { return !slices.Contains(old, origin) })
}

// currentOrigins returns the origins of a country's logs that have not ended.
func currentOrigins(c *federation.Country) (origins []string) {
	for _, l := range c.Logs {
		if !l.Ended {
			origins = append(origins, originOf(l))
		}
	}
	return origins
}

// originOf returns the name of a log, whose key has the form ORIGIN+HASH+KEY.
func originOf(l federation.Log) string {
	origin, _, _ := strings.Cut(l.Key, "+")
	return origin
}

func hostOf(l federation.Log) string {
	host, _, _ := strings.Cut(l.Key, "/")
	return host
}
