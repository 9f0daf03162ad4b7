package rollback

import (
	"slices"
	"testing"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/repair"
)

func count(entries, timeline, iat uint64) HighWaterMark {
	return HighWaterMark{merkle.Opening{Count: entries}, timeline, iat}
}

func TestHighWaterMarkCannotDecreaseWithinTimeline(t *testing.T) {
	known := count(3, 1, 100)
	for name, test := range map[string]struct {
		proved, want HighWaterMark
		refused      bool
	}{
		"the same":                {known, known, false},
		"more entries":            {count(4, 1, 101), count(4, 1, 101), false},
		"an unverified statement": {count(4, 1, 0), count(4, 1, 100), false},
		"fewer entries":           {count(2, 1, 100), known, true},
		"fewer in an earlier log": {count(2, 0, 100), known, true},
		"fewer in a later log":    {count(2, 2, 100), count(2, 2, 100), false},
		"a replayed statement":    {count(4, 1, 99), known, true},
	} {
		if got, err := known.Merge(test.proved); got != test.want || (err != nil) != test.refused {
			t.Errorf("%s: got %v, %v; want %v, refused: %t", name, got, err, test.want, test.refused)
		}
	}
}

func TestLostChangeIsDetectedAfterRestore(t *testing.T) {
	known := count(3, 1, 100)
	shorter := count(2, 2, 100)
	longer := count(4, 2, 100)
	for name, test := range map[string]struct {
		facts SubjectFacts
		want  RestoreVerdict
	}{
		"a new subject":              {SubjectFacts{Kind: Record, Proved: shorter}, Accept},
		"the same log":               {SubjectFacts{Kind: Record, Known: known, Proved: count(4, 1, 0)}, Accept},
		"a shorter policy":           {SubjectFacts{Kind: Countrywide, Known: known, Proved: shorter}, Accept},
		"a proof by hash":            {SubjectFacts{Kind: HashOnly, Known: known, Proved: longer}, Ignore},
		"an unchanged strand":        {SubjectFacts{Kind: Strand, Known: known, Proved: count(3, 2, 100)}, Accept},
		"a shorter strand":           {SubjectFacts{Kind: Strand, Known: known, Proved: shorter}, ChangeLost},
		"a strand with a replay":     {SubjectFacts{Kind: Strand, Known: known, Proved: count(4, 2, 99)}, ChangeLost},
		"a continued record":         {SubjectFacts{Kind: Record, Known: known, Proved: longer, Extends: true}, Accept},
		"a longer, different record": {SubjectFacts{Kind: Record, Known: known, Proved: longer}, NeedsRepair},
		"a provider without history": {SubjectFacts{Kind: Record, Known: known, Proved: longer, LacksHistory: true}, NeedsHistory},
	} {
		if got := JudgeAfterRestore(test.facts); got != test.want {
			t.Errorf("%s: got the verdict %d, want %d", name, got, test.want)
		}
	}
}

func mark(entries, timeline uint64) repair.Mark {
	return repair.Mark{Opening: merkle.Opening{Count: entries}, TimelineNumber: timeline}
}

func TestRequiredMarksIncludeHighWaterMarkOnlyIfNewer(t *testing.T) {
	stored := mark(3, 1)
	for name, test := range map[string]struct {
		stored *repair.Mark
		known  HighWaterMark
		want   []repair.Mark
	}{
		"only a count":                    {nil, count(2, 1, 0), []repair.Mark{mark(2, 1)}},
		"a crash before the count":        {&stored, count(2, 1, 0), []repair.Mark{stored}},
		"the same entries in a later log": {&stored, count(3, 2, 0), []repair.Mark{stored}},
		"the count is ahead":              {&stored, count(4, 1, 0), []repair.Mark{stored, mark(4, 1)}},
	} {
		if got := RequiredRepairMarks(test.stored, test.known); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestRepairMarkAppliesToLaterTimelineOrOtherCountry(t *testing.T) {
	abroad, _ := mark(3, 1).ForDestinationCountry()
	for name, test := range map[string]struct {
		mark     repair.Mark
		timeline uint64
		want     bool
	}{
		"the same log":             {mark(3, 1), 1, false},
		"a later log":              {mark(3, 1), 2, true},
		"a first log, from abroad": {abroad, 0, true},
	} {
		if got := RepairMarkApplies(test.mark, test.timeline); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
