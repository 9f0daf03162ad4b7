package board

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/proof"
)

// This file merges the entry that an operator sends into the one that the zone has published. The operator's commands cannot see
// the zone, so an entry knows only a part of it, and may have waited for the board while other decisions were published.

// Entry is what a country's operator asks the board to change. A member that it omits keeps its published value. Its keys are
// added to the published ones, and a key ends only if Drop names it, or if a new log or a key in Allowed replaces it.
type Entry struct {
	federation.Country

	// Created is zero in an entry that was written by hand, or by a release before 0.20.0. Such an entry lists all keys that
	// it wants.
	Created time.Time `json:"created,omitzero"`

	Drop         []string `json:"dropKeys,omitempty"` // accreditation keys, and the keys of logs
	DropCosigner bool     `json:"dropCosigner,omitzero"`
	AllWitnesses bool     `json:"witnessedByAll,omitzero"` // clears WitnessedBy

	// Allowed has the checkpoint keys of the country's verified policy. Older keys of their logs end.
	Allowed []string `json:"policyLogKeys,omitempty"`

	// Claimed has the accreditation keys that the nodes state, if no signed policy confirms them. It changes nothing in the zone.
	Claimed []jws.Multikey `json:"unverifiedKeys,omitempty"`
}

// Merge returns the country as the entry leaves it, for SetCountry, and notes for the board. versions are those of Versions. The
// error's kind is Invalid: the entry would revive what has ended, or undo a later decision.
func (e Entry) Merge(versions []Version) (merged federation.Country, notes []string, _ error) {
	published := versions[0].Countries.Find(e.Code)
	if published == nil {
		return e.Country, nil, nil
	}
	if err := e.checkLogs(published); err != nil {
		return merged, nil, err
	}
	if e.takesOver(published) {
		return e.Country, nil, nil
	}

	merged = e.mergeMembers(published)
	merged.Logs = e.mergeLogs(versions)
	merged.Accreditation = e.mergeAccreditation(published)
	if len(merged.Accreditation) == 0 || len(merged.Logs) == 0 {
		return merged, nil, invalid("it leaves %s without an accreditation key or without a log", e.Code)
	}
	if err := cmp.Or(e.checkRevivedKeys(versions), e.checkLaterChanges(merged, versions)); err != nil {
		return merged, nil, err
	}

	kept := e.unlistedKeys(merged)
	if len(kept) > 0 && e.Created.IsZero() {
		return merged, nil, invalid("it omits the key %s, and does not say whether that key should end: ask the operator for an entry "+
			"from dcann zone entry, which ends a key with --drop-key", kept[0])
	}
	return merged, e.notes(merged, kept), nil
}

// Overwrite returns the entry as it replaces the published country, which may be nil. It inherits only what no country can lack.
func (e Entry) Overwrite(published *federation.Country) federation.Country {
	c := e.Country
	if published == nil {
		return c
	}

	c.Operator = cmp.Or(c.Operator, published.Operator)
	c.Contact = cmp.Or(c.Contact, published.Contact)
	if len(c.Accreditation) == 0 {
		c.Accreditation = e.mergeAccreditation(published)
	}
	return c
}

// takesOver reports whether the entry hands the country to a successor that the zone does not have for that log.
func (e Entry) takesOver(published *federation.Country) bool {
	return slices.ContainsFunc(e.Logs, func(l federation.Log) bool {
		isPublished := func(old federation.Log) bool { return old.Key == l.Key && old.Successor == l.Successor }
		return l.Successor != "" && !slices.ContainsFunc(published.Logs, isPublished)
	})
}

// checkLogs refuses an entry with a key that has ended, or with a log from before the published one.
func (e Entry) checkLogs(published *federation.Country) error {
	for _, l := range e.Logs {
		hasEnded := slices.ContainsFunc(published.Logs, func(old federation.Log) bool { return old.Key == l.Key && old.Ended })
		if hasEnded && !l.Ended {
			return invalid("it would revive the key %s, which a later log or key has replaced: "+
				"ask the operator for a new entry, made while the nodes run", l.Key)
		}
	}

	if len(e.Logs) > 0 && lastEpoch(&e.Country) < lastEpoch(published) {
		return invalid("its log %s is older than the published %s, so it was made before a restore, or with --offline: "+
			"ask the operator for a new entry, made while the nodes run",
			originOf(e.Logs[0]), strings.Join(currentOrigins(published), ", "))
	}
	return nil
}

// lastEpoch returns the highest epoch among the logs that a country signs.
func lastEpoch(c *federation.Country) (last uint64) {
	for _, origin := range currentOrigins(c) {
		_, epoch := proof.SplitOrigin(origin)
		last = max(last, epoch)
	}
	return last
}

// mergeMembers merges all but the lists of keys.
func (e Entry) mergeMembers(published *federation.Country) federation.Country {
	merged := *published
	merged.Operator = cmp.Or(e.Operator, published.Operator)
	merged.Contact = cmp.Or(e.Contact, published.Contact)
	if len(e.Endpoints) > 0 {
		merged.Endpoints = e.Endpoints
	}
	if e.Cosigner != (federation.Cosigner{}) || e.DropCosigner {
		merged.Cosigner = e.Cosigner
	}
	if len(e.WitnessedBy) > 0 || e.AllWitnesses {
		merged.WitnessedBy = e.WitnessedBy
	}
	return merged
}

