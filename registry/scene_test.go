package registry

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// A scene runs a scenario against an in-memory registry. It records every step, so that the history can be written to testdata.
// The next operation applies to the record s.id, at the registry time s.now.
type scene struct {
	*testing.T
	reg         *memRegistry
	id          ID
	now         Millis
	ids         []ID // all records, in order of creation
	file        history
	lastRefusal *Error // the error of the last step, if any
}

// newScene returns a scene with an empty registry for the country fr.
func newScene(t *testing.T) *scene {
	p := policy(t, "fr")
	msg := must(p.Sign(key(t, "registry")))(t)
	return &scene{T: t, reg: newMemRegistry(p), now: start, file: history{Policy: msg.Compact()}}
}

// setCountry changes the country of the scene's registry. Call it before the first step.
func (s *scene) setCountry(c Country) {
	p := policy(s, c)
	s.reg = newMemRegistry(p)
	s.file.Policy = must(p.Sign(key(s, "registry")))(s).Compact()
}

// The method draft returns the content of the next operation of the scene's record, at the scene's time.
func (s *scene) draft(act Act, r *Record) Content {
	content := Content{Act: act, Country: s.reg.policy.Country, Iat: s.now.Unix(), Record: r}
	if l := s.reg.Lineage(s.id); l != nil && act != Create {
		content.ID = s.id
		content.Prev = l.Head
		content.Seq = l.Seq + 1
	}
	return content
}

// draftRecover returns the content of a recovery that undoes op. The new record is r.
func (s *scene) draftRecover(op *Operation, r *Record) Content {
	content := s.draft(Recover, r)
	content.Undo = op.Name
	return content
}

// sign returns the signed text of an operation, without validating it.
func (s *scene) sign(signer string, content Content, ds ...Disclosure) []byte {
	s.Helper()
	return s.signEdited(signer, content, "", "", ds...)
}

// signEdited is like sign, but first replaces a part of the payload.
func (s *scene) signEdited(signer string, content Content, part, by string, ds ...Disclosure) []byte {
	s.Helper()
	payload := string(must(content.encode())(s))
	if !strings.Contains(payload, part) {
		s.Fatalf("no %s in %s", part, payload)
	}
	payload = strings.Replace(payload, part, by, 1)
	msg := must(jws.Sign(key(s, signer), string(key(s, signer).multikey()), TypOperation, []byte(payload)))(s)
	return AppendOperation(nil, msg, ds)
}

// submitText submits the text of an operation, and records the step. If kind is empty, it expects success. Otherwise the error
// must have that kind and contain wantText. If known is true, the operation must be reported as a duplicate.
func (s *scene) submitText(raw []byte, known bool, kind Kind, wantText string) *Operation {
	s.Helper()
	st := step{Time: s.now, Operation: string(raw), Known: known, Error: kind, Says: wantText}
	op, o, err := st.submitOperation(s.reg)
	s.recordStep(st, o, err)
	if err == nil && !known {
		s.id = op.ID
		if op.Act == Create {
			s.ids = append(s.ids, op.ID)
		}
	}
	return op
}

// recordStep compares a step's result with the expected one, and records the step. If the step succeeded, recordStep advances the
// clock by a second.
func (s *scene) recordStep(st step, o Outcome, err error) {
	s.Helper()
	s.lastRefusal = nil
	errors.As(err, &s.lastRefusal)
	if s.lastRefusal != nil {
		st.Head = s.lastRefusal.Head
		st.Country = s.lastRefusal.Country
		st.RetryAfter = s.lastRefusal.RetryAfter.Milliseconds()
	}

	st.compare(s, o, err)
	s.file.Steps = append(s.file.Steps, st)
	if err == nil {
		s.now += 1000
	}
}

// mustApply submits an operation that must be accepted.
func (s *scene) mustApply(signer string, content Content, ds ...Disclosure) *Operation {
	s.Helper()
	op := s.submitText(s.sign(signer, content, ds...), false, "", "")
	if op == nil {
		s.FailNow()
	}
	return op
}

// wantKnown resubmits op with the disclosures ds, and expects it to be reported as a duplicate.
func (s *scene) wantKnown(op *Operation, ds ...Disclosure) {
	s.Helper()
	s.submitText(AppendOperation(nil, op.Message(), ds), true, "", "")
}

// wantRefused submits an operation that must be refused with this kind. The message must contain wantText.
func (s *scene) wantRefused(kind Kind, wantText, signer string, content Content, ds ...Disclosure) {
	s.Helper()
	s.submitText(s.sign(signer, content, ds...), false, kind, wantText)
}

// wantTextRefused submits the text of an operation that must be refused.
func (s *scene) wantTextRefused(kind Kind, wantText string, raw []byte) {
	s.Helper()
	s.submitText(raw, false, kind, wantText)
}

func (s *scene) wait(d time.Duration) { s.now = s.now.Add(d) }

// The method head returns the head of the scene's record.
func (s *scene) head() OpID { return s.reg.Lineage(s.id).Head }

// mustSetStatus submits a status statement, signed by the registry, that must be accepted.
func (s *scene) mustSetStatus(c StatusContent) {
	s.Helper()
	s.submitStatus("", "", "registry", c)
}

// submitStatus submits a status statement; kind is empty if it must be accepted.
func (s *scene) submitStatus(kind Kind, wantText, signer string, c StatusContent) {
	s.Helper()
	if c.Iat == 0 {
		c.Iat = s.now.Unix()
	}
	s.submitStatusText(kind, wantText, must(c.Sign(key(s, signer)))(s).Compact(), false)
}

// submitStatusText is like submitText, for the text of a status statement.
func (s *scene) submitStatusText(kind Kind, wantText, text string, known bool) {
	s.Helper()
	st := step{Time: s.now, Status: text, Known: known, Error: kind, Says: wantText}
	o, err := st.submitStatement(s.reg)
	s.recordStep(st, o, err)
}

// submitAcceptance signs and submits an acceptance, and returns the signed text. signer names the signing key, and keyID goes
// into the JWS header. If kind is empty, the submission must succeed.
func (s *scene) submitAcceptance(kind Kind, wantText, signer, keyID string, c AcceptanceContent) string {
	s.Helper()
	if c.Iat == 0 {
		c.Iat = s.now.Unix()
	}
	if c.Accepted == nil {
		c.Accepted = new(true)
	}

	text := must(c.Sign(key(s, signer), keyID))(s).Compact()
	s.submitAcceptanceText(kind, wantText, text, false)
	return text
}

// mustAccept submits a valid acceptance by the key sign-1, and returns its text.
func (s *scene) mustAccept(c AcceptanceContent) string {
	s.Helper()
	return s.submitAcceptance("", "", "sign-1", "sign-1", c)
}

// submitAcceptanceText is like submitText, for the text of an acceptance.
func (s *scene) submitAcceptanceText(kind Kind, wantText, text string, known bool) {
	s.Helper()
	st := step{Time: s.now, Acceptance: text, Known: known, Error: kind, Says: wantText}
	o, err := st.submitStatement(s.reg)
	s.recordStep(st, o, err)
}
