package holdercmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/coalition/compare"
)

// "dcann compare answer" accepts a number in English or continental notation, or a range A..B.
func TestCompareAnswerCommandAcceptsNumberOrRange(t *testing.T) {
	// Bucket 0 begins at -10, bucket 1 at 0, bucket 2 at 851, and bucket 3 at 2000.
	q := &compare.Questions{Edges: compare.RangeBounds{-10, 0, 851, 2000}}

	// Each input maps to its first and last bucket, or to a substring of the expected error.
	for typed, want := range map[string]string{
		"850.50":     "[1 1]",
		"850,99":     "[1 1]",
		"1.234,50":   "[2 2]",
		"2,000":      "[3 3]",
		"-0.5":       "[0 0]",
		"0.5..851.0": "[1 2]",

		"1.234.50": "expected a number",
		"850 EUR":  "without a unit",
		"-11":      "allows is -10",
		"900..1":   "lower number first",
	} {
		group, err := typedRanges(q, []string{compare.RankedQuestionName}, []string{compare.RankedQuestionName + "=" + typed})
		if got := fmt.Sprint(group, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, expected %s", typed, got, want)
		}
	}
}
