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
func TestProofsMatchRegistryStateForSampleHistories(t *testing.T) {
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
				return // memRegistry only simulates the country fr
			}

			reg.logPolicy(policy, h.Policy)

			// Histories also contain invalid steps, so errors are ignored.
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
				// Verify the whole history, without earlier results.
				reg.compare(t, id, reg.bundle(id, 0), nil, false)
			}
		})
	}
}

// fataler is the part of testing.TB that *rapid.T also implements.
type fataler interface {
	Helper()
	Fatal(...any)
	Fatalf(string, ...any)
}

// compare verifies a record's bundle, and compares the result with the registry's own state. If skipUndoStack is set, it does not
// compare which operations can be undone.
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

	// The verified history must yield the same head, record, accreditation and acceptances as the registry's state.
	got := *r.History().Lineage()
	expected := *want.Lineage()
	got.Recent, expected.Recent = nil, nil // Verify does not track quotas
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
