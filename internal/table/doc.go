// Package table reads lists and tables as spreadsheets save them, and writes their rows back with more columns. It
// holds only the beginning of a file and one row in memory.
//
// Start at Open in table.go. layout.go finds the separator, the header and the columns, and rows.go splits the text.
// writer.go writes CSV, and output.go keeps a result so that an interrupted run can go on.
package table
