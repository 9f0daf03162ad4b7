// Package table reads lists and CSV-like tables in the formats that spreadsheets produce. It writes the rows back with added
// columns. It holds only the beginning of a file and one row in memory.
//
// Start at Open in table.go. layout.go detects the separator, the header and the columns, and rows.go splits the text. writer.go
// writes CSV, and output.go saves progress so that an interrupted run can resume.
package table
