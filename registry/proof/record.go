package proof

import (
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// The method record verifies the history of a passport or an organisation.
func (v *verifier) record(h *History) (*Subject, error) {
	if h.ID == "" {
		return nil, wrong("a record of the bundle has no id")
	}

	// A passport created in another country must come with the history that shows its move to this one.
	before := v.known(merkle.RecordKey(string(h.ID)))
	c := h.ID.Country()
	foreign := c != v.log.country && v.home.Of(h.ID) != v.log.country
	mayShowMove := len(h.Closings) > 0 || h.More || before.From() != 0
	if foreign && !mayShowMove {
		return nil, wrong("%s belongs to country %q, and the checkpoint is of %s, the log of country %q: if it has moved there "+
			"and its history is gone, only a resolver can prove that (dcann resolve)", h.ID, c, v.answer.Origin, v.log.country)
	}

	if err := v.openClosings(h); err != nil {
		return nil, err
	}
	if len(h.Entries) > 0 && v.policies == nil {
		return nil, wrong("%s: the bundle does not prove the policy that its entries are judged by", h.ID)
	}

	s, err := v.history(h, merkle.RecordKey(string(h.ID)), func(s *Subject, e *Entry) error { return v.apply(s, h.ID, e) })
	if err != nil {
		return nil, err
	}
	if err := v.checkPlace(h, s); err != nil {
		return nil, err
	}

	switch {
	case s.Status() == "" && s.Opening.Count > 0:
		return nil, wrong("%s has status %d in the map, which this version does not know", h.ID, s.Opening.Status)
	case s.Status() == registry.Erased:
		return s, checkErased(h, s, before)
	case before != nil && before.Status() == registry.Erased:
		return nil, wrong("%s is %s, and was proved to be erased, which is final", h.ID, s.Status())
	case before != nil && before.OrgStatus() == registry.OrgRevoked && s.OrgStatus() != registry.OrgRevoked:
		return nil, wrong("%s is %s, and was proved to be revoked, which is final", h.ID, s.OrgStatus())
	}
	return s, nil
}

// checkErased checks that an erased record has no entries, and that its leaf count is high enough to include a deactivation.
// Nothing more can be verified once the entries are gone.
func checkErased(h *History, s, before *Subject) error {
	least := uint64(3) // create, deactivate, erase
	if before != nil {
		switch before.Status() {
		case registry.Moved:
			least = before.Opening.Count + 3
		case registry.Active:
			least = before.Opening.Count + 2
		case registry.Deactivated:
			least = before.Opening.Count + 1
		}
	}

	if s.Opening.Count < least {
		return wrong("%s was erased by entry %d: expected a deactivation before that", h.ID, s.Opening.Count)
	}
	if len(h.Entries) > 0 {
		return wrong("%s was erased, and still has entries in the bundle", h.ID)
	}
	return nil
}

// apply validates one entry of a record against the rules in registry/DESIGN.md, and adds it to s.
func (v *verifier) apply(s *Subject, id registry.ID, e *Entry) error {
	if s.history == nil {
		s.history = registry.ReplayPast(id.Country(), *v.policies[0].Policy)
		s.country = id.Country()
	}

	under, err := v.stay(s)
	switch l := s.history.Lineage(); {
	case err != nil:
		return err
	case l == nil:
	case l.Kind == registry.Organisation && typOf(e.JWS) == registry.TypStatus:
		return v.applyStatus(s, id, e)
	case e.OrgStatus != nil: // validated by changeOrgStatus below
	case l.Status == registry.Moved:
		return v.arrive(s, e)
	case l.Leaving() && e.JWS == s.history.Operation(l.Seq).Operation.Message().Compact():
		return v.close(s, e, under)
	}

	op, err := s.history.ParseRemembering([]byte(e.JWS+"~"), v.memory)
	if err != nil {
		return err
	}
	if op.ID != id {
		return wrong("the operation is about %s", op.ID)
	}

	policy := under.at(e.Time)
	if err := policy.checkIat(op.Iat, e.Time); err != nil {
		return err
	}
	s.history.SetPolicy(&policy.Policy)
	o, err := s.history.Apply(op, e.Time)
	if err != nil {
		return err
	}
	if o.Known {
		return wrong("operation %s appears twice in the history", op.Name)
	}

	if err := s.add(actTypes[op.Act], op.Seq, e, e.Salt); err != nil {
		return err
	}
	return s.changeOrgStatus(e)
}

// changeOrgStatus adds the second leaf of an operation that changed the status of its organisation.
func (s *Subject) changeOrgStatus(e *Entry) error {
	status := s.orgStatus
	if l := s.history.Lineage(); l.Kind == registry.Organisation {
		_, status = s.history.Accreditation()
	}

	switch changed := status != s.orgStatus; {
	case changed && e.OrgStatus == nil:
		return wrong("the operation makes the organisation %s: expected the salt of a second leaf for that", status)
	case !changed && e.OrgStatus != nil:
		return wrong("the operation does not change the status of an organisation: expected no second leaf")
	case !changed:
		return nil
	}

	s.orgStatus = status
	s.orgStatuses++
	return s.add(orgStatusTypes[status], s.orgStatuses-1, e, *e.OrgStatus)
}

func (v *verifier) applyStatus(s *Subject, id registry.ID, e *Entry) error {
	st, err := registry.ParseStatus([]byte(e.JWS))
	if err != nil {
		return err
	}
	if st.Sub != id {
		return wrong("the status is about %s", st.Sub)
	}

	policy := v.policies.at(e.Time)
	if err := policy.checkIat(st.Iat, e.Time); err != nil {
		return err
	}
	if policy.first && v.policies[0].Version > 1 { // an earlier policy, which the log lacks, may have listed the signer
		policy.Accreditation = []jws.Multikey{st.Signer}
	}

	s.history.SetPolicy(&policy.Policy)
	o, err := s.history.ApplyStatus(st, e.Time)
	if err != nil {
		return err
	}
	if o.Known {
		return wrong("status %s is there twice", st.Name)
	}

	s.orgStatus = st.Status
	s.statuses = append(s.statuses, Status{st.Status, st.Reason, e.Time, s.history.Lineage().Seq})
	s.statusAt = s.Opening.Count + 1
	s.orgStatuses++
	return s.add(orgStatusTypes[st.Status], s.orgStatuses-1, e, e.Salt)
}

// typOf returns the typ header of a compact JWS, or "" if the header is malformed.
func typOf(compact string) string {
	encoded, _, _ := strings.Cut(compact, ".")
	plain, err := jws.DecodeBase64(encoded)
	if err != nil {
		return ""
	}
	var h jws.Header
	if jws.DecodeJSON(plain, &h) != nil {
		return ""
	}
	return h.Typ
}
