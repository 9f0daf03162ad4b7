package table

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
)

// expand replaces "$A" and "$B" with two identifiers, and "$D" with a digest.
var expand = strings.NewReplacer(
	"$A", string(registry.NewID("xz", registry.OpIDOf([32]byte{1}))),
	"$B", string(registry.NewID("xz", registry.OpIDOf([32]byte{2}))),
	"$D", "-"+strings.Repeat("A", 42),
).Replace

// readKeys returns the line and the key of each row, as "2:$A 3:$B". columnFlag is the value of --column.
func readKeys(text, columnFlag string) (string, error) {
	t, err := Open(strings.NewReader(expand(text)), IdentifierColumn(columnFlag))
	var all []string
	for err == nil {
		var row Row
		if row, err = t.NextRow(); err == nil {
			all = append(all, fmt.Sprintf("%d:%s", row.Line, row.Cell(t.Key)))
		}
	}
	if err == io.EOF {
		err = nil
	}
	return strings.Join(all, " "), err
}

// Open detects the separator, skips titles and headers, and finds the column of identifiers. The "want" field lists line:key for
// each row.
func TestOpenFindsKeyColumnInEachLayout(t *testing.T) {
	tests := map[string]struct{ text, columnFlag, want string }{
		"empty":                       {text: "", want: ""},
		"blank":                       {text: "\ufeff\r\n \r\n", want: ""},
		"only a header":               {text: "customer,passport\n", want: ""},
		"a list":                      {text: "$A\n\n$B", want: "1:$A 3:$B"},
		"a list in quotes":            {text: "\"passport\"\n\"$A\"\n", want: "2:$A"},
		"a list with wrong lines":     {text: "x\na, b\n$A\n$B y\n$B\n", want: "1:x 2:a, b 3:$A 4:$B y 5:$B"},
		"a list with a header":        {text: "Our passports\n\nPassport\n$A\n", want: "4:$A"},
		"a list headed id":            {text: "ID\n$A\n", want: "2:$A"},
		"a list with a chosen header": {text: "Kunde\n$A\n", columnFlag: "kunde", want: "2:$A"},
		"a cut identifier is a row":   {text: "did:dcann:xz:b\n$A\n", want: "1:did:dcann:xz:b 2:$A"},
		"commas":                      {text: "n,name,passport\n1,\"Doe, J\",$A\n2,Roe,$B\n", want: "2:$A 3:$B"},
		"semicolons, decimal commas":  {text: "sum;who\r\n1,5;$A\r\n2,5;$B\r\n", want: "2:$A 3:$B"},
		"tabs, and CR":                {text: "name\tdid\rDoe, J\t$A\r", want: "2:$A"},
		"bars":                        {text: "a|b\n$A|x\n", want: "2:$A"},
		"spaces":                      {text: "$A   $D\n$B $D\n", want: "1:$A 2:$B"},
		"the hint for Excel":          {text: "sep=^\r\na^b\r\nx^$A\r\n", want: "3:$A"},
		"all in quotes":               {text: `"a";"b"` + "\n" + `"x ""y"";z"; "$A" `, want: "2:$A"},
		"spaces around quotes":        {text: "a, b, c\n1, \"Doe, J\", $A\n2,x,\"$B\" \n", want: "2:$A 3:$B"},
		"joined files":                {text: "\ufeff\"$A\",x\n\ufeff\n\ufeff\"$B\",y\n", want: "1:$A 3:$B"},
		"a list with a stray quote":   {text: "\"x\n$A\n$B\"\n", want: `1:"x 2:$A 3:$B"`},
		"quotes in a cell":            {text: "a,b\nJoe \"Big\" Doe,$A\n5\" disk,$B\n", want: "2:$A 3:$B"},
		"lines in a cell":             {text: "a,b\n\"x\n\ny\",$A\nz,$B\n", want: "2:$A 5:$B"},
		"an identifier in a note":     {text: "a,b\n$A,\"was:\n$B\nsee, $B\"\n", want: "2:$A"},
		"a title":                     {text: "Passport list;;\nmade;today;\n;;\nwho;name;city\n$A;x;y\n;;\n", want: "5:$A"},
		"a title and no header":       {text: "Customers,\n1,$A\n", want: "2:$A"},
		"an identifier in the title":  {text: "Vault,$B,\nn,name,passport\n1,x,$A\n", want: "3:$A"},
		"first rows without one":      {text: ",name,who\n1,x,\n2,y,no passport\n3,z,$A\n", want: "2: 3:no passport 4:$A"},
		"the same without a header":   {text: "1,x,n/a\n2,y,$A\n", want: "1:n/a 2:$A"},
		"none, but a name":            {text: "n,Passport ID\n1,\n", want: "2:"},
		"content before a name":       {text: "passport,key\nC01X00T47,$A\n", want: "2:$A"},
		"two, one with a name":        {text: "provider,customerPassport\n$B,$A\n", want: "2:$A"},
		"chosen by name":              {text: "List,\nbuyer,seller\n$A,$B\n", columnFlag: " Seller", want: "3:$B"},
		"chosen by number":            {text: "buyer,seller\n$A,$B\n", columnFlag: "2", want: "2:$B"},
		"chosen by letter":            {text: "$A,$B\n", columnFlag: "b", want: "1:$B"},
		"a row that names the column": {text: "name,who\nAnn,no passport\nBob,$A\n", want: "2:no passport 3:$A"},
		"a damaged identifier":        {text: "did_" + strings.Repeat("b", 60) + "\n$A\n", want: "1:did_" + strings.Repeat("b", 60) + " 2:$A"},
		"text after quotes":           {text: "a,b\n1,$A\n\"Berg, Anna\" jr,$B\n3,$A\n", want: "2:$A 3:$B 4:$A"},
		"0xA0 alone in a cell":        {text: "a;b\nx;$A\ny;\xa0 \xa0\n\xa0;\xa0\n", want: "2:$A 3:"},
		"0xA0 before text":            {text: "a;b\nx;$A\ny;\xa0\xfc\n", want: "2:$A 3:\xa0\xfc"},
		"0xA0 after a header":         {text: "buyer;seller\xa0\n$A;$B\n", columnFlag: "seller", want: "2:$B"},
		"0xA0 in a UTF-8 letter":      {text: "a;identità\n$A;$B\n", columnFlag: "identità", want: "2:$B"},
		"short and long rows":         {text: "a,passport\nx\ny,$A,z\n", want: "2: 3:$A"},
	}
	for name, tt := range tests {
		if got, err := readKeys(tt.text, tt.columnFlag); got != expand(tt.want) || err != nil {
			t.Errorf("%s: got %s, %v, want %s", name, got, err, tt.want)
		}
	}
}

