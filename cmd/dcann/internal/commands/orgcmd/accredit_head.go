package orgcmd

// This file finds the version of a record that a reviewer saw, in a row of dcann org queue that a spreadsheet has saved.

import (
	"regexp"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/node/accreditation"
)

// opIDPattern matches the ID of an operation, also a truncated one, in lower-case text. A DID ends with the ID of its first
// operation, so the first group matches the start of a DID.
var opIDPattern = regexp.MustCompile(`(dcann(?::|%3a)[a-z]{2}(?::|%3a))?(bciq[a-z0-9]*)`)

// reviewedHeads returns the IDs in a row that name the version of the record which was reviewed. Each must equal the current
// head. lost reports that the row should have one, but has none.
//
// Without the heading, those are all IDs in the row. One match would not be enough: the contact is the applicant's own text, and
// can be the ID of a change that it has signed in advance.
func reviewedHeads(columns []string, row table.Row) (heads []string, lost bool) {
	if i := headColumn(columns, row); i >= 0 {
		heads = opIDsIn(row.Cell(i))
		return heads, len(heads) == 0
	}

	heads = opIDsIn(strings.Join(row.Cells, " "))
	return heads, len(heads) == 0 && isFromQueue(columns, row)
}

// opIDsIn returns the IDs of operations in a text, whatever notes surround them.
func opIDsIn(text string) (ids []string) {
	for _, match := range opIDPattern.FindAllStringSubmatch(strings.ToLower(text), -1) {
		if match[1] == "" {
			ids = append(ids, match[2])
		}
	}
	return ids
}

// headColumn returns the index of the column that is headed as the queue's head, or -1. Another spelling counts only if the cell
// has an operation's ID, or the row is from the queue, because an operator's own column "Head" may name a person.
func headColumn(columns []string, row table.Row) int {
	if i := slices.Index(columns, accreditation.HeadColumn); i >= 0 {
		return i
	}

	for i, heading := range columns {
		heading, _, _ = strings.Cut(heading, ";") // the heading of a note, from a spreadsheet that separates with semicolons
		if !strings.EqualFold(input.Trim(heading), accreditation.HeadColumn) {
			continue
		}
		if len(opIDsIn(row.Cell(i))) > 0 || isFromQueue(columns, row) {
			return i
		}
	}
	return -1
}

// isFromQueue reports whether a row has the queue's cells "waits" and "domain_check", or their headings.
func isFromQueue(columns []string, row table.Row) bool {
	has := func(cells []string, words ...string) bool {
		return slices.ContainsFunc(cells, func(cell string) bool { return slices.Contains(words, strings.ToLower(table.Value(cell))) })
	}

	if has(columns, "waits") && has(columns, "domain_check") {
		return true
	}
	return has(row.Cells, accreditation.WaitsNew, accreditation.WaitsChanged, accreditation.WaitsUses) &&
		has(row.Cells, accreditation.Confirmed, accreditation.NotConfirmed, accreditation.Unreachable, accreditation.Unchecked,
			accreditation.NoDomain)
}
