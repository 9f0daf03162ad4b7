// Package settingtag reads the tags that declare a server's settings. A setting is an exported field such as this one:
//
//	MaxStreams int `default:"1000" min:"1" setting:"shared" help:"maximum open streams"`
//
// "A new setting" in ARCHITECTURE.md explains each tag. The functions take a struct or a pointer to one, and include the
// fields of embedded structs. A malformed tag is a bug, and causes a panic.
package settingtag

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/input"
)

// Field is one setting.
type Field struct {
	Name  string        // flag name: tls-cert for TLSCert, unless the `flag` tag overrides it
	Value reflect.Value // settable if TaggedFields was given a pointer
	Tag   reflect.StructTag
}

// wordBreak matches the letters on both sides of a word boundary in a camel-case name.
var wordBreak = regexp.MustCompile(`([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z])`)

// TaggedFields returns the fields that have a `help`, `default` or `setting` tag, in declaration order.
func TaggedFields(settings any) (all []Field) {
	value := reflect.Indirect(reflect.ValueOf(settings))
	for _, field := range declaredSettings(value.Type()) {
		all = append(all, Field{Name: field.Name, Value: value.FieldByIndex(field.Index), Tag: field.Tag})
	}
	return all
}

// declarations caches the results of declaredSettings by type. Each of a server's subcommands asks for the same types.
var declarations sync.Map

// declaredSettings returns the tagged fields of a struct type, with the flag's name in place of each field's name.
func declaredSettings(t reflect.Type) (tagged []reflect.StructField) {
	if cached, ok := declarations.Load(t); ok {
		return cached.([]reflect.StructField)
	}

	for _, field := range reflect.VisibleFields(t) {
		if cmp.Or(field.Tag.Get("help"), field.Tag.Get("default"), field.Tag.Get("setting")) == "" {
			continue
		}
		field.Name = cmp.Or(field.Tag.Get("flag"), strings.ToLower(wordBreak.ReplaceAllString(field.Name, "$1$3-$2$4")))
		tagged = append(tagged, field)
	}
	declarations.Store(t, tagged)
	return tagged
}

// HasOption reports whether the field's comma-separated `setting` tag contains tagOption.
func (f Field) HasOption(tagOption string) bool {
	return slices.Contains(strings.Split(f.Tag.Get("setting"), ","), tagOption)
}

// ApplyDefault sets the field to its default if it is zero.
func (f Field) ApplyDefault() {
	if text := f.Tag.Get("default"); text != "" && f.Value.IsZero() {
		f.Value.Set(f.parse(text))
	}
}

// WithDefaults returns a copy of a struct with each zero setting replaced by its default.
func WithDefaults[T any](settings T) T {
	for _, f := range TaggedFields(&settings) {
		f.ApplyDefault()
	}
	return settings
}

// Validate returns an error for the first numeric setting that is out of bounds. It does not apply defaults, so the caller
// decides whether 0 means the default or is a mistake.
func Validate(settings any) error {
	for _, f := range TaggedFields(settings) {
		isUnset := f.Value.IsZero() && f.HasDefaultInHelpText()
		if !f.IsNumber() || isUnset || f.isOff() {
			continue
		}
		if advice := f.checkBounds(); advice != "" {
			return fmt.Errorf("the setting '%s' is %v: %s", f.Name, f.Value, advice)
		}
	}
	return nil
}

// HasDefaultInHelpText reports whether the help text states the default in words. Such a setting stays 0 when it is unset, and
// the code that uses it applies the default.
func (f Field) HasDefaultInHelpText() bool { return strings.Contains(f.Tag.Get("help"), "(default") }

// IsNumber reports whether the setting is a number, a size or a duration.
func (f Field) IsNumber() bool { return f.Value.CanConvert(floatType) }

// isOff reports whether a numeric setting is disabled, that is, equal to its `never` tag. If that tag is negative, any negative
// value disables the setting.
func (f Field) isOff() bool {
	never := f.Tag.Get("never")
	if never == "" {
		return false
	}
	n, off := number(f.Value), number(f.parse(never))
	return n == off || n < 0 && off < 0
}

// checkBounds returns a description of the valid range if the value is out of bounds, and "" otherwise.
func (f Field) checkBounds() (advice string) {
	n, least, most := number(f.Value), f.Tag.Get("min"), f.Tag.Get("max")
	lower := cmp.Or(least, "0")
	isInvalid := n < number(f.parse(lower)) || math.IsNaN(n) || math.IsInf(n, 0)

	switch {
	case f.HasOption("rate") && (isInvalid || n == 0):
		return "expected a number above 0, or never for no limit"
	case most != "" && (isInvalid || n > number(f.parse(most))):
		advice = "expected " + lower + " to " + most
	case !isInvalid:
		return ""
	case least == "":
		return "it must not be negative"
	default:
		advice = "expected at least " + least
	}

	if never := f.Tag.Get("never"); never != "" && never != least {
		advice += ", or never"
	}
	return advice
}

// ClusterWideValues returns the settings that are tagged "shared", as a map from name to text. Nodes of different releases
// compare these strings, so their format must not change. Paths may differ between machines, so any non-empty path becomes the
// word "set".
func ClusterWideValues(settings any) map[string]string {
	texts := map[string]string{}
	for _, f := range TaggedFields(settings) {
		switch {
		case !f.HasOption("shared"):
		case f.HasOption("path") && !f.Value.IsZero():
			texts[f.Name] = "set"
		case f.Tag.Get("never") != "" && f.Value.IsZero():
			texts[f.Name] = f.Tag.Get("never")
		case f.Value.Kind() == reflect.Slice:
			texts[f.Name] = strings.Trim(fmt.Sprint(f.Value), "[]")
		default:
			texts[f.Name] = fmt.Sprint(f.Value)
		}
	}
	return texts
}

// parse reads the text of a tag as a value of the field's type.
func (f Field) parse(text string) reflect.Value {
	var value any
	var err error
	switch {
	case f.Value.Type() == reflect.TypeFor[time.Duration]():
		value, err = input.ParseDuration(text)
	case f.HasOption("size"):
		value, err = input.ParseSize(text)
	case f.IsNumber():
		value, err = strconv.ParseFloat(text, 64)
	default:
		value = text
	}

	if err != nil || !reflect.ValueOf(value).CanConvert(f.Value.Type()) {
		panic(fmt.Sprintf("a tag of the setting %s has %q, which is no %s", f.Name, text, f.Value.Type()))
	}
	return reflect.ValueOf(value).Convert(f.Value.Type())
}

var floatType = reflect.TypeFor[float64]()

func number(v reflect.Value) float64 { return v.Convert(floatType).Float() }