func TestLiteralQuotesInCellDoNotAffectOtherCells(t *testing.T) {
	for typed, want := range map[string]string{
		`"Big" Joe`:          `"Big" Joe`,
		`"Berg, Anna" jr`:    `"Berg, Anna" jr`,
		`"Berg, Anna" `:      `Berg, Anna`,
		` "Berg, ""A"""`:     `Berg, "A"`,
		`"Joe "Big" Miller"`: `"Joe "Big" Miller"`,
		`5" disk`:            `5" disk`,
	} {
		text := expand("name,passport,note,city\n" + typed + ",$A,\"a,\"\" \nb\", Ulm\n")
		row, err := must(Open(strings.NewReader(text), IdentifierColumn(""))).NextRow()
		if want := []string{want, expand("$A"), "a,\" \nb", " Ulm"}; !slices.Equal(row.Cells, want) || err != nil {
			t.Errorf("%s: got %q, %v, want %q", typed, row.Cells, err, want)
		}
	}
}

func TestErrorForBadTableIncludesCause(t *testing.T) {
	tests := map[string]struct{ text, columnFlag, want string }{
		"a workbook":          {text: "PK\x03\x04\x14\x00", want: "save a workbook as CSV"},
		"not UTF-8":           {text: "K\xe4ufer,b\n$A,$B\n", columnFlag: "Käufer", want: "the header is not UTF-8"},
		"joined cells":        {text: "a,b,c\n$A,\"x,5\" disk\n$B,y,z\n", want: "line 2: a cell begins with a quote"},
		"a joined identifier": {text: "a,b\n1,$A\n\"x,$B,5\" disk,y\n", want: "line 3: a cell begins with a quote"},
		"open, then quoted":   {text: "a,b,c\n$A,\"x,\"y\"\n$B,y,z\n", want: "line 2: a cell begins with a quote"},
		"open, then bare":     {text: "a,b\n$A,\"x\n5\" disk,$B\n", want: "line 2: a cell begins with a quote"},
		"bare, then open":     {text: "a,b,c\n$A,5\" disk,\"x\n$B,y,z\n", want: "line 2: a cell begins with a quote"},
		"open, above no key":  {text: "a,b\n$A,\"x\n,y\n", want: "line 2: a cell begins with a quote"},
		"endless line ends":   {text: "a,b\n1,$A\n\"" + strings.Repeat("\n", maxRow), want: "line 3: the row has more than"},
		"two columns":         {text: "buyer,seller\n$A,$B\n", want: "the candidates are 1 (buyer), 2 (seller). Choose one with --column"},
		"id names no column":  {text: "provider id,customer\n$A,$B\n", want: "cannot tell which column"},
		"no column":           {text: "a,b\n1,2\n", want: "no column has identifiers up to line 2"},
		"an unknown name":     {text: "a,who\n1,$A\n", columnFlag: "whom", want: "expected one of 1 (a), 2 (who)"},
		"too far right":       {text: "a,who\n1,$A\n", columnFlag: "3", want: "there is no such column"},
		"a name twice":        {text: "who,who\n$A,$B\n", columnFlag: "who", want: "several columns have this name"},
		"an open quote":       {text: "a,b\n1,$A\n\"x,$B\n3,$A\n", want: `line 3: a cell begins with a quote (") but does not end with one`},
		"in the first row":    {text: "a,b\n\"x,$B\n3,$A\n", want: "line 2: a cell begins with a quote"},
		"two stray quotes":    {text: "a,b\n1,$A\n\"x,$B\n\"y,$A\n", want: "line 3: a cell begins with a quote"},
		"joined rows":         {text: "a,b\n\"x,$A\ny,$B\nz\",$A\n", want: "lines 2 to 4 look like separate rows"},
		"ditto marks":         {text: "a;b\n$A;x\n$A;\"\n$B;\"\n", want: "lines 3 to 4 look like"},
		"joined keys":         {text: "a,b\n1,$A\n2,$A\n3,\"$A\n4,$B\"\n", want: "lines 4 to 5 look like"},
		"a joined header":     {text: "did,\"name\n$A,x\"\n$B,y\n", want: "lines 1 to 2 look like"},
		"an endless cell":     {text: "a,b\n1,$A\n\"" + strings.Repeat(strings.Repeat("x", 999)+"\n", 1100) + "\",$B\n", want: "line 3: the row"},
		"an endless line":     {text: "a,b\n1,$A\n" + strings.Repeat("x", maxRow+1), want: "line 3: the row has more than"},
	}
	for name, tt := range tests {
		if _, err := readKeys(tt.text, tt.columnFlag); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %s", name, err, tt.want)
		}
	}
}

