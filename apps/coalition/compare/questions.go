// Package compare implements the formats and arithmetic of a peer comparison: a coalition's questions, a member's answer, the
// signed table of noisy counts, and a member's rank within a group. Only fetch.go does I/O. Start reading at questions.go.
package compare

import (
	"crypto/sha256"
	"encoding/json/v2"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/names"
)

// The URL paths at which a coalition serves its questions and its table, on its accredited domain.
const (
	PathQuestions = "/.well-known/dcann-questions"
	PathTables    = "/.well-known/dcann-benchmarks"
)

// Limits on a coalition's questions.
const (
	MaxQuestionsSize     = 16 << 10 // bytes
	MaxGroupingQuestions = 4
	MaxRanges            = 32 // per question
	MaxCells             = 2048
	maxEdge              = 1e15 // JavaScript numbers represent integers of this size exactly
	maxTextLength        = 100  // characters per text
)

// RankedQuestionName is the name of the question on which members are ranked. The other questions only divide them into groups.
const RankedQuestionName = "value"

// RangeBounds holds the lower bounds of one question's ranges, in ascending order. The last range has no upper bound.
type RangeBounds []int64

// RangeIndex returns the index of the range that contains value, or -1 if value is below the first range.
func (e RangeBounds) RangeIndex(value int64) int {
	i, found := slices.BinarySearch(e, value)
	if found {
		return i
	}
	return i - 1
}

// FormatRanges describes the span from the range at firstIndex to the range at lastIndex, such as "18 to under 40".
func (e RangeBounds) FormatRanges(firstIndex, lastIndex int) string {
	if lastIndex == len(e)-1 {
		return fmt.Sprintf("%d or more", e[firstIndex])
	}
	return fmt.Sprintf("%d to under %d", e[firstIndex], e[lastIndex+1])
}

// Questions defines a coalition's survey: its questions, their ranges, and how often a table is published.
type Questions struct {
	V     int                          `json:"v"`
	ID    string                       `json:"id"`
	Every string                       `json:"every"` // month, quarter or year
	By    map[string]RangeBounds       `json:"by"`    // the questions that divide members into groups
	Edges RangeBounds                  `json:"edges"` // the ranges of RankedQuestionName
	Texts map[string]map[string]string `json:"texts"` // keyed by language, and then by "title" or a question's name

	Digest registry.Digest `json:"-"` // SHA-256 of the JSON that was parsed
}

// ParseQuestions parses and validates a questions file. The error's kind is TooLarge or Invalid.
func ParseQuestions(questionsJSON []byte) (*Questions, error) {
	if len(questionsJSON) > MaxQuestionsSize {
		return nil, registry.Errorf(registry.TooLarge, "the file of comparison questions has more than %d bytes", MaxQuestionsSize)
	}
	if err := formatversion.CheckJSON("the file of questions", questionsJSON, 1); err != nil {
		return nil, invalid("%v", err)
	}

	q := &Questions{}
	if err := jws.DecodeJSON(questionsJSON, q); err != nil {
		return nil, invalid("%v", err)
	}
	q.Digest = registry.DigestOf(sha256.Sum256(questionsJSON))

	if err := q.check(); err != nil {
		return nil, err
	}
	return q, q.checkTexts()
}

// CanonicalJSON encodes the questions as deterministic JSON, so that editing white space or key order does not change their digest.
func (q *Questions) CanonicalJSON() ([]byte, error) { return json.Marshal(q, json.Deterministic(true)) }

