package orgcmd

// This file determines which version (head) of a record a reviewer saw. The source is a row printed by "dcann org queue", which a
// spreadsheet may have altered.

import (
	"regexp"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/table"
	"github.com/dcann/dcann/node/accreditation"
)

// opIDPattern matches a whole or truncated operation ID in lower-case text. A DID also ends in an operation ID. The first group
// captures the DID's prefix, so that callers can skip DIDs.
var opIDPattern = regexp.MustCompile(`(dcann(?::|%3a)[a-z]{2}(?::|%3a))?(bciq[a-z0-9]*)`)

// reviewedHeads returns the operation IDs in the row that identify the reviewed version of the record. The result "lost" is true
// if the row should contain such an ID but does not.
//
// If there is no head column, it returns every operation ID in the row, and the caller requires all of them to equal the record's
// current head. One match would not be enough: an applicant could put the ID of a change signed in advance in the contact cell.
func reviewedHeads(columns []string, row table.Row) (heads []string, lost bool) {
	if i := headColumn(columns, row); i >= 0 {
		heads = opIDsIn(row.Cell(i))
		return heads, len(heads) == 0
	}

	heads = opIDsIn(strings.Join(row.Cells, " "))
	return heads, len(heads) == 0 && isFromQueue(columns, row)
}

// opIDsIn returns the operation IDs in text, ignoring DIDs and any surrounding notes.
func opIDsIn(text string) (ids []string) {
	for _, match := range opIDPattern.FindAllStringSubmatch(strings.ToLower(text), -1) {
		if match[1] == "" {
			ids = append(ids, match[2])
		}
	}
	return ids
}

// headColumn returns the index of the queue's "head" column, or -1. An operator's own spreadsheet may have a "Head" column that
// names a person. A heading that is not exactly "head" therefore needs more evidence: the cell must contain an operation ID, or
// the row must come from the queue.
func headColumn(columns []string, row table.Row) int {
	if i := slices.Index(columns, accreditation.HeadColumn); i >= 0 {
		return i
	}

	for i, heading := range columns {
		// A spreadsheet that separates cells with semicolons may have turned the heading into "head;notes".
		heading, _, _ = strings.Cut(heading, ";")
		if !strings.EqualFold(input.TrimSpaceAndQuotes(heading), accreditation.HeadColumn) {
			continue
		}
		if len(opIDsIn(row.Cell(i))) > 0 || isFromQueue(columns, row) {
			return i
		}
	}
	return -1
}

// isFromQueue reports whether a row was exported by "dcann org queue", judging by the "waits" and "domain_check" headings or
// values.
func isFromQueue(columns []string, row table.Row) bool {
	has := func(cells []string, words ...string) bool {
		return slices.ContainsFunc(cells, func(cell string) bool { return slices.Contains(words, strings.ToLower(table.UnquoteCell(cell))) })
	}

	if has(columns, "waits") && has(columns, "domain_check") {
		return true
	}
	return has(row.Cells, accreditation.QueuedAsNew, accreditation.QueuedAsChanged, accreditation.QueuedForUses) &&
		has(row.Cells, accreditation.DomainConfirmed, accreditation.DomainNotConfirmed, accreditation.DomainUnreachable, accreditation.DomainUnchecked,
			accreditation.NoDomain)
}
