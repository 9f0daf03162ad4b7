// Package shape says what the records in a vault look like (apps/FORMAT.md, "Shapes").
//
// A shape is a JSON Schema for one record, and the class of the strands that hold such records. A file has one record
// on each line, and a name such as purchase/2026-03.amazon.ndjson. Writers call Shape.Check, and readers Shape.Lines.
// A gate knows no shape: it goes by the names of files alone, with grant.Permission.Shows.
package shape

import (
	"bytes"
	"embed"
	"encoding/json"
	"slices"

	"github.com/dcann/dcann/registry/grant"
)

// Shape is a kind of record. Get one from All or Find. Its methods are safe for concurrent use.
type Shape struct {
	Name  string
	Class string // the DPV class of a strand with such records
	Dated bool   // records belong to months; otherwise there is one record, in NAME/current.ndjson

	date string // the member that gives the month
}

const pd = "https://w3id.org/dpv/pd#"

var all = []Shape{
	{"name", pd + "Name", false, ""},
	{"email", pd + "EmailAddress", false, ""},
	{"address", pd + "PhysicalAddress", false, ""},
	{"purchase", pd + "PurchasesAndSpendingHabit", true, "orderDate"},
	{"transaction", pd + "Transaction", true, "bookingDate"},
	{"listening", pd + "FavouriteMusic", true, "endTime"},
	{"viewing", pd + "TVViewingBehaviour", true, "endTime"},
}

//go:embed schemas/*.json
var schemas embed.FS

// All returns the shapes of this release.
func All() []Shape { return slices.Clone(all) }

// Find returns the shape with this name.
func Find(name string) (Shape, bool) {
	if i := slices.IndexFunc(all, func(s Shape) bool { return s.Name == name }); i >= 0 {
		return all[i], true
	}
	return Shape{}, false
}

// Schema returns the JSON Schema of a record, in draft 2020-12.
func (s Shape) Schema() []byte {
	schema, _ := schemas.ReadFile("schemas/" + s.Name + ".json") // nil for a Shape that is not from this package
	return schema
}

// Example returns a valid record, as one line without its end.
func (s Shape) Example() []byte {
	var line bytes.Buffer
	if c, ok := compiled()[s.Name]; ok {
		_ = json.Compact(&line, c.Examples[0]) // it was parsed already
	}
	return line.Bytes()
}

// Title says in a few words what one record is.
func (s Shape) Title() string { return compiled()[s.Name].Title }

// Name is the name of a file of records, in parts. A current file has no Month and no Source.
type Name struct {
	Shape  string
	Month  string // such as "2026-03"
	Source string // such as "amazon"; that of an appended file begins with "added-"
}

// ParseName returns the parts of a file's name in its strand. It reports false unless the name is SHAPE/MONTH.SOURCE.ndjson
// for a dated shape, or SHAPE/current.ndjson for another one.
func ParseName(file string) (Name, bool) {
	name, month, source, _ := grant.SplitFileName(file)
	if s, ok := Find(name); !ok || s.Dated != (month != "") {
		return Name{}, false
	}
	return Name{name, month, source}, true
}

// String returns the file's name in its strand.
func (n Name) String() string {
	if n.Month == "" {
		return n.Shape + "/current.ndjson"
	}
	return n.Shape + "/" + n.Month + "." + n.Source + ".ndjson"
}
