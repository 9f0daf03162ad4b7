package follow

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/dcann/dcann/registry/merkle"
)

func subject(i int) merkle.Key { return merkle.RecordKey(strconv.Itoa(i)) }

func newLeaf(t *testing.T, typ merkle.LeafType, i int) merkle.Leaf {
	leaf, err := merkle.NewLeaf(typ, subject(i), 0, 0, [32]byte{})
	if err != nil {
		t.Fatal(err)
	}
	return leaf
}

func rangeOf(t *testing.T, leaves []merkle.Leaf, from, to int64) VerifiedRange {
	start, _ := merkle.Log{}.Append(leaves[:from]...)
	end, _ := merkle.Log{}.Append(leaves[:to]...)
	r, err := VerifyRange(start, leaves[from:to], to, end.Root())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// The table grows at both ends, overflows, and receives ranges with gaps. Its verdicts must always match a linear scan of the
// leaves.
func TestTableAgreesWithLinearScan(t *testing.T) {
	const capacity, subjects = 40, 100
	random := rand.New(rand.NewPCG(1, 2))
	var leaves []merkle.Leaf
	for range 500 {
		types := append(slices.Repeat([]merkle.LeafType{merkle.TypeUpdate}, 100), merkle.TypePolicy, merkle.TypeCredentialRevoked)
		leaves = append(leaves, newLeaf(t, types[random.IntN(len(types))], random.IntN(subjects)))
	}

	table := NewLastChangeTable(capacity)
	seen := map[ChangeStatus]bool{}
	for span := table.SummarizeChanges(); span.To < 480; {
		switch step := random.Int64N(20); {
		case step == 0:
			table.AddRange(rangeOf(t, leaves, span.To+3, span.To+5))
		case step < 5:
			table.AddRange(rangeOf(t, leaves, max(0, span.From-step), span.From))
		default:
			table.AddRange(rangeOf(t, leaves, span.To, span.To+step/2))
		}
		span = table.SummarizeChanges()
		if len(table.changes) > capacity {
			t.Fatalf("the table has %d subjects, want at most %d", len(table.changes), capacity)
		}

		for i := range subjects {
			provedAt := max(0, span.To+2-random.Int64N(2*capacity))
			since := leaves[min(provedAt, span.To):span.To]
			changed := slices.Contains(since, newLeaf(t, merkle.TypeUpdate, i))
			barred := slices.ContainsFunc(since, func(l merkle.Leaf) bool { return l.Type() != merkle.TypeUpdate })
			covered := span.From <= provedAt && provedAt <= span.To

			if keys, kept := table.ChangedSubjects(provedAt, max(provedAt, span.To)); kept != covered ||
				kept && slices.Contains(keys, ShortKeyOf(subject(i))) != changed {
				t.Fatalf("subject %d at %d in %+v: got the keys %x, %t; changed: %t", i, provedAt, span, keys, kept, changed)
			}

			got := ChangeStatusSince(table.SummarizeChanges(subject(i)), provedAt)
			seen[got] = true
			if (got == Unchanged) != (covered && !changed && !barred) || covered && (got == Changed) != changed {
				t.Fatalf("subject %d at %d in %+v: got verdict %d; changed: %t, barred: %t", i, provedAt, span, got, changed, barred)
			}
		}
	}
	if len(seen) != 4 {
		t.Errorf("got only the verdicts %v", seen)
	}
}
