package accreditation

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/decline"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wire"
)

// Verdict is what the operator has decided about an application.
type Verdict string

const (
	Approved           Verdict = "approved"
	Declined           Verdict = "declined"
	DocumentsRequested Verdict = "papers-asked"
)

func (v Verdict) Valid() bool { return v == Approved || v == Declined || v == DocumentsRequested }

// Decision is a verdict, together with the state of the application that the operator reviewed.
type Decision struct {
	Verdict       Verdict                  `json:"verdict"`
	Operation     string                   `json:"operation"` // the organisation's newest operation; the signed status includes its hash
	Accreditation wire.AccreditationStatus `json:"standing"`
	Epoch         uint64                   `json:"epoch"`
	Reason        string                   `json:"reason,omitzero"` // public: it is copied into the status
	Note          string                   `json:"note,omitzero"`   // private: never sent to the registry
	Warnings      []string                 `json:"warnings,omitempty"`
	Changes       []string                 `json:"changes,omitempty"` // the changes since the last accreditation, as text
	Status        string                   `json:"status,omitzero"`   // the signed statement, if the decision needs one

	// HandedIn is true if Operation is an update that the registry does not have yet. The update is sent together with Status.
	HandedIn bool `json:"handedIn,omitzero"`

	// Public is true if a decline is to be signed and sent to the registry. A decline stays private if the organisation was
	// accredited before. Public is also false in files and notes written by releases before 0.17.0.
	Public bool `json:"public,omitzero"`
}

// NeedsSignature reports whether the decision must be signed and sent to the registry.
func (d Decision) NeedsSignature() bool {
	return d.Verdict == Approved || d.Verdict == Declined && d.Public
}

// EndsGrants reports whether the decision raises the organisation's epoch.
func (d Decision) EndsGrants() bool {
	return d.Verdict == Approved && d.Accreditation.Epoch > 0 && d.Epoch > d.Accreditation.Epoch
}

// statement returns the status that applies the decision to the head operation. It never includes the note.
func (d Decision) statement(head *registry.Operation, iat int64) registry.StatusContent {
	s := registry.StatusContent{Sub: head.ID, Head: head.Name, Status: registry.OrgActive, Epoch: d.Epoch, Reason: d.Reason, Iat: iat}
	if d.Verdict == Declined {
		s.Status = registry.OrgSuspended
		s.Epoch = 1
		s.Reason = decline.FormatReason(head.Seq, "")
	}
	return s
}

// NewDecision returns a Decision with verdict v on the application. An epoch of 0 keeps the organisation's current epoch. Before
// an approval, if MayHaveNewOwner is true, the caller must ask the operator whether the owner is still the same.
func (p *Application) NewDecision(v Verdict, newEpoch uint64, warnings []string) Decision {
	if newEpoch == 0 {
		newEpoch = max(1, p.Accreditation.Epoch)
	}
	if v == Approved && p.MayHaveNewOwner() && newEpoch == p.Accreditation.Epoch {
		warnings = append(warnings, "its owner was declared to be the same, so it keeps the permissions that people gave to it")
	}
	return Decision{Verdict: v, Operation: string(p.Head.Bytes()), Accreditation: p.Accreditation, Epoch: newEpoch, Warnings: warnings,
		Changes: p.changes(), HandedIn: p.handedIn, Public: v == Declined && IsApplicant(p.Accreditation)}
}

// The method changes describes what has changed since the last accreditation. The text is for an offline signer, who cannot query
// the registry.
func (p *Application) changes() (all []string) {
	if past := p.ExplainNoChanges(); past != "" && p.Accreditation.Epoch > 0 {
		return []string{past}
	}

	for _, d := range p.Details() {
		if d.Change != "" && d.Use != nil {
			all = append(all, d.Change+" use "+d.Value)
		} else if d.Change != "" {
			all = append(all, d.Name+" "+d.Change)
		}
	}

	if len(all) > maxChanges {
		all = append(all[:maxChanges-1], fmt.Sprintf("and %d more changes of its uses", len(all)-maxChanges+1))
	}
	return all
}

// DecisionFile carries decisions to the machine that has the accreditation key, and carries the signed statuses back.
type DecisionFile struct {
	V         int             `json:"v"`
	Type      string          `json:"type"`
	Policy    registry.Policy `json:"policy"`
	Decisions []Decision      `json:"decisions"`

	heads []*registry.Operation // the parsed Operation of each decision
}

