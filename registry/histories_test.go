package registry

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "write testdata/histories anew")

// A history is a file in testdata/histories. Each file tests one rule with complete signed objects. If the file's name begins
// with "valid", every step is accepted.
type history struct {
	Rule           string       `json:"rule"`
	Policy         string       `json:"policy"`         // the signed policy, in force from the beginning
	ClusterVersion uint32       `json:"level,omitzero"` // the lowest cluster version at which the history applies
	Steps          []step       `json:"steps"`
	End            []finalState `json:"end,omitempty"` // the state of each record after the last step
}

// A step is one submitted operation, status statement or acceptance, with its expected result.
type step struct {
	Time       Millis `json:"time"` // registry time, ms since 1970
	Operation  string `json:"operation,omitempty"`
	Status     string `json:"status,omitempty"`
	Acceptance string `json:"acceptance,omitempty"`

	Known      bool    `json:"known,omitempty"` // the step is a duplicate, which returns the original result and changes nothing
	Error      Kind    `json:"error,omitempty"` // the step must fail with this kind of error, and change nothing
	Head       OpID    `json:"head,omitempty"`  // the head that a conflict error must name
	Country    Country `json:"country,omitempty"`
	RetryAfter int64   `json:"retryAfterMillis,omitempty"`
	Says       string  `json:"says,omitempty"` // a substring of this implementation's error message (others may word it differently)
}

// finalState is the expected state of a record after the last step.
type finalState struct {
	ID         ID        `json:"id"`
	Status     Status    `json:"status"`
	Head       OpID      `json:"head"`
	Seq        uint64    `json:"seq"`
	Version    uint64    `json:"version"` // seq of the operation that contains the current record
	Undone     []uint64  `json:"undone,omitempty"`
	FinalAt    Millis    `json:"finalAt,omitempty"`
	Held       []Digest  `json:"held,omitempty"`
	OrgStatus  OrgStatus `json:"standing,omitempty"` // organisations only
	Epoch      uint64    `json:"epoch,omitempty"`
	Accredited []Purpose `json:"accredited,omitempty"`
	Accepted   []Digest  `json:"accepted,omitempty"`
	Retired    []string  `json:"retired,omitempty"`
	Withdrawn  []Digest  `json:"withdrawn,omitempty"`
	Operations int       `json:"operations"` // the number of stored operations, including undone ones
}

// finalStateOf returns the current state of a record in the form of a history file.
func finalStateOf(reg *memRegistry, id ID) finalState {
	l := reg.Lineage(id)
	e := finalState{ID: id, Status: l.Status, Head: l.Head, Seq: l.Seq, Version: l.RecordSeq}
	e.FinalAt, _ = l.FinalAt(reg.policy.Window())
	for i, a := range reg.Operations(id) {
		if a.Undone {
			e.Undone = append(e.Undone, uint64(i))
		}
		e.Operations++
	}

	for _, d := range reg.Held(id) {
		e.Held = append(e.Held, d.Digest)
		switch a := reg.Acceptance(id, d.Digest); {
		case a == nil:
		case a.Accepted:
			e.Accepted = append(e.Accepted, d.Digest)
		default:
			e.Withdrawn = append(e.Withdrawn, d.Digest)
		}
	}

	if l.Kind == Organisation {
		a, status := reg.Accreditation(id)
		e.OrgStatus = status
		e.Epoch = a.Epoch
		e.Accredited = reg.replayOf(id).AccreditedUses()
	}
	if r := reg.InForce(id); r != nil {
		for _, k := range r.Keys {
			if k.Retired != nil {
				e.Retired = append(e.Retired, k.ID)
			}
		}
	}
	return e
}

func (st step) submitOperation(reg *memRegistry) (*Operation, Outcome, error) {
	op, err := ParseOperation([]byte(st.Operation))
	if err != nil {
		return nil, Outcome{}, err
	}
	o, err := reg.Submit(op, st.Time)
	return op, o, err
}

func (st step) submitStatement(reg *memRegistry) (Outcome, error) {
	if st.Status != "" {
		s, err := ParseStatus([]byte(st.Status))
		if err != nil {
			return Outcome{}, err
		}
		return reg.SubmitStatus(s, st.Time)
	}

	a, err := ParseAcceptance([]byte(st.Acceptance))
	if err != nil {
		return Outcome{}, err
	}
	return reg.SubmitAcceptance(a, st.Time)
}

// compare fails the test unless o and err are the step's expected result.
func (st step) compare(t testing.TB, o Outcome, err error) {
	t.Helper()
	if st.Error == "" {
		if err != nil {
			t.Errorf("got %v, want the step to be accepted", err)
		} else if o.Known != st.Known {
			t.Errorf("known %v, want %v", o.Known, st.Known)
		}
		return
	}

	wantKind(t, err, st.Error)
	if err == nil {
		return
	}
	if !strings.Contains(err.Error(), st.Says) {
		t.Errorf("got message %q, want it to contain %q", err, st.Says)
	}

	var e *Error
	if errors.As(err, &e) &&
		(e.Head != st.Head || e.Country != st.Country || e.RetryAfter != time.Duration(st.RetryAfter)*time.Millisecond) {
		t.Errorf("head %s, country %s, retry after %v, want %s, %s, %d ms",
			e.Head, e.Country, e.RetryAfter, st.Head, st.Country, st.RetryAfter)
	}

	// A Conflict step must set Head, a Misdirected step must set Country, and a Quota step must set RetryAfter. Other steps must
	// set none of these.
	if (st.Error == Conflict) != (st.Head != "") || (st.Error == Misdirected) != (st.Country != "") ||
		(st.Error == Quota) != (st.RetryAfter > 0) {
		t.Errorf("details do not fit the kind %s: head %q, country %q, retry after %d ms",
			st.Error, st.Head, st.Country, st.RetryAfter)
	}
}