// Open detects the layout from the first sampleBytes. This table is longer, and each row has 4,000 bytes on two lines.
func TestTableLargerThanDetectionSampleIsFullyRead(t *testing.T) {
	const rows = sampleBytes/4000 + 5
	got, err := readKeys("a,b\n"+strings.Repeat(`"`+strings.Repeat("x", 4000)+"\n\",$A\n", rows), "")
	if strings.Count(got, expand("$A")) != rows || !strings.HasSuffix(got, expand(fmt.Sprintf(" %d:$A", 2*rows))) || err != nil {
		t.Errorf("got %s, %v, want %d rows of two lines", got, err, rows)
	}
}

// Cells keep their original bytes, so IsUTF8 may be true only if the sample shows that the file is UTF-8.
func TestTableIsUTF8OnlyIfSampleProvesIt(t *testing.T) {
	ascii := expand("$A," + strings.Repeat("x", 4000) + "\n")
	long := strings.Repeat(ascii, sampleBytes/4000+1)
	for name, tt := range map[string]struct {
		text string
		want bool
	}{
		"short ASCII":            {ascii, true},
		"Windows-1252":           {ascii + "x,M\xfcller\n", false},
		"Windows-1252, late":     {long + "x,M\xfcller\n", false},
		"UTF-8, long":            {"x,Müller\n" + long, true},
		"a mark, and long ASCII": {BOM + long, true},
		"UTF-16":                 {"\xff\xfe\xfc\x00", true},
	} {
		if got := must(Open(strings.NewReader(tt.text), IdentifierColumn(""))).IsUTF8; got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}

func TestUnquoteCellReplacesInvalidUTF8(t *testing.T) {
	if got, want := UnquoteCell(` "'caf`+"\xe9\""), "caf\uFFFD"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The strand column is chosen by the flag, or else by its digests, or else by its header. The "want" field is the column's
// 0-based index, or -1 for none.
func TestFindColumnLocatesStrandColumn(t *testing.T) {
	tests := []struct {
		text, columnFlag string
		want             int
	}{
		{text: "$A,$D\n", want: 1},
		{text: "strand,did,x\npurchases,$A,'$D\n", want: 2},
		{text: "did,Strand name\n$A,purchases\n", want: 1},
		{text: "did,name,what\n$A,Ann,purchases\n", columnFlag: "what", want: 2},
		{text: "did,name\n$A,Ann\n", want: -1},
	}
	for _, tt := range tests {
		table, err := Open(strings.NewReader(expand(tt.text)), IdentifierColumn(""))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := table.FindColumn(StrandColumn(tt.columnFlag)); got != tt.want || err != nil {
			t.Errorf("%q: column %d, %v, want %d", tt.text, got, err, tt.want)
		}
	}
}

// A cell that a spreadsheet would run as a formula gets an apostrophe. A plain number such as "-1,5" does not.
func TestWriterEscapesFormulas(t *testing.T) {
	var out bytes.Buffer

	// The input's own column "status" is dropped. The added column "status" is written after the columns "=a" and "b".
	w := NewWriter(&out, ";", []string{"=a", "status", "b"}, []string{"status"})
	_ = w.WriteHeader()
	for _, cells := range [][]string{{"=1+1", "old", " @x"}, {"-1,5"}, {"+49 30", "", "-2+3", "a;b"}, {"\t=x", "", "＝1"}} {
		_ = w.Write(cells, []string{"-new"})
	}
	const want = "'=a;b;status\n'=1+1;' @x;'-new\n-1,5;;'-new\n'+49 30;'-2+3;'-new;\"a;b\"\n'\t'=x;'＝1;'-new\n"
	if err := w.Flush(); out.String() != want || err != nil {
		t.Errorf("wrote %q, %v, want %q", &out, err, want)
	}
}

// FuzzTable checks that the rows of any table have increasing line numbers, and that encoding/csv can read back what Writer
// writes.
func FuzzTable(f *testing.F) {
	for _, seed := range []string{"$A\n", "t;;\na;passport\n\"x\n\"\"y\";$A\n", "sep=|\n$A|\"a\" b", "1\t$A\r=2\t$B", "$A $D", "0\n;+"} {
		f.Add(expand(seed), "")
	}
	f.Add(expand("a,b\n$A,$B"), "b")
	f.Fuzz(func(t *testing.T, text, columnFlag string) {
		table, err := Open(strings.NewReader(text), IdentifierColumn(columnFlag))
		if err != nil {
			return
		}

		_, _ = table.FindColumn(StrandColumn(columnFlag))
		names := table.ColumnNames("passport")
		for line := 0; ; {
			row, err := table.NextRow()
			if err != nil {
				return
			}
			if row.Line <= line {
				t.Fatalf("got line %d after line %d, want rising numbers", row.Line, line)
			}

			line = row.Line
			var out bytes.Buffer
			w := NewWriter(&out, table.Separator(), make([]string, len(names)), []string{"added"})
			if err := w.Write(row.Cells, []string{"here"}); err != nil {
				t.Fatalf("Write(%q): %v", row.Cells, err)
			}
			if err := w.Flush(); err != nil {
				t.Fatalf("Flush: %v", err)
			}

			r := csv.NewReader(&out)
			r.Comma = w.csv.Comma
			back, err := r.Read()
			if err != nil || back[len(names)] != "here" {
				t.Fatalf("%q came back as %q, %v", row.Cells, back, err)
			}

			back = slices.Delete(back, len(names), len(names)+1)
			for i, cell := range row.Cells {
				if !onlyAddsApostrophes(cell, back[i]) || strings.HasPrefix(back[i], "=") {
					t.Fatalf("%q came back as %q", cell, back[i])
				}
			}
		}
	})
}

// onlyAddsApostrophes reports whether written equals cell, apart from apostrophes inserted where a spreadsheet may start a cell.
func onlyAddsApostrophes(cell, written string) bool {
	mayAdd := true
	for _, b := range []byte(written) {
		if cell != "" && cell[0] == b {
			cell = cell[1:]
		} else if b != '\'' || !mayAdd {
			return false
		}
		mayAdd = strings.IndexByte(",;\t\r\n", b) >= 0
	}
	return cell == ""
}
