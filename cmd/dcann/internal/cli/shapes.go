package cli

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/shape"
)

// ShapeNames returns the names of all shapes.
func ShapeNames() (names []string) {
	for _, s := range shape.All() {
		names = append(names, s.Name)
	}
	return names
}

// ParseShape returns the shape with the name that the user typed, or a usage error.
func ParseShape(shapeName string) (shape.Shape, error) {
	name, err := input.ParseChoice(shapeName, ShapeNames()...)
	if err != nil {
		return shape.Shape{}, errtag.Usagef("shape %.40q: %v", shapeName, err)
	}
	s, _ := shape.Find(name)
	return s, nil
}

// MonthFlag is the value of a flag such as --since: a month such as 2026-01, or empty.
type MonthFlag string

func (m *MonthFlag) String() string { return string(*m) }

func (*MonthFlag) Type() string { return "month" }

func (m *MonthFlag) Set(value string) error {
	month, err := input.ParseMonth(value)
	*m = MonthFlag(month)
	return err
}

// ShapeFlags holds --shape and --since, which restrict a grant to certain records.
type ShapeFlags struct {
	typed []string
	since MonthFlag
}

// AddTo registers the flags. shapeFlagHelp is the help text of --shape.
func (f *ShapeFlags) AddTo(flags *pflag.FlagSet, shapeFlagHelp string) {
	flags.StringSliceVar(&f.typed, "shape", nil, shapeFlagHelp)
	flags.Var(&f.since, "since", "with --shape: limit to records from this month on, such as 2026-01 (default: all)")
}

// Parse validates the flags, and returns the shapes' names, their classes and the month of --since. Any error is a usage error.
func (f *ShapeFlags) Parse() (shapeNames, classes []string, sinceMonth string, _ error) {
	dated := false
	for _, typed := range f.typed {
		s, err := ParseShape(typed)
		if err != nil {
			return nil, nil, "", err
		}
		if !slices.Contains(shapeNames, s.Name) {
			shapeNames = append(shapeNames, s.Name)
			classes = append(classes, s.Class)
			dated = dated || s.Dated
		}
	}

	if f.since != "" && !dated {
		return nil, nil, "", errtag.Usagef("--since needs --shape with a record type that has dates, such as purchase")
	}
	return shapeNames, classes, string(f.since), nil
}
