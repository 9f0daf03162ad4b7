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

// This file merges an operator's CountryChangeRequest, called "the entry" here, into the country's published entry in the zone.
// The operator's entry is incomplete, because the operator's commands cannot read the zone. It may also be outdated, if the board
// has published other changes in the meantime.

// CountryChangeRequest is a request from a country's operator to change the country's entry in the root zone. An omitted field
// keeps its published value. The request's keys are added to the published keys. A published key is retired in only three cases:
// DropKeys lists it, a new log replaces it, or a key in PolicyLogKeys replaces it.
type CountryChangeRequest struct {
	federation.Country

	// Created is when the entry was generated. It is zero if the entry was written by hand, or by a release before 0.20.0. Such
	// an entry must list every key that the country should keep.
	Created time.Time `json:"created,omitzero"`

	DropKeys       []string `json:"dropKeys,omitempty"` // accreditation keys and log keys to retire
	DropCosigner   bool     `json:"dropCosigner,omitzero"`
	WitnessedByAll bool     `json:"witnessedByAll,omitzero"` // clears WitnessedBy

	// PolicyLogKeys lists the checkpoint keys in the country's verified policy. Older keys of the same logs are retired.
	PolicyLogKeys []string `json:"policyLogKeys,omitempty"`

	// UnverifiedKeys lists the accreditation keys that the nodes report. The field is set only if no signed policy confirms those
	// keys. It is used only for warnings, and never changes the zone.
	UnverifiedKeys []jws.Multikey `json:"unverifiedKeys,omitempty"`
}

