// Package rows is the schema of a gate's store, and gives typed, transactional access to it.
//
// All keys are in rows.go, with the row types that many packages share. Any other row type is in the package that manages
// it. A row is encoded by the names of its exported fields, so renaming or exporting a field changes the stored format.
// Start reading at Store.
//
// A file uses only what is declared on its own line and on later lines:
//
//	read_only.go            which writes the store allows
//	subscriptions.go        marks a file change for the grants that cover the file
//	rows.go store_row.go target.go jobs.go store.go row_cache.go checksum.go  the schema; typed views and updates
//	alias.go                aliases, which keep passports out of the log and the journal
package rows