const fileType = "dcann-decisions"

// The format versions of a DecisionFile. Version 2 is used only for a file with a handed-in update (see handed_in.go). Earlier
// releases must reject such a file, because they would put the wrong time in the update's status.
const (
	fileVersion     = 1
	handedInVersion = 2
)

// Limits on a decision's unsigned text, so that this text cannot push the signed details off the screen.
const (
	maxWarnings = 20  // the limit per decision; the checks never produce this many
	maxChanges  = 20  // per decision
	maxShown    = 500 // characters per warning, change or note
)

// IsDecisionFile reports whether text looks like a DecisionFile, complete or not.
func IsDecisionFile(text []byte) bool { return bytes.Contains(text, []byte(`"`+fileType+`"`)) }

// NewDecisionFile returns a DecisionFile for the registry with this policy. It rejects a decision that cannot be shown or signed.
func NewDecisionFile(policy registry.Policy, decisions []Decision) (*DecisionFile, error) {
	f := &DecisionFile{V: fileVersion, Type: fileType, Policy: policy, Decisions: decisions}
	for i, d := range decisions {
		head, err := registry.ParseOperation([]byte(d.Operation))
		switch {
		case err != nil:
		case head.Record == nil || head.Record.Kind != registry.Organisation:
			err = fmt.Errorf("%s is not an organisation", head.ID)
		case !d.Verdict.Valid():
			err = fmt.Errorf("verdict %q: expected %s, %s or %s", d.Verdict, Approved, Declined, DocumentsRequested)
		case len(d.Warnings) > maxWarnings:
			err = fmt.Errorf("the decision has %d warnings: expected at most %d", len(d.Warnings), maxWarnings)
		case len(d.Changes) > maxChanges:
			err = fmt.Errorf("the decision has %d changes: expected at most %d", len(d.Changes), maxChanges)
		case d.HandedIn && len(decisions) > 1:
			err = errors.New("a handed-in update has a time of its own: expected no other decision beside it")
		case d.Public && (d.HandedIn || !IsApplicant(d.Accreditation)):
			err = errors.New("only a first application can be declined in the registry")
		case d.Verdict == Approved:
			err = CheckNameIsNotDeceptive(head.Record.Name)
		}
		if err == nil {
			err = names.CheckVisibleText(d.Reason)
		}
		if err != nil {
			return nil, fmt.Errorf("decision %d: %w", i+1, err)
		}

		f.heads = append(f.heads, head)
		if d.HandedIn {
			f.V = handedInVersion
		}
	}
	return f, nil
}

// ParseDecisionFile parses the output of DecisionFile.Bytes. fileName is only for error messages.
func ParseDecisionFile(fileName string, text []byte) (*DecisionFile, error) {
	if err := formatversion.CheckJSON(fileName, text, handedInVersion); err != nil {
		return nil, err
	}
	f := new(DecisionFile)
	err := wire.Decode(text, f)
	if err == nil {
		f, err = NewDecisionFile(f.Policy, f.Decisions)
	}
	if err != nil {
		return nil, errtag.Usagef("%s is not a complete file of decisions, so save or copy it again: %v", fileName, err)
	}
	return f, nil
}

// Bytes returns the file as JSON.
func (f *DecisionFile) Bytes() []byte {
	// Marshalling a DecisionFile cannot fail.
	b, _ := json.Marshal(f, json.Deterministic(true), jsontext.WithIndent("  "), jsontext.AllowInvalidUTF8(true))
	return append(b, '\n')
}

// Count returns the number of decisions with this verdict.
func (f *DecisionFile) Count(v Verdict) (n int) {
	for _, d := range f.Decisions {
		if d.Verdict == v {
			n++
		}
	}
	return n
}

