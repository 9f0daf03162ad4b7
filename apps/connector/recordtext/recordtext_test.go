package recordtext

import (
	"encoding/csv"
	"encoding/json/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/resolver/company"
)

// hostileRecord has spreadsheet formulas, terminal control characters, and members that imitate the output's own metadata.
const hostileRecord = `{"id":"1","orderDate":"2026-03-14","seller":"=1+1","name":"a;@b\u001b[2J` + "\u009b\u202e" + `\nÄ",` +
	`"orderQuantity":1,"price":"-12.50","priceCurrency":"EUR","signer":"x","source":"x","dcann_signer":"x"}`

var hostileFile = &company.RecordFile{Name: "purchase/2026-03.amazon.ndjson", Source: "amazon", Records: [][]byte{[]byte(hostileRecord)}}

// The record is nested under "record", so its own members "source" and "signer" cannot be mistaken for the line's metadata.
func TestNDJSONNestsRecordAndEscapesControlCharacters(t *testing.T) {
	var out strings.Builder
	if err := NewNDJSONWriter(&out)(hostileFile); err != nil {
		t.Fatal(err)
	}
	var got, record map[string]any
	_ = json.Unmarshal([]byte(out.String()), &got)
	_ = json.Unmarshal([]byte(hostileRecord), &record)
	want := map[string]any{"record": record, "source": "amazon", "file": hostileFile.Name, "signature": "none"}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if strings.ContainsAny(out.String(), "\x1b\u009b\u202e") {
		t.Errorf("got %q, want all control characters escaped", &out)
	}
}

// The CSV has the columns of the record's shape (its schema), and then the metadata. A formula is prefixed with an apostrophe,
// but a negative amount stays a number.
func TestCSVEscapesFormulasButNotAmounts(t *testing.T) {
	var out strings.Builder
	purchase, _ := shape.Find("purchase")
	if err := NewCSVWriter(&out, purchase, false)(hostileFile); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
	want := [][]string{
		{"id", "orderDate", "seller", "name", "orderQuantity", "price", "priceCurrency", "orderNumber", "productID",
			"dcann_source", "dcann_signature", "dcann_signer", "dcann_reason"},
		{"1", "2026-03-14", "'=1+1", `a;'@b\u001b[2J\u009b\u202e\u000aÄ`, "1", "-12.50", "EUR", "", "", "amazon", "none", "", ""},
	}
	if err != nil || !reflect.DeepEqual(rows, want) {
		t.Errorf("got the rows %q, %v, want %q", rows, err, want)
	}

	// A nested member gets a column with a dotted name.
	transaction, _ := shape.Find("transaction")
	columns := columnsOf(transaction)
	i := slices.Index(columns, "transactionAmount.amount")
	if cells := cellsOf([]byte(`{"transactionAmount":{"amount":"-3.20"}}`), columns); i != 2 || cells[i] != "-3.20" {
		t.Errorf("nested amount: got the cells %q for the columns %q, want -3.20 in the third", cells, columns)
	}
}
