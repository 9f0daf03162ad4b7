package registry

// book is a registry in memory. It has a Replay for each record, which applies the same rules as a node.
type book struct {
	policy  *Policy
	records map[ID]*Replay
}

func newBook(p *Policy) *book { return &book{policy: p, records: make(map[ID]*Replay)} }

// at returns the replay of a record, which is empty if there is no such record.
func (b *book) at(id ID) *Replay {
	if r := b.records[id]; r != nil {
		return r
	}
	return NewReplay(b.policy)
}

// keep stores r if err is nil, and passes the outcome and the error through.
func (b *book) keep(r *Replay, o Outcome, err error) (Outcome, error) {
	if err == nil {
		b.records[o.ID] = r
	}
	return o, err
}

func (b *book) SetPolicy(p *Policy) {
	b.policy = p
	for _, r := range b.records {
		r.SetPolicy(p)
	}
}

func (b *book) Submit(op *Operation, now Millis) (Outcome, error) {
	r := b.at(op.ID)
	o, err := r.Apply(op, now)
	return b.keep(r, o, err)
}

func (b *book) SubmitStatus(s *StatusStatement, now Millis) (Outcome, error) {
	return b.at(s.Sub).ApplyStatus(s, now)
}

func (b *book) SubmitAcceptance(a *Acceptance, now Millis) (Outcome, error) {
	return b.at(a.Sub).ApplyAcceptance(a, b.at(a.Iss), now)
}

// The remaining methods forward to the Replay of the record.
func (b *book) Lineage(id ID) *Lineage                           { return b.at(id).Lineage() }
func (b *book) InForce(id ID) *Record                            { return b.at(id).InForce() }
func (b *book) Operations(id ID) []Accepted                      { return b.at(id).Operations() }
func (b *book) Held(id ID) []Disclosure                          { return b.at(id).Held() }
func (b *book) Accreditation(id ID) (Accreditation, OrgStatus)   { return b.at(id).Accreditation() }
func (b *book) Acceptance(id ID, strand Digest) *AcceptanceState { return b.at(id).Acceptance(strand) }
