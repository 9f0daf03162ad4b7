package recorddiff

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// passport returns the facts of a passport with one strand, after edits.
func passport(edits ...func(*wire.Record)) Facts {
	r := &wire.Record{Status: registry.Active, Head: "h", Proof: &wire.Proof{Origin: "a.example/xa"},
		Record:  []byte(`{"keys":[{"id":"g","key":"z1","use":["grant"]}]}`),
		Strands: []wire.Strand{{ID: "s", Provider: "p", Endpoint: []string{"https://a/"}}}}
	for _, edit := range edits {
		edit(r)
	}
	return FactsOfRecord(r)
}

func withheld(why registry.Withheld) func(*wire.Record) {
	return func(r *wire.Record) {
		r.Strands[0].Endpoint = nil
		r.Strands[0].Withheld = why
	}
}

// Compare reports the differences between successive lookup results for a passport. An unreachable provider is not a change. A
// new operation is itself reported only if there is no other visible change.
func TestDifferencesBetweenLookupResultsAreReported(t *testing.T) {
	refused := func(kind registry.Kind) Facts { return FactsOfLookupError(&registry.Error{Kind: kind, Country: "xb"}) }
	operation := func(r *wire.Record) { r.Seq, r.Head = 1, "i" }
	moved := func(r *wire.Record) { r.Strands[0].Endpoint[0] = "https://b/" }
	noStrand := func(r *wire.Record) { r.Strands = nil }
	usual := passport()
	unreachable := passport(withheld(registry.CountryUnreachable))
	for name, tt := range map[string]struct {
		answers []Facts
		want    string // one [list of changes] for each result after the first
	}{
		"a later proof": {
			answers: []Facts{usual, passport(func(r *wire.Record) {
				r.Proof.Origin = "a.example/xa/2"
				r.Proof.Size = 9
			})},
			want: "[]",
		},
		"the vault moves": {
			answers: []Facts{usual, passport(moved), passport(moved)},
			want:    "[strand s: https://a/ -> https://b/][]",
		},
		"the provider withdraws": {
			answers: []Facts{usual, passport(withheld(registry.Withdrawn))},
			want:    "[strand s: https://a/ -> withheld (withdrawn)]",
		},
		"the provider's country is unreachable": {
			answers: []Facts{usual, unreachable, usual, unreachable, passport(moved)},
			want:    "[][][][strand s: https://a/ -> https://b/]",
		},
		"unreachable at first": {
			answers: []Facts{unreachable, unreachable, usual, passport(moved)},
			want:    "[][][strand s: https://a/ -> https://b/]",
		},
		"a new strand, unseen": {
			answers: []Facts{passport(noStrand), unreachable, usual},
			want:    "[strand-provider s is new: p][strand s is new: https://a/]",
		},
		"a strand goes": {
			answers: []Facts{usual, passport(noStrand, operation)},
			want:    "[strand s is gone: it was https://a/ strand-provider s is gone: it was p]",
		},
		"a recovery undoes a deactivation, and removes a key": {
			answers: []Facts{usual, passport(func(r *wire.Record) { r.Status = registry.Deactivated }),
				passport(operation, func(r *wire.Record) { r.Record = []byte(`{}`) })},
			want: "[status: active -> deactivated][key g is gone: it was z1 [grant] status: deactivated -> active]",
		},
		"a private change": {
			answers: []Facts{usual, passport(operation)},
			want:    "[operation: 0 (h) -> 1 (i)]",
		},
		"a key is retired": {
			answers: []Facts{usual, passport(operation, func(r *wire.Record) {
				r.Record = []byte(`{"keys":[{"id":"g","key":"z1","use":["grant"],"retired":5}]}`)
			})},
			want: "[key g: z1 [grant] -> z1 [grant] retired]",
		},
		"the passport moves": {
			answers: []Facts{usual, refused(registry.InTransit), passport(func(r *wire.Record) {
				r.Proof.Origin = "b.example/xb"
			})},
			want: "[moving-to is new: xb status: active -> moved][country: xa -> xb moving-to is gone: it was xb status: moved -> active]",
		},
		"the country is suspended": {
			answers: []Facts{usual, refused(registry.Suspended), usual},
			want:    "[status: active -> country-suspended][status: country-suspended -> active]",
		},
		"the country is untrusted": {
			answers: []Facts{usual, refused(registry.Misdirected)},
			want:    "[status: active -> country-untrusted]",
		},
		"deactivated, then erased": {
			answers: []Facts{usual, FactsOfRecord(&wire.Record{Status: registry.Deactivated}), FactsOfRecord(&wire.Record{Status: registry.Erased})},
			want:    "[status: active -> deactivated][status: deactivated -> erased]",
		},
	} {
		var last Facts
		var got strings.Builder
		for _, now := range tt.answers {
			var changes []Change
			changes, last = Compare(last, now)
			fmt.Fprint(&got, changes)
		}
		if got.String() != "[]"+tt.want {
			t.Errorf("%s: %s: expected []%s", name, &got, tt.want)
		}
		if last.Status() == string(registry.Erased) && len(last) != 1 {
			t.Errorf("%s: %v is kept of an erased passport", name, last)
		}
	}
}

// A failed or stale lookup says nothing about a passport, so "dcann watch" must not report it as a change.
func TestOutageIsNotReportedAsChange(t *testing.T) {
	for _, kind := range []registry.Kind{registry.Unavailable, registry.Stale, registry.Unverifiable, registry.Internal, registry.Quota} {
		if facts := FactsOfLookupError(&registry.Error{Kind: kind}); facts != nil {
			t.Errorf("%s: %v: expected no facts", kind, facts)
		}
	}
	if facts := passport(func(r *wire.Record) { r.Proof.Stale = true }); facts != nil {
		t.Errorf("a stale answer: %v: expected no facts", facts)
	}
}

func TestChangeIsReportedAgainAfterFailedDelivery(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "state")

	// The function run stores a status with ReportAndSave. It returns, as text, the isFirst flag and the changes that
	// ReportAndSave passes to its callback. That callback returns the given error.
	run := func(status string, failure error) (reported string) {
		s, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		err = s.ReportAndSave([]Observation{{ID: "id", Facts: Facts{"status": status}}}, func(_ int, first bool, changes []Change) error {
			reported = fmt.Sprint(first, changes)
			return failure
		})
		if !errors.Is(err, failure) {
			t.Fatal(err)
		}
		return reported
	}
	for _, step := range []struct {
		name, status string
		failure      error
		want         string
	}{
		{name: "first answer", status: "a", want: "true []"},
		{name: "no change", status: "a", want: "false []"},
		{name: "delivery fails", status: "b", failure: errors.New("broken pipe"), want: "false [status: a -> b]"},
		{name: "delivery is repeated", status: "b", want: "false [status: a -> b]"},
		{name: "already delivered", status: "b", want: "false []"},
	} {
		if got := run(step.status, step.failure); got != step.want {
			t.Errorf("%s: reported %q: expected %q", step.name, got, step.want)
		}
	}
}

func TestOpenRejectsLockedFileOrNewerFormat(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state")
	s, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(path); err == nil || !strings.Contains(err.Error(), "another dcann") {
		t.Errorf("opened twice: %v: expected an error that names another dcann", err)
	}
	err = s.db.Update(func(tx *bolt.Tx) error { return tx.Bucket(bucket).Put(versionKey, []byte("2")) })
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(path); err == nil || !strings.Contains(err.Error(), "newer release") {
		t.Errorf("version 2: %v: expected an error that names a newer release", err)
	}
}
