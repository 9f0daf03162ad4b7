// Package rows is the schema of a gate's store, and gives typed, transactional access to the store.
//
// rows.go defines all keys, and the row types that many packages share. Any other row type is in the package that manages it. A
// row is encoded by the names of its exported fields, so renaming or exporting a field changes the stored format. Start reading
// at Store.
package rows
