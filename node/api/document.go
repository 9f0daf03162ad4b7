package api

import (
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// This file renders a record as a W3C DID document.
//
// A record changes through signed operations, and each operation makes a new version of it. If a key is stolen, the owner can
// use a stronger key to undo the thief's operations for a limited time. The undone versions can still be requested.

// appendDocument writes v as wire.Document (DESIGN 12). context is the JSON-LD context of the representation,
// or empty for none. If onlyService is not empty, the document has only the service with that fragment.
func appendDocument(dst []byte, v *state.View, context, onlyService string) []byte {
	dst = appendContext(dst, context)
	dst = append(dst, `"id":`...)
	dst = appendString(dst, v.ID)
	if len(v.Keys) > 0 {
		dst = appendMethods(dst, v)
		dst = appendRelationship(dst, "authentication", v, authenticates)
		dst = appendRelationship(dst, "assertionMethod", v, asserts)
	}
	dst = appendServices(dst, v, onlyService)
	return append(dst, '}')
}

// appendContext opens an object, and writes context into it unless it is empty.
func appendContext(dst []byte, context string) []byte {
	dst = append(dst, '{')
	if context != "" {
		dst = append(dst, `"@context":`...)
		dst = append(append(dst, context...), ',')
	}
	return dst
}

// withoutStolen returns the keys of an organisation's view v, without those that a thief may hold. A document must not list
// these, not even in an earlier version. Libraries such as did-jwt accept any listed key, and a thief can name any version
// in the issuer of his JWT.
//
// ring is the organisation's key history: all keys of its operations that were not undone. A key is kept if ring has it, and
// does not mark it as stolen.
//
// ring is nil if the organisation never had a key of its own, or if a resolver has the record from a cache that an earlier
// release wrote. Stolen keys cannot be told apart then. So all retired keys are dropped, and all keys of an undone version.
func withoutStolen(v *state.View, ring registry.Keyring) []registry.Key {
	return slices.DeleteFunc(slices.Clone(v.Keys), func(k registry.Key) bool {
		if ring == nil {
			return k.Retired != nil || v.Undone
		}
		return !slices.ContainsFunc(ring, func(s registry.KeySpan) bool { return !s.Stolen && s.ID == k.ID && s.Key == k.Key })
	})
}

// authenticates and asserts report whether a key belongs under authentication and under assertionMethod. A retired key
// belongs under neither. It stays under verificationMethod, so that its earlier signatures can be verified.
func authenticates(k *registry.Key) bool {
	return k.Retired == nil && (k.Has(registry.UseAuth) || k.Has(registry.UseSign))
}

func asserts(k *registry.Key) bool {
	return k.Retired == nil && (k.Has(registry.UseGrant) || k.Has(registry.UseSign))
}

func appendMethods(dst []byte, v *state.View) []byte {
	dst = append(appendName(dst, "verificationMethod"), '[')
	for i := range v.Keys {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendMethod(append(dst, '{'), v, &v.Keys[i])
	}
	return append(dst, ']')
}

// appendMethod writes the members of a key's object, and closes the object.
func appendMethod(dst []byte, v *state.View, k *registry.Key) []byte {
	dst = append(dst, `"id":`...)
	dst = appendFragment(dst, v.ID, k.ID)
	dst = append(dst, `,"type":"Multikey"`...)
	dst = appendMember(dst, "controller", v.ID)
	dst = appendMember(dst, "publicKeyMultibase", k.Key)
	if k.Retired != nil { // W3C Controlled Identifiers 1.0, section 2.2
		retired := registry.Millis(*k.Retired * 1000) // from Unix seconds
		dst = appendSecond(appendName(dst, "revoked"), retired)
	}
	return append(dst, '}')
}

// appendFragment writes the absolute DID URL of a fragment. Neither id nor fragment needs escaping.
func appendFragment(dst []byte, id registry.ID, fragment string) []byte {
	dst = append(dst, '"')
	dst = append(dst, id...)
	dst = append(dst, '#')
	dst = append(dst, fragment...)
	return append(dst, '"')
}

// appendRelationship writes the verification relationship name, with the keys for which has is true. It writes nothing if
// there are none, because DID Core allows no empty list.
func appendRelationship(dst []byte, name string, v *state.View, has func(*registry.Key) bool) []byte {
	first := true
	for i := range v.Keys {
		if !has(&v.Keys[i]) {
			continue
		}
		if first {
			dst = append(appendName(dst, name), '[')
		} else {
			dst = append(dst, ',')
		}
		first = false
		dst = appendFragment(dst, v.ID, v.Keys[i].ID)
	}
	if !first {
		dst = append(dst, ']')
	}
	return dst
}

// appendDocumentMetadata writes wire.DocumentMetadata of v. closeProved ends the object; in a resolver, it first adds a
// summary of the proof as the member "proved".
func appendDocumentMetadata(dst []byte, v *state.View, now registry.Millis) []byte {
	if v.Head == "" { // no newest operation: a resolver has proved only that the record is erased, and knows no times
		return closeProved(append(dst, `{"deactivated":true`...), "proved", v)
	}

	seq := v.VersionSeq
	updated := v.VersionTime
	if v.Status == registry.Erased { // an erased record has no versions
		seq = v.Seq
		updated = v.Updated
	}

	dst = append(dst, `{"created":`...)
	dst = appendSecond(dst, v.Created)
	if seq > 0 {
		dst = appendSecond(appendName(dst, "updated"), updated)
	}
	if v.Status != registry.Active {
		dst = append(dst, `,"deactivated":true`...)
	}
	if v.Version != "" {
		dst = appendMember(dst, "versionId", v.Version)
	}

	if v.NextVersion != "" {
		dst = appendMember(dst, "nextVersionId", v.NextVersion)
		dst = appendSecond(appendName(dst, "nextUpdate"), v.NextUpdate)
	}
	if v.Undone {
		dst = append(dst, `,"undone":true`...)
	}
	if showsFinalAt(v, now) {
		dst = appendSecond(appendName(dst, "finalAt"), v.FinalAt)
	}
	if why := incomplete(v); why != "" {
		dst = appendMember(dst, "incomplete", why)
	}
	dst = appendAccreditation(dst, v)
	dst = appendWithheld(dst, v)
	return closeProved(dst, "proved", v)
}

// appendAccreditation writes the member "accreditation" for the newest version of an organisation that is not deactivated.
// An earlier version gets none: it may list roles that were never accredited, and an issuer can name any version in a JWT.
// Nor does a lookup by time: the organisation may have been suspended then.
func appendAccreditation(dst []byte, v *state.View) []byte {
	o := v.Organisation
	if o == nil || o.Record == nil || v.Status != registry.Active || v.Version != v.Head || v.ByTime {
		return dst
	}

	dst = append(appendName(dst, "accreditation"), `{"status":`...)
	dst = appendString(dst, o.Standing)
	dst = appendUint(dst, "epoch", o.Epoch)
	dst = appendStrings(appendName(dst, "roles"), o.Record.Roles)
	return append(dst, '}')
}

// appendWithheld writes the member "withheld", unless each public strand is a service of the document.
func appendWithheld(dst []byte, v *state.View) []byte {
	if v.Status != registry.Active { // there is no document
		return dst
	}

	first := true
	for i := range v.Strands {
		s := &v.Strands[i]
		if s.Withheld == "" {
			continue
		}
		if first {
			dst = append(appendName(dst, "withheld"), '{')
		} else {
			dst = append(dst, ',')
		}
		first = false
		dst = append(appendString(dst, s.Strand.ID), ':')
		dst = appendString(dst, s.Withheld)
	}
	if !first {
		dst = append(dst, '}')
	}
	return dst
}

func appendSecond(dst []byte, at registry.Millis) []byte {
	return append(wire.AppendSeconds(append(dst, '"'), at), '"')
}