// mergeLogs returns the entry's logs, and the other published keys of those logs. SetCountry ends the rest.
func (e Entry) mergeLogs(versions []Version) []federation.Log {
	logs := slices.Clone(e.Logs)
	origins := currentOrigins(&e.Country)
	for _, old := range versions[0].Countries.Find(e.Code).Logs {
		isListed := slices.ContainsFunc(e.Logs, func(l federation.Log) bool { return l.Key == old.Key })
		isReplaced := len(origins) > 0 && !slices.Contains(origins, originOf(old))
		if !old.Ended && !isListed && !isReplaced && !e.supersedes(old, versions) {
			logs = append(logs, old)
		}
	}
	return slices.DeleteFunc(logs, func(l federation.Log) bool { return slices.Contains(e.Drop, l.Key) })
}

// supersedes reports whether the zone had old before any of the keys that the policy allows for its log. A policy without
// checkpoint keys allows all, so Drop may lack such a key. A key that came later awaits its turn in a rotation.
func (e Entry) supersedes(old federation.Log, versions []Version) bool {
	ofSameLog := func(key string) bool { return strings.HasPrefix(key, originOf(old)+"+") }
	if slices.Contains(e.Allowed, old.Key) || !slices.ContainsFunc(e.Allowed, ofSameLog) {
		return false
	}

	isOld := func(l federation.Log) bool { return l.Key == old.Key }
	isAllowed := func(l federation.Log) bool { return ofSameLog(l.Key) && slices.Contains(e.Allowed, l.Key) }
	return slices.ContainsFunc(versions, func(v Version) bool {
		c := v.Countries.Find(e.Code)
		return c != nil && slices.ContainsFunc(c.Logs, isOld) && !slices.ContainsFunc(c.Logs, isAllowed)
	})
}

func (e Entry) mergeAccreditation(published *federation.Country) []jws.Multikey {
	keys := slices.Clone(published.Accreditation)
	for _, key := range e.Accreditation {
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return slices.DeleteFunc(keys, func(key jws.Multikey) bool { return slices.Contains(e.Drop, string(key)) })
}

// checkRevivedKeys refuses an accreditation key that an earlier version of the zone had, and the newest lacks.
func (e Entry) checkRevivedKeys(versions []Version) error {
	published := versions[0].Countries.Find(e.Code)
	for _, key := range e.Accreditation {
		listedIn := func(v Version) bool {
			c := v.Countries.Find(e.Code)
			return c != nil && slices.Contains(c.Accreditation, key)
		}
		if !slices.Contains(published.Accreditation, key) && slices.ContainsFunc(versions, listedIn) {
			return invalid("it would revive the accreditation key %s, which the board has removed: ask the operator for a new entry. "+
				"If a restore has brought that key back, the operator must first submit the policy that withdraws it", key)
		}
	}
	return nil
}

// checkLaterChanges refuses an entry that changes a member which the board has changed since the entry was made.
func (e Entry) checkLaterChanges(merged federation.Country, versions []Version) error {
	if e.Created.IsZero() {
		return nil
	}

	wanted := membersOf(&merged)
	published := membersOf(versions[0].Countries.Find(e.Code))
	for i := 0; i+1 < len(versions) && versions[i].Proposed.After(e.Created); i++ {
		before := membersOf(versions[i+1].Countries.Find(e.Code))
		for m, name := range memberNames {
			if before[m] != published[m] && wanted[m] != published[m] {
				return invalid("it was made at %s, and would undo the change of its %s that the board proposed at %s: "+
					"ask the operator for a new entry", e.Created.Format(time.RFC3339), name, versions[i].Proposed.Format(time.RFC3339))
			}
		}
	}
	return nil
}

var memberNames = [...]string{"operator", "contact", "endpoints", "cosigner", "witnessedBy"}

// membersOf returns the members that memberNames names, as text. c may be nil.
func membersOf(c *federation.Country) (members [len(memberNames)]string) {
	if c == nil {
		return members
	}
	return [...]string{c.Operator, c.Contact, strings.Join(c.Endpoints, " "), fmt.Sprint(c.Cosigner), fmt.Sprint(c.WitnessedBy)}
}

// unlistedKeys returns the keys that merged keeps, although the entry has a list of their sort without them.
func (e Entry) unlistedKeys(merged federation.Country) (keys []string) {
	for _, l := range merged.Logs {
		if len(e.Logs) > 0 && !slices.Contains(e.Logs, l) {
			keys = append(keys, l.Key)
		}
	}
	for _, key := range merged.Accreditation {
		if len(e.Accreditation) > 0 && len(e.Claimed) == 0 && !slices.Contains(e.Accreditation, key) {
			keys = append(keys, string(key))
		}
	}
	return keys
}

// notes names the keys that stay in the zone although the operator's registry does not use them.
func (e Entry) notes(merged federation.Country, kept []string) (s textLines) {
	const howToEnd = "To end it, the operator makes an entry with --drop-key"
	for _, key := range kept {
		s.add("%s keeps the key %s, which its entry does not list. %s", e.Code, key, howToEnd)
	}

	for _, key := range merged.Accreditation {
		if len(e.Claimed) > 0 && !slices.Contains(e.Claimed, key) && !slices.Contains(e.Accreditation, key) {
			s.add("WARNING: %s keeps the accreditation key %s, which its nodes no longer claim, so it may be stolen. %s",
				e.Code, key, howToEnd)
		}
	}
	return s
}
