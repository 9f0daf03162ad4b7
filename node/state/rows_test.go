package state

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// fill sets every field of v to a non-zero value. The counter n makes the values differ.
func fill(t *testing.T, v reflect.Value, n *int) {
	t.Helper()
	*n++
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			fill(t, v.Field(i), n)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fill(t, v.Index(0), n)
		fill(t, v.Index(1), n)
	case reflect.String:
		switch v.Interface().(type) {
		case registry.OpID:
			v.SetString(string(registry.OpIDOf([32]byte{byte(*n)})))
		case registry.ID:
			v.SetString(string(registry.NewID(testCountry, registry.OpIDOf([32]byte{1}))))
		case registry.Act:
			v.SetString(string(registry.Recover))
		case registry.RecordKind:
			v.SetString(string(registry.Passport))
		case registry.Status:
			v.SetString(string(registry.Deactivated))
		case jws.Multikey, registry.OrgStatus, string:
			v.SetString("text" + string(rune('a'+*n)))
		case registry.Country:
			v.SetString("xb")
		default:
			t.Fatalf("cannot fill a field of type %s: add a case for it", v.Type())
		}
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint64:
		v.SetUint(uint64(*n))
	case reflect.Int64:
		v.SetInt(int64(*n))
	default:
		t.Fatalf("cannot fill a field of type %s: add a case for it", v.Type())
	}
}

// The stored rows must cover every field of package registry's state types. If a type gains a field that its row lacks, the
// field's value is lost between two operations.
func TestStoredRowsCoverEveryFieldOfRegistryTypes(t *testing.T) {
	t.Parallel()
	n := 0

	// The first three types are filled with distinct values, and must survive the round trip through their rows.
	var l registry.Lineage
	fill(t, reflect.ValueOf(&l).Elem(), &n)
	value, err := encodeRow(&recordRow{Lineage: lineageToRow(l)})
	must(t, err)

	var row recordRow
	must(t, decodeRow(value, &row))
	got, err := row.Lineage.lineage(l.ID)
	must(t, err)
	if !reflect.DeepEqual(*got, l) {
		t.Errorf("lineage\n%+v, want\n%+v", *got, l)
	}

	var a registry.AcceptanceState
	fill(t, reflect.ValueOf(&a).Elem(), &n)
	if got := newAcceptedRow(a).state(); *got != a {
		t.Errorf("acceptance %+v, want %+v", *got, a)
	}

	var acc registry.Accreditation
	fill(t, reflect.ValueOf(&acc).Elem(), &n)
	var st orgStatusRow
	st.accredit(acc)
	if got := st.accreditation(); got != acc {
		t.Errorf("accreditation %+v, want %+v", got, acc)
	}

	// For strands and keys, check only that each field has a counterpart of the same name in the row type.
	var s registry.Strand
	for i := range reflect.TypeFor[registry.Strand]().NumField() {
		name := reflect.TypeOf(s).Field(i).Name
		if _, ok := reflect.TypeFor[strandValue]().FieldByName(name); !ok {
			t.Errorf("strandValue has no %s", name)
		}
	}

	for i := range reflect.TypeFor[registry.Key]().NumField() {
		if _, ok := reflect.TypeFor[keyRow]().FieldByName(reflect.TypeFor[registry.Key]().Field(i).Name); !ok {
			t.Errorf("keyRow lacks field %d of registry.Key", i)
		}
	}
}

// A batch that decodes can be encoded again, and that encoding is stable.
func FuzzDecodeBatch(f *testing.F) {
	good, err := (&Batch{
		Time: start,
		Seed: seedOf(1),
		Commands: []Command{
			{Type: OperationCommand, Bytes: []byte("a~")},
			{Type: AcceptanceCommand, Bytes: []byte("b"), Pins: []HeadPrecondition{{ID: "i", Head: "h"}}},
		},
	}).Encode()
	if err != nil {
		f.Fatal(err)
	}

	f.Add(good)

	// The remaining seeds are malformed.
	f.Add([]byte{1, 0x83, 0x00, 0x9f, 0xff})
	f.Add([]byte{2})
	f.Add([]byte{1, 0x83, 0x1a, 0xff, 0xff, 0xff, 0xff, 0x9a, 0xff, 0xff, 0xff, 0xff})

	f.Fuzz(func(t *testing.T, data []byte) {
		b, err := DecodeBatch(data)
		if err != nil {
			return
		}
		again, err := b.Encode()
		if err != nil {
			t.Fatalf("what decodes does not encode: %v", err)
		}

		c, err := DecodeBatch(again)
		if err != nil {
			t.Fatalf("what was encoded does not decode: %v", err)
		}
		if c.Time != b.Time || c.Seed != b.Seed || !slices.EqualFunc(c.Commands, b.Commands, equalCommands) {
			t.Fatalf("round trip: got %+v, want %+v", c, b)
		}

		final, err := c.Encode()
		if err != nil || !bytes.Equal(again, final) {
			t.Fatalf("second encoding: got %x, %v, want %x", final, err, again)
		}
	})
}

// equalCommands compares the encoded fields of two commands. A nil slice equals an empty one.
func equalCommands(a, b Command) bool {
	return a.Type == b.Type && bytes.Equal(a.Bytes, b.Bytes) && slices.Equal(a.Pins, b.Pins)
}

// Decoding a corrupt row returns an error, and never panics.
func FuzzRows(f *testing.F) {
	s := openMem(f, vfs.NewMem())
	defer s.Close()
	fx := fixtureOn(f, s)
	fx.createPassport(fx.newStrand("purchases", fx.createProvider("Vault").id))

	err := s.ForEachRow(f.Context(), func(k, v []byte) error {
		f.Add(k[0], bytes.Clone(v))
		return nil
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(byte(spaceRecord), []byte{1, 0x80})
	f.Add(byte(spaceLog), bytes.Repeat([]byte{1}, 115))
	f.Add(byte(spaceDue), bytes.Repeat([]byte{2}, 44))

	f.Fuzz(func(t *testing.T, space byte, data []byte) {
		switch space {
		case spaceRecord:
			if rec, err := decodeRecord(ref{'q', 'm', 1}, data); err == nil {
				_, _ = rec.inForce()
				rec.strand("")
				rec.opName()
				if rec.Op != nil {
					rec.Op.recordJSON()
				}
			}
		case spaceLog:
			if row, err := decodeLogEntry(1, data); err == nil && !bytes.Equal(row.encode(), data) {
				t.Fatalf("the journal row %x encodes again as %x", data, row.encode())
			}
		case spaceDue:
			_, _, _, _, _ = dueParts(data)
		case spaceOperation:
			var row operationRow
			if decodeRow(data, &row) == nil && row.check() == nil {
				_, _ = row.operation()
				row.recordJSON()
			}
		default:
			var kept keptRow
			if decodeRow(data, &kept) == nil {
				kept.Strand.disclosure()
			}
			var st statementRow
			if decodeRow(data, &st) == nil {
				st.Message.message()
			}
		}
	})
}
