package clitest

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// fieldValues supplies two test values for each field that cannot hold an arbitrary string or number. The map key is the field's
// path, such as ".Keys.Use". A field that cannot change has only one value. To leave a field empty, map it to otherKind.
type fieldValues map[string][]any

// otherKind is the fieldValues entry for a field that belongs only to the other record kind: passport or organisation.
var otherKind = []any{}

// filledValue holds a T with every field set, and variants of it that each differ in one field.
type filledValue[T any] struct {
	value    T
	variants map[string]T // maps a field's path to a copy of the value that differs only in that field
}

// fillEveryField fills all fields of T by reflection, so that tests cover newly added fields automatically.
func fillEveryField[T any](t *testing.T, values fieldValues) filledValue[T] {
	filled := filledValue[T]{variants: map[string]T{}}
	first := fieldFiller{t: t, values: values}
	first.fill(reflect.ValueOf(&filled.value).Elem(), "")

	for _, path := range first.paths {
		var variant T
		other := fieldFiller{t: t, values: values, varied: path}
		other.fill(reflect.ValueOf(&variant).Elem(), "")
		filled.variants[path] = variant
	}
	return filled
}

// expectNoticed checks that differs() detects a change in each field, except for the ignored fields.
func (f filledValue[T]) expectNoticed(t *testing.T, where string, differs func(T) bool, ignored ...string) {
	t.Helper()
	if differs(f.value) {
		t.Errorf("%s finds a difference between equal values", where)
	}
	for _, path := range slices.Sorted(maps.Keys(f.variants)) {
		covers := func(field string) bool { return strings.HasPrefix(path+".", field+".") }
		if !slices.ContainsFunc(ignored, covers) && !differs(f.variants[path]) {
			t.Errorf("%s overlooks a change of %T%s", where, f.value, path)
		}
	}
}

type fieldFiller struct {
	t      *testing.T
	values fieldValues
	varied string   // the path of the field that is set to its second value
	paths  []string // paths of the visited fields that have a second value
}

func (f *fieldFiller) fill(v reflect.Value, path string) {
	if values, listed := f.values[path]; listed {
		f.set(v, path, values...)
		return
	}

	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for i := range v.NumField() {
			f.fill(v.Field(i), path+"."+v.Type().Field(i).Name)
		}
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.fill(v.Elem(), path)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		f.fill(v.Index(0), path)
	case kind == reflect.String: // give each field a distinct value, so that swapped fields are detected
		word := strings.ToLower(strings.ReplaceAll(path, ".", ""))
		f.set(v, path, word, word+"-2")
	case kind == reflect.Bool:
		f.set(v, path, true, false)
	case v.CanInt(), v.CanUint():
		f.set(v, path, len(f.paths)+1, len(f.paths)+2)
	default:
		f.t.Fatalf("cannot fill the field %s of type %s: add two values to its fieldValues", path, v.Type())
	}
}

func (f *fieldFiller) set(v reflect.Value, path string, values ...any) {
	if len(values) == 0 {
		return
	}
	value := values[0]
	if path == f.varied {
		value = values[1]
	}
	v.Set(reflect.ValueOf(value).Convert(v.Type()))
	if len(values) > 1 {
		f.paths = append(f.paths, path)
	}
}

// expectFields compares two structs. It checks that "got" has every field of "want", with the same value.
func expectFields(t *testing.T, where string, got, want any) {
	t.Helper()
	for field, value := range reflect.ValueOf(want).Fields() {
		found := reflect.ValueOf(got).FieldByName(field.Name)
		if !found.IsValid() {
			t.Errorf("%s: %T lacks the field %s", where, got, field.Name)
		} else if !reflect.DeepEqual(found.Interface(), value.Interface()) {
			t.Errorf("%s: %T.%s is %v: expected %v", where, got, field.Name, found, value)
		}
	}
}

// expectUnshared checks that the structs a and b share no memory through a slice, pointer or map field that they both have.
func expectUnshared(t *testing.T, where string, a, b any) {
	t.Helper()
	for field, value := range reflect.ValueOf(a).Fields() {
		switch value.Kind() {
		case reflect.Slice, reflect.Pointer, reflect.Map:
			if !value.IsNil() && value.Pointer() == reflect.ValueOf(b).FieldByName(field.Name).Pointer() {
				t.Errorf("%s: two copies share %T.%s", where, a, field.Name)
			}
		}
	}
}

// withStrand returns a copy of a registry's response in which the fields of its only strand are taken from s.
func withStrand(answer wire.Record, s registry.Strand) *wire.Record {
	answer.Strands = slices.Clone(answer.Strands)
	for field, value := range reflect.ValueOf(s).Fields() {
		if to := reflect.ValueOf(&answer.Strands[0]).Elem().FieldByName(field.Name); to.IsValid() {
			to.Set(value)
		}
	}
	return &answer
}
