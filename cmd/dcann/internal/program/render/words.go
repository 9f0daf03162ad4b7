package render

import (
	"io"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
)

// VaultRestoreNote explains a receipt that records a restore of the vault.
const VaultRestoreNote = "the vault was restored from a backup, and may have lost receipts before this one"

// DescribeOfferReward describes what an offer gives in return for the data.
func DescribeOfferReward(o *grant.Offer) string {
	if o.Consideration == nil {
		return "nothing"
	}
	return o.Consideration.String()
}

// PrintTableOrJSON prints list as JSON, or as a table with one row per element. The tab-separated column headings are printed
// only if the list is not empty.
func PrintTableOrJSON[T any](s *program.Session, list []T, tabSeparatedHeadings string, toRow func(T) []string) error {
	return s.Show(list, func(w io.Writer) { WriteTable(w, list, tabSeparatedHeadings, toRow) })
}

// WriteTable writes the text form of PrintTableOrJSON.
func WriteTable[T any](w io.Writer, list []T, tabSeparatedHeadings string, toRow func(T) []string) {
	rows := [][]string{strings.Split(tabSeparatedHeadings, "\t")}
	for _, element := range list {
		rows = append(rows, toRow(element))
	}
	if len(list) > 0 {
		program.PrintTable(w, rows)
	}
}

// FormatTime formats a time as RFC 3339 in UTC.
func FormatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// JoinStrings is strings.Join for any type of string.
func JoinStrings[T ~string](list []T, separator string) string {
	texts := make([]string, len(list))
	for i, item := range list {
		texts[i] = string(item)
	}
	return strings.Join(texts, separator)
}
