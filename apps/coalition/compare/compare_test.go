package compare

import (
	"bufio"
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// vectors holds the test vectors that are shared with the JavaScript client. Their results were computed with exact fractions.
type vectors struct {
	Questions  string         `json:"questions"`
	BadEdits   [][2]string    `json:"badEdits"`
	BadAnswers []string       `json:"badAnswers"`
	Counts     jsontext.Value `json:"counts"`
	Groups     []struct {
		Group        GroupFilter       `json:"group"`
		Distribution Distribution      `json:"distribution"`
		Ranks        []*PercentileRank `json:"ranks"`
	} `json:"groups"`
}

// loadVectors returns the vectors, and the table with their questions and counts.
func loadVectors(t testing.TB) (v vectors, _ *Table) {
	if err := json.Unmarshal(rogue.Must(os.ReadFile("testdata/vectors.json")), &v); err != nil {
		t.Fatal(err)
	}
	table := &Table{Questions: rogue.Must(ParseQuestions([]byte(v.Questions))), Period: "2027-Q1", Iat: 1_800_000_000}
	if !table.flatten(v.Counts, table.Names()) {
		t.Fatal("the counts are refused")
	}
	return v, table
}

// The table counts a coalition's members by age, by income, and by the value on which they are ranked. Each group's distribution
// and ranks must equal those in testdata/vectors.json.
func TestResultsMatchSharedTestVectors(t *testing.T) {
	v, table := loadVectors(t)
	for _, g := range v.Groups {
		d := table.DistributionForGroup(g.Group)
		g.Distribution.rows = d.rows
		if !reflect.DeepEqual(d, g.Distribution) {
			t.Errorf("%v: got %+v, want %+v", g.Group, d, g.Distribution)
		}
		for value, want := range g.Ranks {
			if got := d.PercentileRank(value); !reflect.DeepEqual(got, want) {
				t.Errorf("%v, value %d: got %+v, want %+v", g.Group, value, got, want)
			}
		}
	}

	// Invalid questions and answers are rejected. Each edit is a pair of old and new text.
	for _, edit := range v.BadEdits {
		if _, err := ParseQuestions([]byte(strings.ReplaceAll(v.Questions, edit[0], edit[1]))); !errors.Is(err, registry.Invalid) {
			t.Errorf("questions with %s: got %v, want Invalid", edit[1], err)
		}
	}

	for _, text := range append(v.BadAnswers, `{"questions":"DIGEST","age":1,"age":2,"income":0,"value":0}`) {
		text = strings.Replace(text, "DIGEST", string(table.Digest), 1)
		if a, err := table.ParseAnswer([]byte(text)); err == nil {
			t.Errorf("the answer %s is read as %v, want an error", text, a)
		}
	}

	// An answer holds the index of a range for each question. It survives a round trip, and selects one cell of the table.
	answer := Answer{"age": 2, "income": 1, RankedQuestionName: 4}
	const wantCell = (2*3+1)*5 + 4 // income has 3 ranges, and value has 5
	if got, err := table.ParseAnswer(table.EncodeAnswer(answer)); !reflect.DeepEqual(got, answer) || table.TableCellIndex(got) != wantCell {
		t.Errorf("round trip: got %v in cell %d, %v, want %v in cell %d", got, table.TableCellIndex(got), err, answer, wantCell)
	}

	// An answer is bound to its questions: moving one boundary of a range makes it invalid.
	other := *table.Questions
	other.Edges = append(RangeBounds{other.Edges[0] - 1}, other.Edges[1:]...)
	otherQuestions := rogue.Must(ParseQuestions(rogue.Must(other.CanonicalJSON())))
	if got, err := otherQuestions.ParseAnswer(table.EncodeAnswer(answer)); err == nil {
		t.Errorf("under other ranges, the answer is read as %v, want an error", got)
	}
}

func TestPeriodBoundariesAreInUTC(t *testing.T) {
	at := time.Date(2028, 1, 1, 0, 30, 0, 0, time.FixedZone("", 3600)) // still December in UTC

	// Each value is the period's name and its first day. All three periods end at the next midnight UTC, which is 30 minutes
	// away.
	for every, want := range map[string]string{
		"month":   "2027-12 12-01",
		"quarter": "2027-Q4 10-01",
		"year":    "2027 01-01",
	} {
		p := (&Questions{Every: every}).PeriodAt(at)
		if got := p.Name + p.Start.Format(" 01-02"); got != want || !p.End.Equal(at.Add(30*time.Minute)) {
			t.Errorf("%s: got %s until %s, want %s", every, got, p.End, want)
		}
	}
}

func TestVerifyTableRejectsAlteredAndForgedTables(t *testing.T) {
	_, table := loadVectors(t)
	key := testkit.Key()
	id := registry.NewID("xz", registry.OpIDOf([32]byte{1}))
	record := &registry.Record{Keys: []registry.Key{{ID: "sign-1", Key: key.Public().Multikey(), Use: []registry.Use{registry.UseSign}}}}
	text := rogue.Must(table.Sign(grant.Signer{ID: id, KeyID: "sign-1", Key: key}))
	if got, err := table.VerifyTable(text+"\n", id, record); err != nil || !reflect.DeepEqual(got, table) {
		t.Fatalf("VerifyTable = %+v, %v, want %+v", got, err, table)
	}

	// Each edit replaces a substring of the payload. The edited payload is then validly signed.
	payload := string(rogue.Must(jws.Parse([]byte(text), MaxTableSize)).Payload())
	for _, edit := range [][2]string{
		{`"v":1`, `"v":2`},
		{"ln2", "ln3"},                      // another noise parameter
		{"2027-Q1", "<b>"},                  // not a period
		{"[18,", "[17,"},                    // the table's ranges differ from those in the questions
		{"[[[", "[[[0,"},                    // one count too many
		{"[[[", "[[[9999999999"},            // an absurd count
		{`"questions":"`, `"questions":"A`}, // a wrong digest of the questions
		{"dcann:xz", "dcann:xy"},            // another issuer
	} {
		m := rogue.Must(jws.Sign(key, string(id)+"#sign-1", TypTable, []byte(strings.Replace(payload, edit[0], edit[1], 1))))
		if _, err := table.VerifyTable(m.Compact(), id, record); !errors.Is(err, registry.Invalid) {
			t.Errorf("a table with %s: got %v, want Invalid", edit[1], err)
		}
	}

	forged := rogue.Must(table.Sign(grant.Signer{ID: id, KeyID: "sign-1", Key: testkit.Key()}))
	if _, err := table.VerifyTable(forged, id, record); !errors.Is(err, registry.BadSignature) {
		t.Errorf("a forged table: got %v, want BadSignature", err)
	}

	record.Keys[0].Retired = new(table.Iat - 1)
	if _, err := table.VerifyTable(text, id, record); !errors.Is(err, registry.BadSignature) {
		t.Errorf("a table by a retired key: got %v, want BadSignature", err)
	}
}

func seededBits(seed byte) io.ByteReader { return bufio.NewReader(rand.NewChaCha8([32]byte{seed})) }

// chiSquare returns the χ² statistic of draws against P(k) = 2^-|k| / 3. It uses 25 bins, from k ≤ -12 to k ≥ 12.
func chiSquare(draws []int64) (sum float64) {
	var seen [25]float64
	for _, k := range draws {
		seen[min(max(k, -12), 12)+12]++
	}
	for i, n := range seen {
		expected := float64(len(draws)) * math.Exp2(-math.Abs(float64(i-12))) / 3
		if i == 0 || i == 24 {
			expected *= 2 // the outer bins include the whole tail
		}
		sum += (n - expected) * (n - expected) / expected
	}
	return sum
}

// biased is a source of coin flips that come up heads with probability 9/16.
type biased struct{ io.ByteReader }

func (b biased) ReadByte() (byte, error) {
	next := func() byte { return rogue.Must(b.ByteReader.ReadByte()) }
	fair := next()
	one := next()
	two := next()
	three := next()
	return fair | one&two&three, nil
}

// The noise that hides individual members must equal k with probability 2^-|k| / 3. A chi-square test checks that.
func TestNoiseFollowsDiscreteLaplaceDistribution(t *testing.T) {
	const limit = 51.2 // critical value for 24 degrees of freedom at p = 0.001
	draw := func(from io.ByteReader, change func(int64) int64) float64 {
		counts := make([]int64, 400_000)
		if err := AddNoise(counts, from); err != nil {
			t.Fatal(err)
		}
		for i, k := range counts {
			counts[i] = change(k)
		}
		return chiSquare(counts)
	}

	same := func(k int64) int64 { return k }
	random := rand.New(rand.NewPCG(1, 2))
	if got := draw(seededBits(1), same); got > limit {
		t.Errorf("χ² is %.1f, want at most %v", got, limit)
	}

	// The same statistic must reject distributions that are slightly wrong.
	tests := map[string]float64{
		"a biased coin":        draw(biased{seededBits(1)}, same),
		"a tail that is cut":   draw(seededBits(1), func(k int64) int64 { return min(max(k, -11), 11) }),
		"no negative counts":   draw(seededBits(1), func(k int64) int64 { return max(k, 0) }),
		"rounded real Laplace": draw(seededBits(1), func(int64) int64 { return int64(math.Round((random.ExpFloat64() - random.ExpFloat64()) / math.Ln2)) }),
	}

	for name, got := range tests {
		if got <= limit {
			t.Errorf("%s passes with χ² = %.1f, want more than %v", name, got, limit)
		}
	}
}

// The noise is the difference between the lengths of two runs of zero bits. Here the runs are 802 bits and 1 bit long.
func TestNoiseIsUnbounded(t *testing.T) {
	counts := []int64{5}
	if err := AddNoise(counts, bytes.NewReader(append(make([]byte, 100), 0b100, 0b10))); err != nil || counts[0] != 5+802-1 {
		t.Errorf("AddNoise to 5: got %d, %v, want 806", counts[0], err)
	}
	if err := AddNoise(counts, bytes.NewReader([]byte{1, 0})); err == nil {
		t.Error("AddNoise succeeded although its random bits ran out, want an error")
	}
}

// The interval from PercentileRank.Low to PercentileRank.High must contain the true ranks of all members who chose the range.
// This must hold for at least 19 of 20 noisy tables.
func TestRankIntervalContainsTrueRank(t *testing.T) {
	_, table := loadVectors(t)
	flips := seededBits(2)
	misses := 0
	const rounds = 4000
	for range rounds {
		table.Counts = slices.Repeat([]int64{2, 6, 10, 5, 2}, 12)
		if err := AddNoise(table.Counts, flips); err != nil {
			t.Fatal(err)
		}

		// Of every 25 members, 8 are below range 2 and 10 are in it. The true ranks therefore run from 8/25 (32%) to 18/25 (72%).
		if r := table.DistributionForGroup(nil).PercentileRank(2); r == nil || r.Low > 32 || r.High < 72 {
			misses++
		}
	}

	if misses == 0 || misses > rounds/20 {
		t.Errorf("%d of %d ranks miss the truth, want some, and at most 5%%", misses, rounds)
	}
}

func FuzzQuestions(f *testing.F) {
	v, _ := loadVectors(f)
	f.Add([]byte(v.Questions), rogue.Must(ParseQuestions([]byte(v.Questions))).EncodeAnswer(Answer{"age": 1}))
	f.Fuzz(func(t *testing.T, questions, answer []byte) {
		q, err := ParseQuestions(questions)
		if err != nil {
			return
		}
		if a, err := q.ParseAnswer(answer); err == nil && (q.TableCellIndex(a) < 0 || q.TableCellIndex(a) >= q.TableCellCount()) {
			t.Fatalf("the answer %v is in cell %d, want one of the %d cells", a, q.TableCellIndex(a), q.TableCellCount())
		}
	})
}
