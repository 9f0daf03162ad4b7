package registry

// CheckHome refuses an identifier of another country. The error's kind is Misdirected.
//
// Deprecated: Use [Home.Check], which also knows of records that have moved.
func CheckHome(id ID, here Country) error { return Home(nil).Check(id, here) }

// History is a registry in memory for a few records. It is not safe for concurrent use.
//
// Deprecated: Use one [Replay] for each record.
type History struct {
	policy  *Policy
	records map[ID]*Replay
}

// NewHistory returns an empty registry under p. It keeps p and does not copy it.
//
// Deprecated: Use [NewReplay].
func NewHistory(p *Policy) *History { return &History{policy: p, records: make(map[ID]*Replay)} }

// replay returns the history of a record, or an empty one that h does not keep.
func (h *History) replay(id ID) *Replay {
	if r := h.records[id]; r != nil {
		return r
	}
	return NewReplay(h.policy)
}

// SetPolicy puts p in force for everything that comes later.
func (h *History) SetPolicy(p *Policy) {
	h.policy = p
	for _, r := range h.records {
		r.SetPolicy(p)
	}
}

// Submit is [Replay.Apply] for the record of op.
func (h *History) Submit(op *Operation, now Millis) (Outcome, error) {
	r := h.replay(op.ID)
	outcome, err := r.Apply(op, now)
	if err == nil {
		h.records[op.ID] = r
	}
	return outcome, err
}

// SubmitStatus is [Replay.ApplyStatus] for the subject of s.
func (h *History) SubmitStatus(s *StatusStatement, now Millis) (Outcome, error) {
	return h.replay(s.Sub).ApplyStatus(s, now)
}

// SubmitAcceptance is [Replay.ApplyAcceptance] for the subject of a.
func (h *History) SubmitAcceptance(a *Acceptance, now Millis) (Outcome, error) {
	return h.replay(a.Sub).ApplyAcceptance(a, h.replay(a.Iss), now)
}

// Lineage is [Replay.Lineage] for one record.
func (h *History) Lineage(id ID) *Lineage { return h.replay(id).Lineage() }

// InForce is [Replay.InForce] for one record.
func (h *History) InForce(id ID) *Record { return h.replay(id).InForce() }

// Operations is [Replay.Operations] for one record.
func (h *History) Operations(id ID) []Accepted { return h.replay(id).Operations() }

// Held is [Replay.Held] for one record.
func (h *History) Held(id ID) []Disclosure { return h.replay(id).Held() }

// Accreditation is [Replay.Accreditation] for one record.
func (h *History) Accreditation(id ID) (Accreditation, OrgStatus) {
	return h.replay(id).Accreditation()
}

// Acceptance is [Replay.Acceptance] for one record.
func (h *History) Acceptance(id ID, strand Digest) *AcceptanceState {
	return h.replay(id).Acceptance(strand)
}
