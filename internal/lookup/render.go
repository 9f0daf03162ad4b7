package lookup

import (
	"encoding/json/v2"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file renders a record as the JSON of GET /v1/records/{did}, with the append functions of json.go.
//
// A passport's record has strands. A strand points to a part of the person's data, in a vault that a provider runs. The signed
// record has only each strand's digest. A strand together with its salt is called a disclosure (as in SD-JWT).

// audience is the intended reader of a rendered record.
type audience int

const (
	everybody audience = iota
	// holder is the passport's owner, who also sees disclosures, and the content of a record that is not active.
	holder
)

// showsFinalAt reports whether to render "finalAt", the time until which the last change can be undone. A node omits it once that
// time has passed. A resolver cannot go by its clock, because the change may have been undone since it fetched its proof. It
// keeps rendering "finalAt" until it has a proof that is dated after v.FinalAt.
func showsFinalAt(v *view.Record, now registry.Millis) bool {
	return v.FinalAt != 0 && (v.Proof != nil || now <= v.FinalAt)
}

// AppendRecord writes v as wire.Record.
func AppendRecord(dst []byte, v *view.Record, now registry.Millis) []byte {
	return appendRecordFor(everybody, dst, v, now)
}

// AppendPrivateRecord is like AppendRecord, but includes the parts that only the passport's holder may see.
func AppendPrivateRecord(dst []byte, v *view.Record, now registry.Millis) []byte {
	return appendRecordFor(holder, dst, v, now)
}

func appendRecordFor(who audience, dst []byte, v *view.Record, now registry.Millis) []byte {
	dst = append(dst, `{"id":`...)
	dst = AppendString(dst, v.ID)
	dst = AppendStringMember(dst, "kind", v.Kind)
	dst = AppendStringMember(dst, "status", v.Status)
	if v.To != "" { // the country to which the passport moves
		dst = AppendStringMember(dst, "to", v.To)
	}
	// Head is empty if a resolver has proved only that the record is erased.
	if v.Head == "" {
		return closeProved(dst, "proof", v)
	}

	dst = AppendStringMember(dst, "head", v.Head)
	dst = AppendUintMember(dst, "seq", v.Seq)
	dst = AppendTimeMember(dst, "created", v.Created)
	dst = AppendTimeMember(dst, "updated", v.Updated)
	if showsFinalAt(v, now) {
		dst = AppendTimeMember(dst, "finalAt", v.FinalAt)
	}
	if v.Proof == nil { // only a node knows the record's log position
		dst = AppendUintMember(dst, "position", v.Position)
	}

	if v.Status == registry.Active || who == holder {
		dst = append(AppendMemberName(dst, "record"), oneLine(v.RecordJSON)...)
		dst = appendStrands(who, dst, v.Strands)
	}
	if who == holder && len(v.Earlier) > 0 {
		earlier, _ := json.Marshal(v.Earlier) // strings always encode
		dst = append(AppendMemberName(dst, "earlier"), earlier...)
	}

	if v.Organisation != nil {
		dst = appendOrgStatus(AppendMemberName(dst, "organisation"), v.Organisation)
	}
	if len(v.AccreditedUses) > 0 {
		uses, _ := json.Marshal(v.AccreditedUses) // cannot fail: decoded from JSON
		dst = append(AppendMemberName(dst, "accreditedUses"), uses...)
	}
	if v.Proof != nil && len(v.Proof.LastEndpoints) > 0 {
		endpoints, _ := json.Marshal(v.Proof.LastEndpoints) // cannot fail: decoded from JSON
		dst = append(AppendMemberName(dst, "lastEndpoints"), endpoints...)
	}
	return closeProved(dst, "proof", v)
}

// closeProved closes a JSON object. If v is from a resolver, it first adds the proof summary (wire.Proof) under the given name.
func closeProved(dst []byte, name string, v *view.Record) []byte {
	if v.Proof != nil {
		dst = append(AppendMemberName(dst, name), v.Proof.JSON...)
	}
	return append(dst, '}')
}

// AppendTimeMember writes `,"name":` and the given time.
func AppendTimeMember(dst []byte, name string, at registry.Millis) []byte {
	dst = append(AppendMemberName(dst, name), '"')
	return append(wire.AppendTime(dst, at), '"')
}

// appendStrands writes the strands of a view. It does not reveal how many private strands the record has.
func appendStrands(who audience, dst []byte, strands []view.Strand) []byte {
	for i := range strands {
		if i == 0 {
			dst = append(AppendMemberName(dst, "strands"), '[')
		} else {
			dst = append(dst, ',')
		}
		dst = appendStrand(who, dst, &strands[i])
	}
	if len(strands) > 0 {
		dst = append(dst, ']')
	}
	return dst
}

func appendStrand(who audience, dst []byte, v *view.Strand) []byte {
	s := &v.Strand
	dst = append(dst, `{"id":`...)
	dst = AppendString(dst, s.ID)
	dst = AppendStringMember(dst, "digest", v.Digest)
	dst = AppendStringMember(dst, "provider", s.Provider)
	dst = AppendStringMember(dst, "path", s.Path)
	dst = AppendStringMember(dst, "visibility", s.Visibility)
	if len(s.Class) > 0 {
		dst = appendStrings(AppendMemberName(dst, "class"), s.Class)
	}
	if len(s.Tags) > 0 {
		dst = appendStrings(AppendMemberName(dst, "tags"), s.Tags)
	}

	// An acceptance is the provider's signed confirmation that the strand is in its vault.
	if v.Acceptance != nil && v.Acceptance.Accepted {
		dst = append(dst, `,"accepted":true`...)
	} else {
		dst = append(dst, `,"accepted":false`...)
	}
	if v.Withheld != "" { // the reason why the endpoint is not shown
		dst = AppendStringMember(dst, "withheld", v.Withheld)
	}
	if who == holder {
		dst = AppendStringMember(dst, "disclosure", v.Text)
	}
	if v.Withheld == "" {
		dst = appendEndpoints(AppendMemberName(dst, "endpoints"), s, v.Endpoints)
	}
	return append(dst, '}')
}

// appendEndpoints writes the array of URLs at which a strand can be read. The URLs are ASCII and need no escaping: see
// registry.Endpoint and registry.Strand.
func appendEndpoints(dst []byte, s *registry.Strand, endpoints []registry.Endpoint) []byte {
	dst = append(dst, '[')
	for i, e := range endpoints {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendEndpoint(dst, s, e)
	}
	return append(dst, ']')
}

func appendEndpoint(dst []byte, s *registry.Strand, e registry.Endpoint) []byte {
	dst = append(dst, '"')
	dst = append(dst, e.URL...)
	dst = append(dst, s.Path...)
	return append(dst, '/', '"')
}

// appendOrgStatus writes wire.AccreditationStatus, the accreditation status of an organisation.
func appendOrgStatus(dst []byte, o *view.Organisation) []byte {
	dst = append(dst, `{"status":`...)
	dst = AppendString(dst, o.OrgStatus)
	// The epoch rises when the organisation's legal identity changes, for example in a sale.
	dst = AppendUintMember(dst, "epoch", o.Epoch)
	if o.Since != 0 {
		dst = AppendTimeMember(dst, "since", o.Since)
	}
	if o.Reason != "" {
		dst = AppendStringMember(dst, "reason", o.Reason)
	}
	return append(dst, '}')
}
