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

// fieldValues has two values each for the fields that do not take just any word or number. A key is a field's path, such as
// ".Keys.Use". A field that cannot change has one value. The entry otherKind leaves a field empty.
type fieldValues map[string][]any

// otherKind marks a field that only the other kind of record has.
var otherKind = []any{}

// filledValue is a value in which every field is set.
type filledValue[T any] struct {
	value    T
	variants map[string]T // for each field, a value that differs in that field alone
}

// fillEveryField finds the fields of T by reflection, so a new one is filled without a change of the test.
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

// expectNoticed expects that a comparison notices a change of each field, except for those that it ignores on purpose.
func (f filledValue[T]) expectNoticed(t *testing.T, place string, differs func(T) bool, ignored ...string) {
	t.Helper()
	if differs(f.value) {
		t.Errorf("%s finds a difference between equal values", place)
	}
	for _, path := range slices.Sorted(maps.Keys(f.variants)) {
		covers := func(field string) bool { return strings.HasPrefix(path+".", field+".") }
		if !slices.ContainsFunc(ignored, covers) && !differs(f.variants[path]) {
			t.Errorf("%s overlooks a change of %T%s", place, f.value, path)
		}
	}
}

type fieldFiller struct {
	t      *testing.T
	values fieldValues
	varied string   // the field that gets its second value
	paths  []string // of the fields so far that have a second value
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
	case kind == reflect.String: // each field has its own word, so that a mix-up shows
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

// expectFields expects that the struct got has each field of the struct want, with the same value.
func expectFields(t *testing.T, place string, got, want any) {
	t.Helper()
	for field, value := range reflect.ValueOf(want).Fields() {
		found := reflect.ValueOf(got).FieldByName(field.Name)
		if !found.IsValid() {
			t.Errorf("%s: %T lacks the field %s", place, got, field.Name)
		} else if !reflect.DeepEqual(found.Interface(), value.Interface()) {
			t.Errorf("%s: %T.%s is %v: expected %v", place, got, field.Name, found, value)
		}
	}
}

// expectUnshared expects that no field of two structs of one type points to the same memory.
func expectUnshared(t *testing.T, place string, a, b any) {
	t.Helper()
	for field, value := range reflect.ValueOf(a).Fields() {
		switch value.Kind() {
		case reflect.Slice, reflect.Pointer, reflect.Map:
			if !value.IsNil() && value.Pointer() == reflect.ValueOf(b).FieldByName(field.Name).Pointer() {
				t.Errorf("%s: two copies share %T.%s", place, a, field.Name)
			}
		}
	}
}

// withStrand returns a registry's answer with other values in the fields of its only strand.
func withStrand(answer wire.Record, s registry.Strand) *wire.Record {
	answer.Strands = slices.Clone(answer.Strands)
	for field, value := range reflect.ValueOf(s).Fields() {
		if to := reflect.ValueOf(&answer.Strands[0]).Elem().FieldByName(field.Name); to.IsValid() {
			to.Set(value)
		}
	}
	return &answer
}