// TestSampleHistoriesMatchTheirScenarios regenerates every history from its scenario, compares it with its file, and then replays
// the file.
func TestSampleHistoriesMatchTheirScenarios(t *testing.T) {
	t.Parallel()
	dir := filepath.Join("testdata", "histories")
	files := must(filepath.Glob(filepath.Join(dir, "*.json")))(t)
	made := make(map[string]bool)

	for name, play := range scenarios() {
		path := filepath.Join(dir, name+".json")
		made[path] = true
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newScene(t)
			s.file.Rule = play.rule
			play.run(s)

			for _, id := range s.ids {
				s.file.End = append(s.file.End, finalStateOf(s.reg, id))
			}

			text := must(json.Marshal(s.file, jsontext.WithIndent("  "), jsontext.EscapeForHTML(false)))(t)
			text = append(text, '\n')
			if *update && !t.Failed() {
				check(t, os.MkdirAll(dir, 0o755))
				check(t, os.WriteFile(path, text, 0o644))
			}

			old, err := os.ReadFile(path)
			if err != nil || !bytes.Equal(old, text) {
				t.Errorf("%s differs from what the scenario makes (%v): run with -update and look at the difference", path, err)
			}
			playFile(t, name, old)
		})
	}

	for _, f := range files {
		if !made[f] {
			t.Errorf("%s is made by no scenario", f)
		}
	}
}

// playFile submits the steps of a history file and checks the results. It uses nothing but the file, as another implementation
// would.
func playFile(t *testing.T, name string, text []byte) {
	var f history
	check(t, json.Unmarshal(text, &f, json.RejectUnknownMembers(true)))
	reg := newMemRegistry(must(ParsePolicy([]byte(f.Policy), nil))(t))
	refused := 0

	for i, st := range f.Steps {
		before := snapshot(reg)
		var o Outcome
		var err error
		if st.Operation != "" {
			var op *Operation
			op, o, err = st.submitOperation(reg)
			if op != nil {
				wantRoundTrip(t, op, []byte(st.Operation))
			}
		} else {
			o, err = st.submitStatement(reg)
		}

		st.compare(t, o, err)
		if t.Failed() {
			t.Fatalf("stopped at step %d", i)
		}
		if st.Error != "" {
			refused++
		}

		wantChange := st.Error == "" && !st.Known
		if changed := !reflect.DeepEqual(before, snapshot(reg)); changed != wantChange {
			t.Fatalf("step %d: state changed = %t, want %t", i, changed, wantChange)
		}
	}

	if strings.HasPrefix(name, "valid_") != (refused == 0) || strings.HasPrefix(name, "invalid_") != (refused > 0) {
		t.Errorf("%d refusals in %s, want none in a valid_ file and some in an invalid_ file", refused, name)
	}

	for _, want := range f.End {
		if got := finalStateOf(reg, want.ID); !reflect.DeepEqual(got, want) {
			t.Errorf("ends as %+v, want %+v", got, want)
		}
	}
}

// snapshot returns a copy of a registry's whole state, to detect whether a step changes it.
func snapshot(reg *memRegistry) map[ID]any {
	m := make(map[ID]any)
	for id, c := range reg.records {
		a, _ := reg.Accreditation(id)
		acceptances := make(map[Digest]AcceptanceState)
		for d, s := range c.acceptances {
			acceptances[d] = *s
		}
		m[id] = []any{c.lineage, reg.Operations(id), reg.Held(id), a, acceptances, len(c.known)}
	}
	return m
}

// wantRoundTrip checks that encoding op reproduces raw, the bytes from which it was parsed. ReplayOperation and ParseStored must
// return the same operation too.
func wantRoundTrip(t testing.TB, op *Operation, raw []byte) {
	t.Helper()
	if !bytes.Equal(op.Bytes(), raw) {
		t.Fatalf("read %q, writes %q", raw, op.Bytes())
	}

	replayed := must(ReplayOperation(raw))(t)
	stored := must(ParseStored(op.Message().Parts()))(t)
	for _, o := range []*Operation{replayed, stored} {
		if !reflect.DeepEqual(o.Content, op.Content) || o.Name != op.Name || o.Signer != op.Signer ||
			!bytes.Equal(o.RecordJSON(), op.RecordJSON()) {
			t.Fatalf("parsed as %+v, again as %+v", op, o)
		}
	}

	if !reflect.DeepEqual(replayed.Disclosures, op.Disclosures) || len(stored.Disclosures) != 0 {
		t.Fatalf("disclosures %v, replayed %v, stored %v", op.Disclosures, replayed.Disclosures, stored.Disclosures)
	}
}
