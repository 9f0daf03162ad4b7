package proof

import (
	"cmp"
	"maps"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// A passport that has moved has a single history, spread over the logs of several countries. Its bundle holds all entries in
// order. For each country that the passport has left, a Closing proves that the entries up to the move are in that country's log.

// MaxClosing is the maximum size of a Closing as JSON, in bytes.
const MaxClosing = 128 << 10

// Closing proves that the registry which a passport has left closed the passport, that is, logged it as moved. A Closing is that
// registry's bundle, without the record's entries.
type Closing struct {
	Log    string  `json:"log"`
	Seal   Seal    `json:"seal"`
	Policy History `json:"policy"`
	Map    Bytes   `json:"map"`
}

// The type closed is the result of verifying a Closing.
type closed struct {
	country        registry.Country
	timelineNumber uint64
	root           Bytes32
	policies       policies
	opening        merkle.Opening
}

// openClosings verifies each Closing in h. It requires no quorum of witnesses. The destination registry checked the quorum when
// the passport arrived, and the witnesses of that time may no longer exist.
func (v *verifier) openClosings(h *History) error {
	v.closings = nil
	for i := range h.Closings {
		c, err := v.openClosing(&h.Closings[i], h.ID)
		if err != nil {
			return wrong("%s, proof of its move %d: %v", h.ID, i+1, err)
		}
		v.closings = append(v.closings, c)
	}
	return nil
}

func (v *verifier) openClosing(c *Closing, id registry.ID) (closed, error) {
	country := (&Bundle{Log: c.Log}).Country()
	trust := v.trust.everOf(country)
	signed, err := Sealed{c.Log, c.Seal}.open(trust)
	if err != nil {
		return closed{}, err
	}
	source := newVerifier(signed, c.Seal, trust, nil)
	if err := source.policy(&c.Policy); err != nil {
		return closed{}, err
	}
	opening, err := merkle.VerifyMapProof(c.Map, merkle.Hash(c.Seal.Root), merkle.RecordKey(string(id)))
	return closed{country, c.Seal.Epoch, c.Seal.Root, source.policies, opening}, err
}

// The method stay returns the policies that apply to the record's next entry. They are the policies of the country that the
// record is in after the entries that s already holds.
func (v *verifier) stay(s *Subject) (policies, error) {
	in := closed{country: v.log.country, policies: v.policies}
	if s.arrivals < len(v.closings) {
		in = v.closings[s.arrivals]
	}
	if in.country != s.country {
		return nil, wrong("the record belongs to country %q here, and the proof is from the log of country %q", s.country,
			in.country)
	}
	return in.policies, nil
}

// The method close validates the entry with which a source registry closed a passport. The entry's text repeats the transfer.
func (v *verifier) close(s *Subject, e *Entry, under policies) error {
	// Ignore a policy with the same timestamp as this entry, because the log may list that policy after the entry.
	policy := under.at(e.Time - 1)
	s.history.SetPolicy(&policy.Policy)
	if err := s.history.Close(e.Time); err != nil {
		return err
	}
	return s.add(merkle.TypeMoved, s.history.Lineage().Seq, e, e.Salt)
}

// The method arrive validates the entry that records a passport's arrival, after the source registry has closed the passport.
// That entry's leaf and all later leaves are in the destination's log.
func (v *verifier) arrive(s *Subject, e *Entry) error {
	a, err := registry.ParseArrival([]byte(e.JWS))
	switch {
	case err != nil:
		return err
	case s.arrivals >= len(v.closings):
		return wrong("the passport arrives without a proof that country %s has closed it", s.country)
	case v.closings[s.arrivals].opening != s.Opening:
		return wrong("the history up to the move is not the one that country %s has closed", s.country)
	case a.Seal != registry.DigestOf(v.closings[s.arrivals].root):
		return wrong("the arrival names another seal than the proof of the closing has")
	}

	s.closedIn = s.ClosedIn() // clone s.closedIn, because the client's Subject shares it
	s.closedIn[s.country] = v.closings[s.arrivals].timelineNumber

	to := s.history.Lineage().LastMove().To
	left := map[registry.Country]merkle.Opening{s.country: s.Opening}
	maps.Copy(left, s.left)
	s.country = to
	s.Opening = left[to]
	s.left = left
	s.arrivals++
	delete(left, to)

	under, err := v.stay(s)
	if err != nil {
		return err
	}
	policy := under.at(e.Time)
	s.history.SetPolicy(&policy.Policy)
	badIat := policy.checkIat(a.Iat, e.Time)
	refused := s.history.Arrive(a, e.Time)
	if err := cmp.Or(badIat, refused); err != nil {
		return err
	}
	return s.add(merkle.TypeArrived, s.history.Lineage().Seq, e, e.Salt)
}

// checkPlace checks that h.Closings and h.To agree with the moves in s.
func (v *verifier) checkPlace(h *History, s *Subject) error {
	closings := s.arrivals
	if len(h.Entries) == 0 {
		closings = 0
	}

	_, unnamed := registry.ParseCountry(string(h.To))
	switch moved := s.Status() == registry.Moved; {
	case len(h.Closings) != closings:
		return wrong("%s: the bundle proves %d closings: expected %d", h.ID, len(h.Closings), closings)
	case !moved && h.To != "", moved && (unnamed != nil || h.To == v.log.country):
		return wrong("%s: expected another country in \"to\" if it has moved, and only then", h.ID)
	case moved && s.history != nil && s.history.Lineage().LastMove().To != h.To:
		return wrong("%s is said to have moved to %s, and its transfer names another country", h.ID, h.To)
	}
	return nil
}

// Left returns the passport's merkle.Opening in each other country where the passport has lived, as proved by the passport's
// history.
func (s *Subject) Left() map[registry.Country]merkle.Opening { return maps.Clone(s.left) }

// ClosedIn returns a map with an entry for each country from which the passport has completed a move. The value is the timeline
// number that the country had when it last closed the passport. The map is never nil, and belongs to the caller.
func (s *Subject) ClosedIn() map[registry.Country]uint64 {
	numbers := map[registry.Country]uint64{}
	maps.Copy(numbers, s.closedIn)
	return numbers
}

// The method "in" returns what s says about the given country's log. If s was proved in another country, the result holds only
// the opening with which the passport left the given country. Otherwise the result is s itself, which can be nil.
func (s *Subject) in(country registry.Country) *Subject {
	if s == nil || s.country == "" || s.country == country {
		return s
	}
	return &Subject{Key: s.Key, Opening: s.left[country]}
}