// Describe returns the text for the signer. It lists first the decisions that Sign will skip, and then those that Sign will sign.
// An organisation's details come from the operation that the decision's status refers to. Notes, warnings and changes are
// unverified claims by the file's author.
func (f *DecisionFile) Describe() []string {
	var left, signed []string
	warned := 0
	suspended := 0
	for i, d := range f.Decisions {
		head := f.heads[i]
		var note []string
		if d.Note != "" {
			note = append(note, line("note", strconv.Quote(unproved(d.Note))))
		}

		if !d.NeedsSignature() {
			left = append(left, fmt.Sprintf("not signed, %s: %q, %s", strings.ReplaceAll(string(d.Verdict), "-", " "),
				unproved(head.Record.Name), head.ID))
			left = append(left, note...)
			continue
		}

		if d.Verdict == Declined {
			suspended++
			signed = append(signed, fmt.Sprintf("to be signed: %s is declined, and so publicly suspended", head.ID))
			signed = append(signed, line("name", strconv.Quote(unproved(head.Record.Name))))
			signed = append(signed, note...)
			continue
		}

		verb := "becomes"
		if d.Accreditation.Status == registry.OrgActive {
			verb = "stays"
		}
		signed = append(signed, fmt.Sprintf("to be signed: %s %s active, with epoch %d", head.ID, verb, d.Epoch))
		signed = append(signed, (&Application{Head: head}).lines()...)
		if d.HandedIn {
			signed = append(signed, "  "+describeHandedIn(head))
		}
		if d.Reason != "" {
			signed = append(signed, line("public reason", strconv.Quote(d.Reason)))
		}

		if len(d.Changes) > 0 || verb == "stays" {
			signed = append(signed, "  its old status and these changes come from dcann org desk or accredit, and are not signed:")
		}
		for _, change := range d.Changes {
			signed = append(signed, line("  change", unproved(change)))
		}

		for j, warning := range d.warnings() {
			signed = append(signed, "  WARNING: "+unproved(warning))
			if j == 0 {
				warned++
			}
		}
		signed = append(signed, note...)
	}

	total := fmt.Sprintf("in all: %s to sign, %d with warnings; %d declined, %d asked for papers",
		text.CountWithNoun(f.Count(Approved), "approval", "approvals"), warned, f.Count(Declined), f.Count(DocumentsRequested))
	if suspended > 0 {
		total += "; " + text.CountWithNoun(suspended, "decline to sign as a public suspension", "declines to sign as public suspensions")
	}
	return slices.Concat(left, signed, []string{total})
}

// The function unproved makes unverified text safe to display: it collapses white space and truncates long text. Without these
// steps, a terminal could wrap padded text into lines that look like this program's own output.
func unproved(text string) string {
	text = strings.ReplaceAll(text, "\u2800", " ") // the empty Braille cell, which Unicode does not count as a space
	if text = strings.Join(strings.Fields(text), " "); utf8.RuneCountInString(text) > maxShown {
		text = string([]rune(text)[:maxShown]) + "…"
	}
	if names.CheckVisibleText(text) != nil {
		return strconv.QuoteToASCII(text)
	}
	return text
}

func (d Decision) warnings() []string {
	all := slices.Clone(d.Warnings)
	if decline.IsDecline(d.Accreditation.Status, d.Accreditation.Reason) {
		all = append(all, "it was declined before")
	} else if d.Accreditation.Status == registry.OrgSuspended {
		all = append(all, "this ends its suspension")
	}
	if d.Accreditation.Epoch > 0 && d.Epoch > d.Accreditation.Epoch {
		all = append(all, epochRises(d.Epoch))
	} else if d.Epoch > 1 { // d.Accreditation is unverified and may overstate the epoch, so d.Epoch may still be a rise
		all = append(all, fmt.Sprintf("unless its epoch is %d already, the permissions that people gave to it end", d.Epoch))
	}
	return all
}

// Sign signs a status for each approval and each public decline. Each status is dated with the given time. The exception is the
// status for a handed-in update: it gets the update's "iat", the time that was agreed with the organisation.
func (f *DecisionFile) Sign(key jws.PrivateKey, signedAt time.Time) error {
	if signer := key.Public().Multikey(); !slices.Contains(f.Policy.Accreditation, signer) {
		return errtag.Usagef("the key %s is not an accreditation key of country %s: expected one of %v", signer, f.Policy.Country,
			f.Policy.Accreditation)
	}

	iat := signedAt.Unix()
	if update := f.handedIn(); update != nil {
		if err := checkAgreedTime(update, f.Policy, signedAt); err != nil {
			return err
		}
		iat = update.Iat
	}

	for i, d := range f.Decisions {
		f.Decisions[i].Status = ""
		if !d.NeedsSignature() {
			continue
		}
		status, err := d.statement(f.heads[i], iat).Sign(key)
		if err != nil {
			return fmt.Errorf("decision %d: %w", i+1, err)
		}
		f.Decisions[i].Status = status.Compact()
	}
	return nil
}
