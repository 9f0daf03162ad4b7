package settings

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/settingtag"
)

// BindStructFlags adds a flag for each field of a struct. The "settings" argument is a pointer to that struct. If onlyFlagNames
// is not empty, only those flags are added.
func BindStructFlags(flags *pflag.FlagSet, settings any, onlyFlagNames ...string) {
	for _, field := range settingtag.TaggedFields(settings) {
		if onlyFlagNames == nil || slices.Contains(onlyFlagNames, field.Name) {
			BindField(flags, field)
		}
	}
}

// BindField sets a field to its default, and adds its flag. A field without a help tag gets no flag.
func BindField(flags *pflag.FlagSet, field settingtag.Field) {
	field.ApplyDefault()
	name, help := field.Name, field.Tag.Get("help")
	if help == "" {
		return
	}
	if arg := field.Tag.Get("arg"); arg != "" {
		help = strings.Replace(help, arg, "`"+arg+"`", 1) // pflag wants backquotes, which a struct tag cannot contain
	}

	pointer := field.Value.Addr()
	if field.Value.Kind() == reflect.String { // the field may have a named string type
		pointer = pointer.Convert(reflect.TypeFor[*string]())
	}
	switch p := pointer.Interface().(type) {
	case *string:
		flags.StringVar(p, name, *p, help)
	case *bool:
		flags.BoolVar(p, name, *p, help)
	case *int:
		flags.IntVar(p, name, *p, help)
	case *float64:
		flags.Float64Var(p, name, *p, help)
	case *time.Duration:
		flags.DurationVar(p, name, *p, help)
	case *int64:
		if field.HasOption("size") {
			flags.Var(ByteSizeFlag[int64]{Bytes: p}, name, help)
		} else {
			flags.Int64Var(p, name, *p, help)
		}
	case *uint64:
		if field.HasOption("size") {
			flags.Var(ByteSizeFlag[uint64]{Bytes: p}, name, help)
		} else {
			flags.Uint64Var(p, name, *p, help)
		}
	case *[]string:
		if field.HasOption("commas") {
			flags.StringArrayVar(p, name, *p, help)
		} else {
			flags.StringSliceVar(p, name, *p, help)
		}
	default:
		panic(fmt.Sprintf("the setting %s has the type %s, for which there is no flag", name, field.Value.Type()))
	}

	if field.HasOption("path") {
		AnnotateFlags(flags, IsPath, name)
	}
	if off := field.Tag.Get("never"); off != "" {
		program.AllowNeverAsValue(flags, off, name)
	}
}