func (q *Questions) check() error {
	switch {
	case q.V != 1:
		return invalid("the format version v is %d: expected 1", q.V)
	case !registry.ValidLabel(q.ID) || len(q.ID) > 24:
		return invalid("the field 'id' is %.40q: expected 1 to 24 characters of a-z, 0-9 and -, starting with a letter", q.ID)
	case monthsOf[q.Every] == 0:
		return invalid("the field 'every' is %.20q: expected month, quarter or year", q.Every)
	case len(q.By) == 0 || len(q.By) > MaxGroupingQuestions:
		return invalid("the field 'by', which groups the members, has %d questions: expected 1 to %d", len(q.By), MaxGroupingQuestions)
	}

	for name := range q.By {
		reserved := name == RankedQuestionName || name == "questions" || name == "title"
		if !registry.ValidLabel(name) || reserved {
			return invalid("the field 'by' has the invalid question name %.40q: use only a-z, 0-9 and -; the names 'value', "+
				"'questions' and 'title' are reserved",
				name)
		}
	}

	for _, name := range q.Names() {
		e := q.RangeBoundsOf(name)
		if len(e) < 2 || len(e) > MaxRanges {
			return invalid("%s has %d edges (range boundaries): expected 2 to %d", name, len(e), MaxRanges)
		}
		for i, n := range e {
			ascending := i == 0 || n > e[i-1]
			if n < -maxEdge || n > maxEdge || !ascending {
				return invalid("the question %s has an invalid edge (range boundary), %d: "+
					"expected ascending numbers of at most 15 digits", name, n)
			}
		}
	}

	if q.TableCellCount() > MaxCells {
		return invalid("the comparison table would have %d cells: expected at most %d, "+
			"so give the questions fewer ranges",
			q.TableCellCount(), MaxCells)
	}
	return nil
}

var languagePattern = regexp.MustCompile(`^[a-z]{2,3}$`)

func (q *Questions) checkTexts() error {
	if q.Texts["en"] == nil {
		return invalid("the field 'texts' has no entry for the language 'en', which wallets use as the fallback")
	}

	want := append(q.Names(), "title")
	for language, texts := range q.Texts {
		if !languagePattern.MatchString(language) || len(texts) != len(want) {
			return invalid("the field 'texts' has the invalid entry %.20q: expected a language code such as en, "+
				"with a text for each of %s",
				language, strings.Join(want, ", "))
		}
		for _, name := range want {
			if n := utf8.RuneCountInString(texts[name]); n == 0 || n > maxTextLength {
				return invalid("texts.%s.%s has %d characters: expected 1 to %d", language, name, n, maxTextLength)
			}
			if err := names.CheckVisibleText(texts[name]); err != nil {
				return invalid("texts.%s.%s: %v", language, name, err)
			}
		}
	}
	return nil
}

// Names returns the question names in the order of a table's dimensions: the keys of By alphabetically, and then RankedQuestionName.
func (q *Questions) Names() []string {
	return append(slices.Sorted(maps.Keys(q.By)), RankedQuestionName)
}

// RangeBoundsOf returns the range bounds of the named question, or nil if there is no such question.
func (q *Questions) RangeBoundsOf(question string) RangeBounds {
	if question == RankedQuestionName {
		return q.Edges
	}
	return q.By[question]
}

func (q *Questions) TableCellCount() int {
	n := len(q.Edges)
	for _, e := range q.By {
		n *= len(e)
	}
	return n
}

// CalendarPeriod is a calendar month, quarter or year, in UTC.
type CalendarPeriod struct {
	Name       string // 2027-03, 2027-Q1 or 2027
	Start, End time.Time
}

var monthsOf = map[string]int{"month": 1, "quarter": 3, "year": 12}

// PeriodAt returns the period that contains t.
func (q *Questions) PeriodAt(t time.Time) CalendarPeriod {
	year, month, _ := t.UTC().Date()
	months := monthsOf[q.Every]
	index := (int(month) - 1) / months
	start := time.Date(year, time.Month(index*months+1), 1, 0, 0, 0, 0, time.UTC)
	name := map[int]string{1: start.Format("2006-01"), 3: fmt.Sprintf("%d-Q%d", year, index+1), 12: start.Format("2006")}[months]
	return CalendarPeriod{name, start, start.AddDate(0, months, 0)}
}

// URLOnDomain returns the address of a path on an accredited domain.
func URLOnDomain(domain, path string) string {
	return strings.TrimSuffix(grant.OffersURL(domain), grant.PathOffers) + path
}

func invalid(format string, args ...any) error {
	return registry.Errorf(registry.Invalid, format, args...)
}
