package render

import (
	"encoding/hex"
	"encoding/json/jsontext"
	"fmt"
	"io"
	"strings"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// ProofSummary describes what a verified bundle proves, both in structured fields and in sentences.
type ProofSummary struct {
	About  string    `json:"about"` // a record's ID or a subject of the map; if there is neither, the log's origin
	Origin string    `json:"origin"`
	Size   int64     `json:"size"`
	AsOf   wire.Time `json:"asOf"`
	Quorum string    `json:"quorum"`

	Status    string             `json:"status,omitzero"` // the record's status; "absent" if it is not in the log
	OrgStatus registry.OrgStatus `json:"standing,omitzero"`
	Head      registry.OpID      `json:"head,omitzero"`
	Version   registry.OpID      `json:"version,omitzero"`
	Record    jsontext.Value     `json:"record,omitzero"` // as signed
	Strands   []provedStrand     `json:"strands,omitempty"`

	Grant    *grant.Content `json:"grant,omitzero"` // the grant as signed; if it is set, About is the grant's ID
	Warnings []string       `json:"warnings,omitempty"`

	Proved    []string `json:"proved"`
	NotProved []string `json:"notProved"`
}

type provedStrand struct {
	ID        string            `json:"id"`
	Provider  registry.ID       `json:"provider"`
	Endpoints []string          `json:"endpoints,omitempty"`
	Withheld  registry.Withheld `json:"withheld,omitzero"`
}

// SummariseProof describes what a verified bundle proves.
func SummariseProof(b *proof.Bundle, answer *proof.Answer) ProofSummary {
	v := ProofSummary{About: answer.Origin, Origin: answer.Origin, Size: answer.Size,
		AsOf: wire.Time(registry.MillisOf(answer.Time)), Quorum: answer.Quorum}
	v.AddProvedClaim("signed by the log %s at %s, when it had %d entries", v.Origin, v.AsOf, v.Size)

	switch {
	case b.Record != nil:
		v.addRecord(b.Record.ID, answer)
	case b.Subject != nil:
		v.addSubject(answer.Subject(merkle.Key(b.Subject.Key)))
	default:
		v.AddUnprovedClaim("anything about a record: the bundle has none")
	}

	if answer.Quorum == "none" {
		v.AddUnprovedClaim("that other clients see the same log, or that its index is correct: no witness cosignature required")
	} else {
		v.AddProvedClaim("the quorum %q of witnesses has seen the same log", answer.Quorum)
	}
	v.AddUnprovedClaim("what has changed since %s", v.AsOf)
	return v
}

// AddProvedClaim adds a claim that the bundle proves.
func (v *ProofSummary) AddProvedClaim(format string, args ...any) {
	v.Proved = append(v.Proved, fmt.Sprintf(format, args...))
}

// AddUnprovedClaim adds a claim that the bundle does not prove.
func (v *ProofSummary) AddUnprovedClaim(format string, args ...any) {
	v.NotProved = append(v.NotProved, fmt.Sprintf(format, args...))
}

func (v *ProofSummary) addSubject(s *proof.Subject) {
	v.About = "subject " + hex.EncodeToString(s.Key[:])
	if s.Opening.Count == 0 {
		v.Status = "absent"
		v.AddProvedClaim("no entry of the log is about this subject")
		return
	}

	v.AddProvedClaim("the log has %s about this subject, whose status is %d",
		text.CountWithNoun(int(s.Opening.Count), "entry", "entries"), s.Opening.Status)
	switch merkle.LeafType(s.Opening.Status) {
	case merkle.TypeAccepted:
		v.AddProvedClaim("if the subject is a strand, its provider has accepted it")
	case merkle.TypeWithdrawn:
		v.AddProvedClaim("if the subject is a strand, its provider has withdrawn")
	}
	v.AddUnprovedClaim("who signed these entries")
}

func (v *ProofSummary) addRecord(id registry.ID, a *proof.Answer) {
	s := a.Record(id)
	v.About = string(id)
	v.Status = string(s.Status())
	v.OrgStatus = s.OrgStatus()
	switch s.Status() {
	case "":
		v.Status = "absent"
		v.AddProvedClaim("there is no such record, and this log never had one")
		return
	case registry.Moved:
		v.AddProvedClaim("this country has closed the passport, which has moved away")
		v.AddUnprovedClaim("what it is now: dcann resolve follows it")
		return
	case registry.Erased:
		v.AddProvedClaim("the record was erased")
		v.AddUnprovedClaim("who signed the erasure: the operations are gone")
		return
	}

	l := s.History().Lineage()
	operations := s.History().Operations()
	v.Head = l.Head
	if l.Kind == registry.Organisation {
		v.AddProvedClaim("the organisation %q has the accreditation status %s", s.History().InForce().Name, v.OrgStatus)
		v.AddProvedClaim("its own record is %s, and its head is %s", l.Status, l.Head)
	} else {
		v.AddProvedClaim("the passport is %s, and its head is %s", l.Status, l.Head)
	}
	v.AddProvedClaim("it has %s, validly signed, with none missing", text.CountWithNoun(len(operations), "operation", "operations"))
	if final, ok := l.FinalAt(s.History().Window()); ok && !final.Time().Before(a.Time) {
		v.AddUnprovedClaim("that this is final: a stronger key can undo a change until %s", wire.Time(final))
	}

	shown := operations[l.RecordSeq].Operation
	strands := a.Strands
	if a.Version != nil {
		shown = a.Version.Operation
		strands = a.Version.Strands
		v.Version = a.Version.Operation.Name
		v.AddProvedClaim("version %s is its operation %d (%s) of %s", v.Version, shown.Seq, shown.Act, wire.Time(a.Version.Time))
		v.AddUnprovedClaim("what its removed strands were: the registry shows only strands that it still holds")
		if a.Version.Undone {
			v.AddProvedClaim("that version was undone")
		}
	}

	v.Record = shown.RecordJSON()
	v.addStrands(strands)
	if l.Kind == registry.Passport && l.Status == registry.Active {
		v.AddUnprovedClaim("that it has no other strands: a strand that is not shown looks like a decoy")
	}
}

func (v *ProofSummary) addStrands(strands []proof.Strand) {
	for _, s := range strands {
		id := s.Strand.ID
		provider := s.Strand.Provider
		v.Strands = append(v.Strands, provedStrand{id, provider, s.Endpoints, s.Withheld})
		switch {
		case s.Withheld == "":
			v.AddProvedClaim("strand %s leads to %s, and its provider has accepted it", id, strings.Join(s.Endpoints, " and "))
		case s.Withheld == proof.ProviderUnproved:
			v.AddProvedClaim("strand %s names the provider %s", id, provider)
			v.AddUnprovedClaim("where strand %s leads: give dcann verify a bundle of that provider first, made at the same time", id)
		case s.Withheld == registry.ProviderForeign:
			v.AddProvedClaim("strand %s is in a vault abroad: the registry has logged the acceptance of its provider %s", id, provider)
			v.AddUnprovedClaim("where strand %s leads: only country %s knows that, so use dcann resolve with the root zone",
				id, provider.Country())
		case s.Lapsed:
			v.AddProvedClaim("strand %s leads nowhere: its provider has given up the key that accepted it, and must accept it again", id)
		default:
			v.AddProvedClaim("strand %s leads nowhere: %s", id, s.Withheld)
		}
	}
}

// Write writes the summary as text.
func (v *ProofSummary) Write(w io.Writer) {
	_ = program.PrintLine(w, "%s", v.About)
	for i, text := range v.Proved {
		_ = program.PrintLine(w, "  %-10s %s", program.LabelIfFirstLine(i, "proved"), text)
	}
	for i, text := range v.NotProved {
		_ = program.PrintLine(w, "  %-10s %s", program.LabelIfFirstLine(i, "not proved"), text)
	}
	for _, text := range v.Warnings {
		_ = program.PrintLine(w, "  %-10s %s", "WARNING", text)
	}
}
