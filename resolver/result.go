package resolver

import (
	"fmt"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// Result is a record as it was proved. It has nothing that only a node has said. Its JSON form is that of
// GET /v1/records/{did}, without position and since, and with the member proof. The caller may modify it.
type Result struct {
	ID      registry.ID         `json:"id,omitzero"`
	Kind    registry.RecordKind `json:"kind,omitzero"`
	Status  registry.Status     `json:"status,omitzero"`
	Head    registry.OpID       `json:"head,omitzero"` // the newest operation
	Seq     uint64              `json:"seq"`           // of the head
	Created wire.Time           `json:"created,omitzero"`
	Updated wire.Time           `json:"updated,omitzero"`
	FinalAt wire.Time           `json:"finalAt,omitzero"` // until then, a stronger key can undo the head

	Record       jsontext.Value `json:"record,omitzero"`       // as signed; Keys and Endpoints read it
	Strands      []wire.Strand  `json:"strands,omitzero"`      // the public ones that the node has shown
	Organisation *wire.Standing `json:"organisation,omitzero"` // look at its Status: it may be suspended

	Proof Proof `json:"proof"`

	// Refused has the errors of nodes that gave a wrong answer in this call, before another gave a good one.
	Refused []error `json:"-"`
}

// Proof says what a Result rests on.
type Proof struct {
	Origin string    `json:"origin"` // of the log
	Size   int64     `json:"size"`
	AsOf   wire.Time `json:"asOf"`   // the record may have changed since
	Quorum string    `json:"quorum"` // the witness or group that cosigned; "none" if the trust file demands none

	// Restarted is the origin of an earlier log of the same registry that this resolver has seen. The
	// registry was restored since, and may have lost changes that this resolver never saw.
	Restarted string `json:"restarted,omitzero"`

	// ZoneStale says that the root zone was not confirmed for over a day. Its board may have decided
	// otherwise since.
	ZoneStale bool `json:"zoneStale,omitzero"`
}

// Keys returns the keys that the record lists, retired ones too.
func (r *Result) Keys() []registry.Key { return r.content().Keys }

// Endpoints returns the endpoints that the record of an organisation lists.
func (r *Result) Endpoints() []registry.Endpoint { return r.content().Endpoints }

type content struct {
	Keys      []registry.Key      `json:"keys"`
	Endpoints []registry.Endpoint `json:"endpoints"`
}

func (r *Result) content() (c content) {
	_ = wire.Decode(r.Record, &c) // it was parsed when it was verified; one that is gone is empty
	return c
}

func (l *lookup) proofOf(a *proof.Answer) Proof {
	return Proof{Origin: a.Origin, Size: a.Size, AsOf: wire.Time(registry.MillisOf(a.Time)), Quorum: a.Quorum,
		Restarted: l.restarted}
}

func resultOf(id registry.ID, a *proof.Answer) Result {
	s, asOf := a.Record(id), registry.MillisOf(a.Time)
	r := Result{ID: id, Status: s.Status()}
	history := s.History()
	if history == nil {
		return r
	}
	l := history.Lineage()
	r.Kind, r.Head, r.Seq, r.Created, r.Updated = l.Kind, l.Head, l.Seq, wire.Time(l.Created), wire.Time(l.Updated)
	if final, ok := l.FinalAt(history.Window()); ok && final >= asOf {
		r.FinalAt = wire.Time(final)
	}
	if l.Kind == registry.Organisation {
		status, _ := history.Accreditation()
		r.Organisation = &wire.Standing{Status: s.Standing(), Epoch: status.Epoch, Reason: status.Reason}
	}
	if l.Status == registry.Active {
		r.Record = slices.Clone(history.Operations()[l.RecordSeq].Operation.RecordJSON())
	}
	for _, p := range a.Strands {
		s := p.Strand
		r.Strands = append(r.Strands, wire.Strand{
			ID: s.ID, Digest: p.Digest, Provider: s.Provider, Path: s.Path, Visibility: s.Visibility, Class: s.Class, Tags: s.Tags,
			Accepted: p.Accepted != nil && p.Accepted.Accepted, Endpoint: p.Endpoints, Withheld: p.Withheld,
		})
	}
	return r
}

// outcome returns r if its record is active, and otherwise the error that says what it is.
func (r *Result) outcome() (*Result, error) {
	switch r.Status {
	case registry.Active:
		return r, nil
	case "":
		return nil, &Error{Kind: Absent, Result: r, Detail: fmt.Sprintf("the log %s proves that %s does not exist, as of %s",
			r.Proof.Origin, r.ID, r.Proof.AsOf)}
	}
	return nil, &Error{Kind: Gone, Result: r, Detail: fmt.Sprintf("the log %s proves that %s is %s, as of %s",
		r.Proof.Origin, r.ID, r.Status, r.Proof.AsOf)}
}
