package grant

import (
	"regexp"
	"slices"

	"github.com/dcann/dcann/registry"
)

// MaxShapes is the maximum length of Permission.Shapes.
const MaxShapes = 16

const monthForm = `[0-9]{4}-(?:0[1-9]|1[0-2])`

var (
	monthPattern = regexp.MustCompile(`^` + monthForm + `$`)
	filePattern  = regexp.MustCompile(`^([^/]+)/(?:current|(` + monthForm + `)\.([a-z0-9-]+))\.ndjson$`)
)

// ValidMonth reports whether yearMonth is a month such as "2026-03". Months compare as strings.
func ValidMonth(yearMonth string) bool { return monthPattern.MatchString(yearMonth) }

// SplitFileName splits a name of the form SHAPE/MONTH.SOURCE.ndjson or SHAPE/current.ndjson. The second form has no month or
// source. SHAPE can be any valid label, and need not be a known shape.
func SplitFileName(name string) (shape, month, source string, ok bool) {
	m := filePattern.FindStringSubmatch(name)
	if m == nil || !registry.ValidLabel(m[1]) {
		return "", "", "", false
	}
	return m[1], m[2], m[3], true
}

// Shows reports whether p covers the named file in a strand. If p has no Shapes, it covers all files. Otherwise fileName must
// have one of the forms that SplitFileName accepts. For each listed shape, p then covers current.ndjson, and the monthly files
// from the month p.Since onwards.
func (p Permission) Shows(fileName string) bool {
	if len(p.Shapes) == 0 {
		return true
	}
	shape, month, _, ok := SplitFileName(fileName)
	return ok && slices.Contains(p.Shapes, shape) && (month == "" || month >= p.Since)
}

func (p Permission) checkShapes() error {
	if n := len(p.Shapes); p.Shapes != nil && n == 0 || n > MaxShapes {
		return invalid("the permission's field 'shapes' has %d entries: expected 1 to %d", n, MaxShapes)
	}
	for i, s := range p.Shapes {
		if !registry.ValidLabel(s) || slices.Contains(p.Shapes[:i], s) {
			return invalid("shapes[%d] %.40q is invalid or repeated: expected the name of a shape (record type), such as purchase",
				i, s)
		}
	}

	switch {
	case p.Since == "":
	case !ValidMonth(p.Since):
		return invalid("the permission's field 'since' is %.16q: expected a month such as 2026-01", p.Since)
	case p.Shapes == nil:
		return invalid("the field 'since' requires the field 'shapes': only files of records have a month")
	}
	return nil
}
