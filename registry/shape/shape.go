// Package shape defines the formats of the records in a vault (apps/FORMAT.md, "Shapes").
//
// A shape is a JSON Schema for one record, together with the data class of the strands that hold such records. A file has one
// record per line. A typical file name is purchase/2026-03.amazon.ndjson. Writers call Shape.Check, and readers call Shape.Lines.
// Gates do not interpret shapes: they filter by file name alone, with grant.Permission.Shows.
package shape

import (
	"bytes"
	"embed"
	"encoding/json"
	"slices"

	"github.com/dcann/dcann/registry/grant"
)

// Shape is a record type, such as "purchase". Get one from All or Find. Its methods are safe for concurrent use.
type Shape struct {
	Name  string
	Class string // the DPV class of the strands that hold such records
	// Dated means that records are filed by month. An undated shape has one record, in NAME/current.ndjson.
	Dated bool

	date string // the member that determines a record's month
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

// All returns every shape that this release defines.
func All() []Shape { return slices.Clone(all) }

// Find returns the shape with this name.
func Find(shapeName string) (Shape, bool) {
	if i := slices.IndexFunc(all, func(s Shape) bool { return s.Name == shapeName }); i >= 0 {
		return all[i], true
	}
	return Shape{}, false
}

// Schema returns the JSON Schema of a record, in draft 2020-12.
func (s Shape) Schema() []byte {
	schema, _ := schemas.ReadFile("schemas/" + s.Name + ".json") // nil for a Shape that is not from this package
	return schema
}

// Example returns a valid record as a single line, without a line ending.
func (s Shape) Example() []byte {
	var line bytes.Buffer
	if c, ok := compiled()[s.Name]; ok {
		_ = json.Compact(&line, c.Examples[0]) // cannot fail: compiled() has already parsed the example
	}
	return line.Bytes()
}

// Title returns a short description of the record type.
func (s Shape) Title() string { return compiled()[s.Name].Title }

// Name is the parsed name of a file of records. Month and Source are empty for SHAPE/current.ndjson.
type Name struct {
	Shape  string
	Month  string // such as "2026-03"
	Source string // for example "amazon"; an appended file's source begins with "added-"
}

// ParseName parses a file name relative to its strand. It reports false unless the name is SHAPE/MONTH.SOURCE.ndjson for a dated
// shape, or SHAPE/current.ndjson for an undated one.
func ParseName(fileName string) (Name, bool) {
	name, month, source, _ := grant.SplitFileName(fileName)
	if s, ok := Find(name); !ok || s.Dated != (month != "") {
		return Name{}, false
	}
	return Name{name, month, source}, true
}

// String returns the file name relative to its strand.
func (n Name) String() string {
	if n.Month == "" {
		return n.Shape + "/current.ndjson"
	}
	return n.Shape + "/" + n.Month + "." + n.Source + ".ndjson"
}
