package proof

import (
	"encoding/json/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/dcann/dcann/registry"
)

// Each history in registry/testdata is submitted to the in-memory registry. Verify must then arrive at the same state
// for each record.
func TestHistories(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../testdata/histories/*.json")
	check(t, err)
	if len(files) < 10 {
		t.Fatalf("found %d histories, want at least 10", len(files))
	}

	for _, path := range files {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			text, err := os.ReadFile(path)
			check(t, err)

			var h struct {
				Policy string
				Steps  []struct {
					Time              registry.Millis
					Operation, Status string
				}
			}

			check(t, json.Unmarshal(text, &h, json.MatchCaseInsensitiveNames(true)))
			reg := emptyMemRegistry(t)
			policy, err := registry.ParsePolicy([]byte(h.Policy), nil)
			check(t, err)
			if policy.Country != "fr" {
				return // the registry has the log of one country
			}

			reg.logPolicy(policy, h.Policy)

			// Histories contain invalid steps, whose refusals are ignored here.
			for _, step := range h.Steps {
				reg.now = step.Time
				if op, err := registry.ParseOperation([]byte(step.Operation)); err == nil {
					reg.submit(op)
				} else if step.Status != "" {
					reg.submitStatusText(step.Status)
				}
			}

			reg.publish()
			for id := range reg.records {
				// Verify the whole history (from entry 0), as a verifier that knows nothing yet (nil).
				reg.compare(t, id, reg.bundle(id, 0), nil, false)
			}
		})
	}
}

// fataler is a test of package testing or rapid.
type fataler interface {
	Helper()
	Fatal(...any)
	Fatalf(string, ...any)
}

// compare verifies a bundle about a record, and compares the result with what the registry has. If skipUndoStack is
// set, it does not compare which operations can be undone.
func (reg *memRegistry) compare(t fataler, id registry.ID, b *Bundle, known Known, skipUndoStack bool) *Answer {
	b, err := ParseBundle(b.JSON())
	check(t, err)
	a, err := Verify(b, reg.trust(), known, reg.clock())
	check(t, err)
	r := a.Record(id)
	want := reg.records[id]
	if r.Status() != want.Lineage().Status {
		t.Fatalf("%s is %s, want %s", id, r.Status(), want.Lineage().Status)
	}
	if r.Status() == registry.Erased {
		return a
	}

	// The proved history must give the same head, record, accreditation and acceptances as the registry has.
	got := *r.History().Lineage()
	expected := *want.Lineage()
	got.Recent, expected.Recent = nil, nil // a verifier judges no quotas
	if skipUndoStack {
		got.Stack, expected.Stack = nil, nil
	}
	if !reflect.DeepEqual(got, expected) || !reflect.DeepEqual(r.History().InForce(), want.InForce()) {
		t.Fatalf("got lineage %+v\nwant %+v, with the same record in force", got, expected)
	}
	if acc, status := want.Accreditation(); want.Lineage().Kind == registry.Organisation {
		if got, _ := r.History().Accreditation(); got != acc || r.OrgStatus() != status {
			t.Fatalf("got status %s and accreditation %+v, want %s and %+v", r.OrgStatus(), got, status, acc)
		}
	}

	for _, s := range a.Strands {
		if state := want.Acceptance(s.Digest); s.Accepted != nil && (state == nil || *s.Accepted != *state) {
			t.Fatalf("got acceptance %+v, want %+v", s.Accepted, state)
		}
	}
	return a
}
