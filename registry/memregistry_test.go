package registry

// memRegistry is a registry in memory. It has a Replay for each record, which applies the same rules as a node.
type memRegistry struct {
	policy  *Policy
	records map[ID]*Replay
}

func newMemRegistry(p *Policy) *memRegistry {
	return &memRegistry{policy: p, records: make(map[ID]*Replay)}
}

// replayOf returns a record's Replay, or an empty Replay if there is no such record.
func (reg *memRegistry) replayOf(id ID) *Replay {
	if r := reg.records[id]; r != nil {
		return r
	}
	return NewReplay(reg.policy)
}

// storeIfAccepted stores r if err is nil, and passes the outcome and the error through.
func (reg *memRegistry) storeIfAccepted(r *Replay, o Outcome, err error) (Outcome, error) {
	if err == nil {
		reg.records[o.ID] = r
	}
	return o, err
}

func (reg *memRegistry) SetPolicy(p *Policy) {
	reg.policy = p
	for _, r := range reg.records {
		r.SetPolicy(p)
	}
}

func (reg *memRegistry) Submit(op *Operation, now Millis) (Outcome, error) {
	r := reg.replayOf(op.ID)
	o, err := r.Apply(op, now)
	return reg.storeIfAccepted(r, o, err)
}

func (reg *memRegistry) SubmitStatus(s *StatusStatement, now Millis) (Outcome, error) {
	return reg.replayOf(s.Sub).ApplyStatus(s, now)
}

func (reg *memRegistry) SubmitAcceptance(a *Acceptance, now Millis) (Outcome, error) {
	return reg.replayOf(a.Sub).ApplyAcceptance(a, reg.replayOf(a.Iss), now)
}

// The remaining methods forward to the Replay of the record.
func (reg *memRegistry) Lineage(id ID) *Lineage      { return reg.replayOf(id).Lineage() }
func (reg *memRegistry) InForce(id ID) *Record       { return reg.replayOf(id).InForce() }
func (reg *memRegistry) Operations(id ID) []Accepted { return reg.replayOf(id).Operations() }
func (reg *memRegistry) Held(id ID) []Disclosure     { return reg.replayOf(id).Held() }
func (reg *memRegistry) Accreditation(id ID) (Accreditation, OrgStatus) {
	return reg.replayOf(id).Accreditation()
}
func (reg *memRegistry) Acceptance(id ID, strand Digest) *AcceptanceState {
	return reg.replayOf(id).Acceptance(strand)
}
