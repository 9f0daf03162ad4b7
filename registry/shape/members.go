package shape

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
)

// Member describes one JSON field of a record.
type Member struct {
	Name     string // "parent.name" for a nested member
	Required bool
	Meaning  string
	Form     string // the expected form, e.g. `a date such as "2026-03-14"`
}

// Members returns a record's members in schema order. The members of a nested object follow that object.
func (s Shape) Members() []Member {
	c := compiled()[s.Name]
	return c.members("", s.Schema())
}

func (c *schema) members(prefix string, text []byte) (all []Member) {
	at := func(name string) int { return bytes.Index(text, []byte(`"`+name+`": {`)) }
	for _, name := range slices.SortedFunc(maps.Keys(c.Properties), func(a, b string) int { return cmp.Compare(at(a), at(b)) }) {
		m := c.Properties[name]
		all = append(all, Member{prefix + name, slices.Contains(c.Required, name), m.Title, m.Description})
		all = append(all, m.members(name+".", text)...)
	}
	return all
}
