package zonecmd

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/federation/board"
)

// Members of the zone's board rely on a proposal's diff when they sign, so a change to any field must show in the diff. The test
// finds the fields by reflection, so it also covers new ones.
func TestProposalDiffShowsEveryField(t *testing.T) {
	t.Parallel()
	p := &board.Proposal{Board: &board.Board{}}
	fields := map[string]reflect.Value{}
	collectFields(fields, "Board", reflect.ValueOf(p.Board).Elem())
	collectFields(fields, "Countries", reflect.ValueOf(&p.Countries).Elem())
	delete(fields, "Countries.V") // the version of the format, always 1
	if len(fields) < 25 {
		t.Fatalf("found %d fields: expected at least 25", len(fields))
	}

	for _, field := range fields {
		changeValue(t, field) // optional settings are shown only if they are set
	}

	for name, field := range fields {
		before := p.DescribeChanges(nil)
		changeValue(t, field)
		if slices.Equal(p.DescribeChanges(nil), before) {
			t.Errorf("the diff does not show a change of %s", name)
		}
	}
}

// collectFields adds the scalar fields nested in v to the "fields" map. It gives each slice one element.
func collectFields(fields map[string]reflect.Value, name string, v reflect.Value) {
	switch {
	case v.Kind() == reflect.Struct && v.Type() != reflect.TypeFor[time.Time]():
		for i := range v.NumField() {
			collectFields(fields, name+"."+v.Type().Field(i).Name, v.Field(i))
		}
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		collectFields(fields, name, v.Index(0))
	default:
		fields[name] = v
	}
}

// changeValue sets v to a different value.
func changeValue(t *testing.T, v reflect.Value) {
	t.Helper()
	switch v.Kind() {
	case reflect.String:
		v.SetString(v.String() + "x")
	case reflect.Int:
		v.SetInt(v.Int() + 1)
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.Struct:
		v.Set(reflect.ValueOf(v.Interface().(time.Time).Add(time.Hour)))
	case reflect.Map: // change the value under the same key
		key := reflect.Zero(v.Type().Key())
		value := reflect.New(v.Type().Elem()).Elem()
		if v.IsNil() {
			v.Set(reflect.MakeMap(v.Type()))
		} else {
			value.Set(v.MapIndex(key))
		}
		changeValue(t, value)
		v.SetMapIndex(key, value)
	default:
		t.Fatalf("the test cannot change a field of type %s", v.Type())
	}
}