// MergeIntoPublished applies the entry to the published country. It returns the merged country, which the caller passes to
// SetCountry. It also returns notes for the board. The versions come from ReadPublishedVersions. MergeIntoPublished fails with
// the kind Invalid if the entry would revive a retired key or log, or undo a later decision of the board.
func (e CountryChangeRequest) MergeIntoPublished(versions []PublishedVersion) (merged federation.Country, notes []string, _ error) {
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

	merged = e.mergeFields(published)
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

// ReplacePublishedEntry replaces the published country with the entry, and returns the result. The "published" argument may be nil.
// Unlike MergeIntoPublished, ReplacePublishedEntry discards the published value of an omitted field. The exceptions are the required
// fields: Operator, Contact and Accreditation.
func (e CountryChangeRequest) ReplacePublishedEntry(published *federation.Country) federation.Country {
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

// takesOver reports whether the entry hands the country to a new operator. That is the case if one of the entry's logs has a
// Successor key that the published zone does not list for that log.
func (e CountryChangeRequest) takesOver(published *federation.Country) bool {
	return slices.ContainsFunc(e.Logs, func(l federation.Log) bool {
		isPublished := func(old federation.Log) bool { return old.Key == l.Key && old.Successor == l.Successor }
		return l.Successor != "" && !slices.ContainsFunc(published.Logs, isPublished)
	})
}

// checkLogs rejects an entry that lists a retired log key, or whose log is on an older timeline than the published log.
func (e CountryChangeRequest) checkLogs(published *federation.Country) error {
	for _, l := range e.Logs {
		hasEnded := slices.ContainsFunc(published.Logs, func(old federation.Log) bool { return old.Key == l.Key && old.Ended })
		if hasEnded && !l.Ended {
			return invalid("it would revive the key %s, which a later log or key has replaced: "+
				"ask the operator for a new entry, made while the nodes run", l.Key)
		}
	}

	if len(e.Logs) > 0 && lastTimeline(&e.Country) < lastTimeline(published) {
		return invalid("its log %s is older than the published %s, so it was made before a restore, or with --offline: "+
			"ask the operator for a new entry, made while the nodes run",
			originOf(e.Logs[0]), strings.Join(currentOrigins(published), ", "))
	}
	return nil
}

// lastTimeline returns the highest timeline number among a country's current logs.
func lastTimeline(c *federation.Country) (last uint64) {
	for _, origin := range currentOrigins(c) {
		_, timeline := proof.SplitOrigin(origin)
		last = max(last, timeline)
	}
	return last
}

// mergeFields merges the entry's fields into the published country, except for the log keys and accreditation keys.
func (e CountryChangeRequest) mergeFields(published *federation.Country) federation.Country {
	merged := *published
	merged.Operator = cmp.Or(e.Operator, published.Operator)
	merged.Contact = cmp.Or(e.Contact, published.Contact)
	if len(e.Endpoints) > 0 {
		merged.Endpoints = e.Endpoints
	}
	if e.Cosigner != (federation.Cosigner{}) || e.DropCosigner {
		merged.Cosigner = e.Cosigner
	}
	if len(e.WitnessedBy) > 0 || e.WitnessedByAll {
		merged.WitnessedBy = e.WitnessedBy
	}
	return merged
}

// mergeLogs returns the entry's log keys, plus the published keys of the same logs. It leaves out published keys that are
// superseded or dropped. SetCountry marks a published key as ended if the result lacks that key.
func (e CountryChangeRequest) mergeLogs(versions []PublishedVersion) []federation.Log {
	logs := slices.Clone(e.Logs)
	origins := currentOrigins(&e.Country)
	for _, old := range versions[0].Countries.Find(e.Code).Logs {
		isListed := slices.ContainsFunc(e.Logs, func(l federation.Log) bool { return l.Key == old.Key })
		isReplaced := len(origins) > 0 && !slices.Contains(origins, originOf(old))
		if !old.Ended && !isListed && !isReplaced && !e.supersedes(old, versions) {
			logs = append(logs, old)
		}
	}
	return slices.DeleteFunc(logs, func(l federation.Log) bool { return slices.Contains(e.DropKeys, l.Key) })
}

// The method supersedes reports whether the keys in PolicyLogKeys replace an old, published log key. That is so if PolicyLogKeys
// lacks the old key, and the zone listed the old key before any of the policy's keys for the same log. A key that the zone listed
// later is kept, because it is the next key of a rotation.
//
// This check is needed because DropKeys can miss an old key. An earlier policy may have named no checkpoint keys, and so allowed
// all of them.
func (e CountryChangeRequest) supersedes(old federation.Log, versions []PublishedVersion) bool {
	ofSameLog := func(key string) bool { return strings.HasPrefix(key, originOf(old)+"+") }
	if slices.Contains(e.PolicyLogKeys, old.Key) || !slices.ContainsFunc(e.PolicyLogKeys, ofSameLog) {
		return false
	}

	isOld := func(l federation.Log) bool { return l.Key == old.Key }
	isAllowed := func(l federation.Log) bool { return ofSameLog(l.Key) && slices.Contains(e.PolicyLogKeys, l.Key) }
	return slices.ContainsFunc(versions, func(v PublishedVersion) bool {
		c := v.Countries.Find(e.Code)
		return c != nil && slices.ContainsFunc(c.Logs, isOld) && !slices.ContainsFunc(c.Logs, isAllowed)
	})
}

func (e CountryChangeRequest) mergeAccreditation(published *federation.Country) []jws.Multikey {
	keys := slices.Clone(published.Accreditation)
	for _, key := range e.Accreditation {
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	return slices.DeleteFunc(keys, func(key jws.Multikey) bool { return slices.Contains(e.DropKeys, string(key)) })
}

// checkRevivedKeys rejects an entry that contains a removed accreditation key. A key counts as removed if only earlier versions
// of the zone list it.
func (e CountryChangeRequest) checkRevivedKeys(versions []PublishedVersion) error {
	published := versions[0].Countries.Find(e.Code)
	for _, key := range e.Accreditation {
		listedIn := func(v PublishedVersion) bool {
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

// checkLaterChanges rejects an entry that would overwrite a field which the board has changed since the entry was created.
func (e CountryChangeRequest) checkLaterChanges(merged federation.Country, versions []PublishedVersion) error {
	if e.Created.IsZero() {
		return nil
	}

	wanted := fieldsOf(&merged)
	published := fieldsOf(versions[0].Countries.Find(e.Code))
	for i := 0; i+1 < len(versions) && versions[i].Proposed.After(e.Created); i++ {
		before := fieldsOf(versions[i+1].Countries.Find(e.Code))
		for m, name := range fieldNames {
			if before[m] != published[m] && wanted[m] != published[m] {
				return invalid("it was made at %s, and would undo the change of its %s that the board proposed at %s: "+
					"ask the operator for a new entry", e.Created.Format(time.RFC3339), name, versions[i].Proposed.Format(time.RFC3339))
			}
		}
	}
	return nil
}

var fieldNames = [...]string{"operator", "contact", "endpoints", "cosigner", "witnessedBy"}

// fieldsOf returns the values of the fields listed in fieldNames, as text. c may be nil.
func fieldsOf(c *federation.Country) (members [len(fieldNames)]string) {
	if c == nil {
		return members
	}
	return [...]string{c.Operator, c.Contact, strings.Join(c.Endpoints, " "), fmt.Sprint(c.Cosigner), fmt.Sprint(c.WitnessedBy)}
}

// unlistedKeys returns the log keys and accreditation keys that the merged country has but the entry omits. It skips either kind
// of key if the entry lists none of that kind. It also skips accreditation keys if the policy is unverified.
func (e CountryChangeRequest) unlistedKeys(merged federation.Country) (keys []string) {
	for _, l := range merged.Logs {
		if len(e.Logs) > 0 && !slices.Contains(e.Logs, l) {
			keys = append(keys, l.Key)
		}
	}
	for _, key := range merged.Accreditation {
		if len(e.Accreditation) > 0 && len(e.UnverifiedKeys) == 0 && !slices.Contains(e.Accreditation, key) {
			keys = append(keys, string(key))
		}
	}
	return keys
}

// The method notes returns messages for the board about keys that stay in the zone although the operator's registry does not use
// them.
func (e CountryChangeRequest) notes(merged federation.Country, kept []string) (s textLines) {
	const howToEnd = "To end it, the operator makes an entry with --drop-key"
	for _, key := range kept {
		s.add("%s keeps the key %s, which its entry does not list. %s", e.Code, key, howToEnd)
	}

	for _, key := range merged.Accreditation {
		if len(e.UnverifiedKeys) > 0 && !slices.Contains(e.UnverifiedKeys, key) && !slices.Contains(e.Accreditation, key) {
			s.add("WARNING: %s keeps the accreditation key %s, which its nodes no longer claim, so it may be stolen. %s",
				e.Code, key, howToEnd)
		}
	}
	return s
}
