package rogue

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// CreateRecord adds a passport or an organisation to the registry, beside the built-in r.Alice and r.Vault. It overwrites
// record.Rotation.
func (r *Registry) CreateRecord(record *registry.Record) registry.ID {
	record.Rotation = []jws.Multikey{r.key.Public().Multikey()}
	id := r.operate(merkle.TypeCreate, registry.Content{Act: registry.Create, Country: r.country, Record: record})
	if k := merkle.RecordKey(string(id)); record.Kind == registry.Organisation {
		created := &r.subjects[k].entries[0]
		created.OrgStatus = new(r.AppendLeaf(merkle.TypePending, k, 0, created.JWS))
	}
	return id
}

// AddCustomer adds a passport with one public strand, which provider.Vault accepts. The argument "provider" is a registry, and
// may be r itself.
func (r *Registry) AddCustomer(provider *Registry) registry.ID {
	strand := Must(registry.NewDisclosure(provider.Strand.Strand))
	record := r.passport()
	record.Strands = registry.PadStrands([]registry.Digest{strand.Digest})
	id := r.CreateRecord(record)
	r.customers[id] = strand

	c := registry.AcceptanceContent{Iss: provider.Vault, Sub: id, Strand: strand.Digest, Accepted: new(true), Iat: r.tick().Unix()}
	r.enter(merkle.TypeAccepted, merkle.StrandKey(string(id), strand.Text), 0, Must(c.Sign(provider.listed, "sign-1")).Compact())
	return id
}

// strandOf returns the strand of Alice, or of a passport from AddCustomer.
func (r *Registry) strandOf(id registry.ID) (strand registry.Disclosure, ok bool) {
	if id == r.Alice {
		return r.Strand, true
	}
	strand, ok = r.customers[id]
	return strand, ok
}

// UpdateOrDeactivate updates a record that CreateRecord has added, or deactivates it if record is nil. An organisation must keep
// its name, roles and domain.
func (r *Registry) UpdateOrDeactivate(id registry.ID, record *registry.Record) {
	if record == nil {
		r.operate(merkle.TypeDeactivate, registry.Content{Act: registry.Deactivate, ID: id})
		return
	}
	r.operate(merkle.TypeUpdate, registry.Content{Act: registry.Update, ID: id, Record: record})
}

// SignAndAppendOperation signs an "update", "recover" or "deactivate" operation with the key, and appends it to the log. It sets
// content.Prev and content.Seq. It also sets content.Iat if that is 0.
func (r *Registry) SignAndAppendOperation(key jws.PrivateKey, content registry.Content) {
	types := map[registry.Act]merkle.LeafType{registry.Update: merkle.TypeUpdate, registry.Recover: merkle.TypeRecover,
		registry.Deactivate: merkle.TypeDeactivate}
	r.operateBy(key, types[content.Act], content)
}

// HeadOperation returns the last operation of a record.
func (r *Registry) HeadOperation(id registry.ID) *registry.Operation {
	return r.subjects[merkle.RecordKey(string(id))].head
}

// SetOrgStatus sets an organisation's status, with a signed statement that refers to the organisation's newest operation.
func (r *Registry) SetOrgStatus(orgID registry.ID, status registry.OrgStatus, epoch uint64) {
	t := map[registry.OrgStatus]merkle.LeafType{registry.OrgActive: merkle.TypeActive, registry.OrgSuspended: merkle.TypeSuspended,
		registry.OrgRevoked: merkle.TypeRevoked}[status]
	r.accredit(t, orgID, status, epoch)
}

func (r *Registry) accredit(t merkle.LeafType, id registry.ID, status registry.OrgStatus, epoch uint64) {
	k := merkle.RecordKey(string(id))
	s := r.subjects[k]
	c := registry.StatusContent{Sub: id, Head: s.head.Name, Status: status, Epoch: epoch, Iat: r.tick().Unix()}
	r.enter(t, k, s.opening.Count-s.head.Seq-1, Must(c.Sign(r.key)).Compact())
}
