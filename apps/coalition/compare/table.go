package compare

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// The JWT type and the limits of a signed table.
const (
	TypTable     = "dcann-benchmark+jwt"
	MaxTableSize = 64 << 10 // bytes
	maxCount     = 1e9
	epsilon      = "ln2"
)

// Table holds the noisy counts that a coalition publishes for one period.
type Table struct {
	*Questions
	Period string
	Iat    int64   // seconds since 1970
	Counts []int64 // noisy counts, indexed by Questions.TableCellIndex; can be negative
}

type tableClaims struct {
	V         int                    `json:"v"`
	Iss       registry.ID            `json:"iss"`
	ID        string                 `json:"id"`
	Period    string                 `json:"period"`
	Iat       int64                  `json:"iat"`
	Questions registry.Digest        `json:"questions"`
	By        map[string]RangeBounds `json:"by"`
	Edges     RangeBounds            `json:"edges"`
	Epsilon   string                 `json:"epsilon"`
	Counts    jsontext.Value         `json:"counts"`
}

// Sign returns the table as a signed JWT. The signer must be one of the coalition's signing keys.
func (t *Table) Sign(signer grant.Signer) (string, error) {
	counts, err := json.Marshal(t.nest(t.Counts, t.Names()))
	if err != nil {
		return "", err
	}
	payload, err := json.Marshal(tableClaims{1, signer.ID, t.ID, t.Period, t.Iat, t.Digest, t.By, t.Edges, epsilon, counts},
		json.Deterministic(true))
	if err != nil {
		return "", err
	}

	m, err := jws.Sign(signer.Key, string(signer.ID)+"#"+signer.KeyID, TypTable, payload)
	if err != nil {
		return "", err
	}
	return m.Compact(), nil
}

// nest converts the flat counts to nested arrays, with one level for each of the named questions.
func (q *Questions) nest(counts []int64, names []string) any {
	if len(names) == 1 {
		return counts
	}
	var parts []any
	for part := range slices.Chunk(counts, len(counts)/len(q.RangeBoundsOf(names[0]))) {
		parts = append(parts, q.nest(part, names[1:]))
	}
	return parts
}

// flatten is the reverse of nest. It appends to t.Counts.
func (t *Table) flatten(text jsontext.Value, names []string) bool {
	if len(names) == 0 {
		var n int64
		err := jws.DecodeJSON(text, &n)
		t.Counts = append(t.Counts, n)
		return err == nil && n >= -maxCount && n <= maxCount
	}
	var parts []jsontext.Value
	return json.Unmarshal(text, &parts) == nil && len(parts) == len(t.RangeBoundsOf(names[0])) &&
		!slices.ContainsFunc(parts, func(part jsontext.Value) bool { return !t.flatten(part, names[1:]) })
}

var periodPattern = regexp.MustCompile(`^\d{4}(-(Q[1-4]|0[1-9]|1[0-2]))?$`)

// VerifyTable parses a signed table, and checks that it is for these questions. The table must be signed by a signing key in the
// coalition's record. The caller must already have verified that record. If the key is retired, the table must have been issued
// before the retirement. The error's kind is TooLarge, Invalid or BadSignature.
func (q *Questions) VerifyTable(signedTable string, coalition registry.ID, record *registry.Record) (*Table, error) {
	m, err := jws.Parse(jws.Normalize([]byte(strings.TrimSpace(signedTable))), MaxTableSize)
	if err != nil {
		return nil, err
	}
	if err := formatversion.CheckJSON("the table", m.Payload(), 1); err != nil {
		return nil, invalid("%v", err)
	}
	var c tableClaims
	if err := jws.DecodeJSON(m.Payload(), &c); err != nil {
		return nil, invalid("the table: %v", err)
	}

	t := &Table{Questions: q, Period: c.Period, Iat: c.Iat}
	knownFormat := m.Header().Typ == TypTable && c.V == 1 && c.Epsilon == epsilon
	sameQuestions := c.ID == q.ID && c.Questions == q.Digest
	sameRanges := slices.Equal(c.Edges, q.Edges) && maps.EqualFunc(c.By, q.By, slices.Equal)
	switch {
	case !knownFormat || c.Iat <= 0 || !periodPattern.MatchString(c.Period):
		return nil, invalid("the comparison table is malformed: expected the fields typ %s, v 1, epsilon %s, iat and a period",
			TypTable, epsilon)
	case c.Iss != coalition || !sameQuestions || !sameRanges:
		return nil, invalid("the comparison table is from another coalition, or for other questions")
	case !t.flatten(c.Counts, q.Names()):
		return nil, invalid("the comparison table's field 'counts' is invalid: expected a whole number for each of the %d cells",
			q.TableCellCount())
	}

	for _, k := range record.Keys {
		retired := k.Retired != nil && *k.Retired <= c.Iat
		if m.Header().Kid != string(coalition)+"#"+k.ID || !k.Has(registry.UseSign) || retired {
			continue
		}
		if key, err := jws.ParseMultikey(string(k.Key)); err == nil && m.Verify(key) == nil {
			return t, nil
		}
	}
	return nil, registry.Errorf(registry.BadSignature, "%s has not signed the comparison table with a valid key", coalition)
}
