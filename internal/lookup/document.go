package lookup

import (
	"encoding/json/jsontext"
	"slices"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file renders a record as a W3C DID document.
//
// A record changes through signed operations, and each operation makes a new version of it. If a key is stolen, the owner can
// use a stronger key to undo the thief's operations for a limited time. The undone versions can still be requested.

// appendDocument writes v as a DID document. context is the JSON-LD context of the representation,
// or empty for none. If onlyService is not empty, the document has only the service with that fragment.
func appendDocument(dst []byte, v *view.Record, context, onlyService string) []byte {
	d := wire.Document{ID: v.ID}
	for i := range v.Keys {
		key := &v.Keys[i]
		method := verificationMethod(v.ID, key)
		d.VerificationMethod = append(d.VerificationMethod, method)
		if authenticates(key) {
			d.Authentication = append(d.Authentication, method.ID)
		}
		if asserts(key) {
			d.AssertionMethod = append(d.AssertionMethod, method.ID)
		}
	}

	for e := range services(v, onlyService) {
		d.Service = append(d.Service, e.inDocumentOf(v.ID))
	}
	return appendWithContext(dst, context, &d)
}

// KeysExcludingStolen returns the keys of the organisation v, except those that may be stolen. Even an earlier version of a DID
// document must not list a stolen key. A thief could name that version in a JWT's issuer, and libraries such as did-jwt accept
// any key that the document lists.
//
// The ring argument is the organisation's key history: the keys from all operations that were not undone. A key is kept if it is
// in the history and is not flagged as stolen.
//
// The history is nil if the organisation never had a key of its own, or if a resolver read the record from an earlier release's
// cache. Without the history, stolen keys cannot be identified. The function then drops all retired keys, and all keys of an
// undone version.
func KeysExcludingStolen(v *view.Record, ring registry.Keyring) []registry.Key {
	return slices.DeleteFunc(slices.Clone(v.Keys), func(k registry.Key) bool {
		if ring == nil {
			return k.Retired != nil || v.Undone
		}
		return !slices.ContainsFunc(ring, func(s registry.KeySpan) bool { return !s.Stolen && s.ID == k.ID && s.Key == k.Key })
	})
}

// authenticates reports whether a key belongs under "authentication" in a DID document. A retired key belongs under neither
// "authentication" nor "assertionMethod". It stays under "verificationMethod", so that its earlier signatures can be verified.
func authenticates(k *registry.Key) bool {
	return k.Retired == nil && (k.Has(registry.UseAuth) || k.Has(registry.UseSign))
}

func asserts(k *registry.Key) bool {
	return k.Retired == nil && (k.Has(registry.UseGrant) || k.Has(registry.UseSign))
}

func verificationMethod(owner registry.ID, k *registry.Key) wire.VerificationMethod {
	method := wire.VerificationMethod{ID: fragmentURL(owner, k.ID), Type: "Multikey", Controller: owner,
		PublicKeyMultibase: string(k.Key)}
	if k.Retired != nil { // W3C Controlled Identifiers 1.0, section 2.2
		method.Revoked = secondOf(registry.Millis(*k.Retired * 1000)) // from Unix seconds
	}
	return method
}

// fragmentURL returns the absolute DID URL of a fragment.
func fragmentURL(id registry.ID, fragment string) string { return string(id) + "#" + fragment }

// appendDocumentMetadata writes the metadata of v's document. A resolver adds the summary of its proof, which is already encoded.
func appendDocumentMetadata(dst []byte, v *view.Record, now registry.Millis) []byte {
	body := struct {
		wire.DocumentMetadata
		Proved jsontext.Value `json:"proved,omitzero"`
	}{DocumentMetadata: documentMetadata(v, now)}
	if v.Proof != nil {
		body.Proved = v.Proof.JSON
	}
	return AppendJSON(dst, &body)
}

func documentMetadata(v *view.Record, now registry.Millis) wire.DocumentMetadata {
	if v.Head == "" { // a resolver has proof only of the erasure, without any timestamps
		return wire.DocumentMetadata{Deactivated: true}
	}

	m := wire.DocumentMetadata{
		Created:       secondOf(v.Created),
		Deactivated:   v.Status != registry.Active,
		VersionID:     v.Version,
		NextVersionID: v.NextVersion,
		Undone:        v.Undone,
		Incomplete:    MissingServiceReason(v),
		Accreditation: accreditationIn(v),
		Withheld:      withheldStrands(v),
	}

	seq := v.VersionSeq
	updated := v.VersionTime
	if v.Status == registry.Erased { // an erased record has no versions
		seq = v.Seq
		updated = v.Updated
	}
	if seq > 0 {
		m.Updated = secondOf(updated)
	}

	if v.NextVersion != "" {
		m.NextUpdate = secondOf(v.NextUpdate)
	}
	if showsFinalAt(v, now) {
		m.FinalAt = secondOf(v.FinalAt)
	}
	return m
}

// accreditationIn returns the accreditation for a document's metadata. Only the newest version of an active organisation has one.
// An earlier version gets nil, because it may list roles that were never accredited, and a JWT's issuer can name any version. A
// lookup by time also gets nil, because the organisation may have been suspended at that time.
func accreditationIn(v *view.Record) *wire.Accreditation {
	o := v.Organisation
	if o == nil || o.Record == nil || v.Status != registry.Active || v.Version != v.Head || v.ByTime {
		return nil
	}
	return &wire.Accreditation{Status: o.OrgStatus, Epoch: o.Epoch, Roles: o.Record.Roles}
}

// withheldStrands returns the public strands that are omitted from the document's services, with the reasons, or nil if there are
// none.
func withheldStrands(v *view.Record) *wire.WithheldStrands {
	if v.Status != registry.Active { // there is no document
		return nil
	}

	withheld := wire.WithheldStrands{}
	for i := range v.Strands {
		if s := &v.Strands[i]; s.Withheld != "" {
			withheld[s.Strand.ID] = s.Withheld
		}
	}
	if len(withheld) == 0 {
		return nil
	}
	return &withheld
}

func secondOf(at registry.Millis) string {
	var text [len(wire.SecondsLayout)]byte
	return string(wire.AppendSeconds(text[:0], at))
}
