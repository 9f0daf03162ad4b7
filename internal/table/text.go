package table

import (
	"regexp"
	"strings"
)

// formulaSigns are the characters with which a formula begins.
const formulaSigns = "=+@＝＋－＠-"

// The pattern named formula matches the start of a formula, including the quotes and invisible characters that a spreadsheet may
// skip before the formula.
const formula = `((?:["\p{Z}]|[^\P{C}\t\r\n])*[` + formulaSigns + `])`

var (
	formulaAtStart           = regexp.MustCompile(`^["\p{Z}\p{C}]*[` + formulaSigns + `]`)
	formulaAfterBreak        = regexp.MustCompile(`([;\t\r\n])` + formula)
	formulaAfterBreakOrComma = regexp.MustCompile(`([,;\t\r\n])` + formula)
	roundPrice               = regexp.MustCompile(`^[\d.]+,--? ?(€|EUR)?$`)
)

// EscapeFormulas inserts an apostrophe wherever a spreadsheet would find a formula in a cell. A negative number is unchanged.
//
// A spreadsheet may expect a different separator than the file uses. The spreadsheet then ignores the cell's quotes, and starts a
// new cell after each line break and after each of its own separators. EscapeFormulas therefore escapes formulas at those
// positions too. The browser wallet has the same rule, and both implementations are tested with testdata/text.json.
func EscapeFormulas(cell string, separator rune) string {
	if !strings.ContainsAny(cell, formulaSigns) || number.MatchString(strings.TrimLeft(cell, " ")) {
		return cell
	}
	if separator == ';' && roundPrice.MatchString(cell) {
		return cell
	}

	if formulaAtStart.MatchString(cell) {
		cell = "'" + cell
	}
	if !strings.ContainsAny(cell, ",;\t\r\n") {
		return cell
	}
	if separator == ',' {
		return formulaAfterBreak.ReplaceAllString(cell, "$1'$2")
	}
	return formulaAfterBreakOrComma.ReplaceAllString(cell, "$1'$2")
}
