package compare

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"strconv"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// AnswerFile is the name of the file that holds a member's answer, in the member's strand. MaxAnswerSize is its size limit in
// bytes.
const (
	AnswerFile    = "answer.json"
	MaxAnswerSize = 1024
)

// Answer maps each question's name to the index of the range that a member chose.
type Answer map[string]int

// AnswerStrandID returns the ID of the strand in which wallets store the answer to these questions.
func (q *Questions) AnswerStrandID(coalition registry.ID) string {
	return q.ID + "-" + string(coalition[len(coalition)-6:])
}

// ParseAnswer parses an answer file for these questions. The error's kind is Invalid, and its message never quotes the answer.
func (q *Questions) ParseAnswer(answerJSON []byte) (Answer, error) {
	var members map[string]jsontext.Value
	var digest registry.Digest
	if len(answerJSON) > MaxAnswerSize || jws.DecodeJSON(bytes.TrimPrefix(answerJSON, []byte("\ufeff")), &members) != nil {
		return nil, invalid("the comparison answer is not a JSON object of at most %d bytes", MaxAnswerSize)
	}
	if json.Unmarshal(members["questions"], &digest) != nil || digest != q.Digest || len(members) != len(q.By)+2 {
		return nil, invalid("the comparison answer does not match the questions of %s", q.ID)
	}

	a := Answer{}
	for _, name := range q.Names() {
		i, err := strconv.Atoi(string(members[name]))
		a[name] = i
		if err != nil || i < 0 || i >= len(q.RangeBoundsOf(name)) {
			return nil, invalid("invalid answer to the question %s: expected the index of a range that the question offers, 0 to %d",
				name, len(q.RangeBoundsOf(name))-1)
		}
	}
	return a, nil
}

// EncodeAnswer returns the contents of AnswerFile for a.
func (q *Questions) EncodeAnswer(a Answer) []byte {
	text := []byte(`{"questions":"` + q.Digest + `"`) // a digest needs no escapes
	for _, name := range q.Names() {
		text = append(text, `,"`+name+`":`+strconv.Itoa(a[name])...)
	}
	return append(text, '}')
}

// TableCellIndex returns the index of an answer's cell in Table.Counts.
func (q *Questions) TableCellIndex(a Answer) (cell int) {
	for _, name := range q.Names() {
		cell = cell*len(q.RangeBoundsOf(name)) + a[name]
	}
	return cell
}

// IsAnswerStrandID reports whether AnswerStrandID could have returned id for this coalition, with any questions.
func IsAnswerStrandID(id string, coalition registry.ID) bool {
	return strings.HasSuffix(id, new(Questions).AnswerStrandID(coalition))
}
