package registry

import (
	"slices"

	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/names"
)

// Sign makes a signed operation from c, as a wallet does. c.Act decides which JSON members are written. c.Prev must be the
// record's head, and c.Seq must be the head's Seq plus one. In a create operation, both are zero and ID is ignored.
//
// Sign checks the operation's form, so that the registry can parse it. For a new organisation, Sign also checks the name against
// the rules in registry/names, as the registry does. It does not check whether signer is authorised to sign the operation. An
// error either comes from signer, or has the kind Invalid or TooLarge.
func (c Content) Sign(signer jws.Signer, disclosures ...Disclosure) (*Operation, error) {
	if c.Act == Create && c.Record != nil && c.Record.Kind == Organisation {
		if err := names.CheckNotDeceptive(c.Record.Name); err != nil {
			return nil, invalid("record.name %q: %v", c.Record.Name, err)
		}
	}

	payload, err := c.encode()
	if err != nil {
		return nil, err
	}
	msg, err := jws.Sign(signer, string(signer.Public().Multikey()), TypOperation, payload)
	if err != nil {
		return nil, err
	}
	return ParseOperation(AppendOperation(nil, msg, disclosures))
}

func (c Content) encode() ([]byte, error) {
	str := func(s string) *string { return &s }
	p := payloadJSON{V: 1, Act: c.Act, Seq: &c.Seq, Iat: c.Iat}

	want := members[c.Act]
	if want.country {
		p.Country = str(string(c.Country))
	}
	if want.id {
		p.ID = str(string(c.ID))
		p.Prev = str(string(c.Prev))
	}
	if want.undo {
		p.Undo = str(string(c.Undo))
	}
	if want.to {
		p.To = str(string(c.To))
	}
	if want.record {
		if c.Record == nil {
			return nil, invalid("the operation %s needs a record (the new contents of the passport or organisation), "+
				"but none was given", c.Act)
		}
		p.Record = &signedRecord{recordJSON: c.Record.form()}
	}

	return encodeJSON(p)
}

// Clone returns a copy of r with its own top-level slices. Nested slices, such as Key.Use, are shared with r.
func (r *Record) Clone() *Record {
	c := *r
	c.Rotation = slices.Clone(r.Rotation)
	c.Keys = slices.Clone(r.Keys)
	c.Strands = slices.Clone(r.Strands)
	c.Roles = slices.Clone(r.Roles)
	c.Endpoints = slices.Clone(r.Endpoints)
	c.Uses = slices.Clone(r.Uses)
	return &c
}
